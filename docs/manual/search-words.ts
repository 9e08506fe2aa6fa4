/**
 * What readers type when they look for a page, beyond the words of its title. Most are the names that other products
 * or everyday speech have for the page's subject. A word should stand at the one page that answers it best.
 */
export const searchWords: Readonly<Record<string, string>> = {
  'guide/comparison':
    'compare alternatives versus vs Firebase Firestore InstantDB Jazz Zero PowerSync Supabase Convex existing Postgres database',
  'guide/install': 'getting started quickstart setup npm pnpm template starter scaffold new project requirements node',
  'guide/first-app': 'tutorial hello world example todo beginner walkthrough',
  'guide/teams': 'multi-tenant tenancy organization workspace invite members SaaS',
  'guide/concepts': 'overview introduction how it works local-first glossary',
  'guide/from-a-file': 'spreadsheet excel xlsx infer generate API',

  'guide/collections':
    'define schema model table entity validation validate required input default value timestamps Prisma',
  'guide/references':
    'relations relationships foreign key join one-to-many nested related cascade delete include populate',
  'guide/sets': 'many-to-many tags labels array list field dictionary',
  'guide/queries':
    'read fetch filter where sort order by pagination paginate cursor count sum group aggregate findMany limit offset rows',
  'guide/live-queries':
    'realtime real-time subscriptions subscribe updates websocket listen changes reactive onSnapshot',
  'guide/search': 'full-text fulltext autocomplete case-insensitive alphabetical',
  'guide/indexes': 'slow query speed up optimize faster explain compound',
  'guide/mutations': 'create insert update edit delete remove record row upsert batch transaction increment CRUD',
  'guide/unique-values': 'duplicate constraint auto-increment invoice number stock optimistic locking',
  'guide/tokens':
    'auth authentication authenticate login JWT bearer token admin roles authentification API key secret service account current user logged out refresh session',
  'guide/better-auth': 'email password sign-up register magic link forgot reset password verification',
  'guide/accounts': 'custom users table password hash',
  'guide/access':
    'permissions authorization row-level security RLS RBAC owner only own data private hide field restrict security rules policy policies anonymous guest public users',
  'guide/custom-resolvers': 'business logic server functions computed field extend schema call external API cloud edge',
  'guide/files': 'upload image photo picture avatar attachment download thumbnail resize',
  'guide/after-the-commit': 'webhooks triggers side effects send email push notification background job queue',
  'guide/schedules': 'cron job scheduled task periodic recurring timer TTL expire',
  'guide/history': 'audit trail versions revisions who changed',
  'guide/undo': 'redo revert rollback trash soft delete recover deleted',
  'guide/testing': 'unit tests vitest jest mock',

  'clients/client':
    'offline mode support offline-first work offline PWA service worker IndexedDB local cache multiple tabs logout enablePersistence persistence clear',
  'clients/auto-sync': 'autoSync partial sync subset preload prefetch download data',
  'clients/forms': 'optimistic updates UI pending unsent rejected mutation error handling autosave form show changes',
  'clients/conflicts': 'conflict resolution resolve merge concurrent edits two users same time CRDT last write wins',
  'clients/resolvers': 'custom mutation client-side local',
  'clients/files': 'queued upload cached photos camera',
  'clients/windows': 'chat messages feed large list latest',
  'guide/schema-changes':
    'migration migrate rename add remove field column change schema breaking old clients existing table alter',
  'clients/inspect':
    'troubleshooting debug sync problem stuck not working updating devtools lost missing disappears reload',

  'guide/social-sign-in': 'social OAuth OAuth2 SSO single sign-on Apple Microsoft Facebook provider',
  'guide/infinite-scroll': 'load more endless fetchMore lazy next page',
  'guide/seed-data': 'fixtures sample demo initial populate wipe clear database team members',
  'guide/reorder': 'sortable manual order position rank kanban move fractional index',
  'guide/hosting': 'hosting deploy Vercel Netlify Heroku cloud serverless PaaS',

  'guide/clients': 'CORS cross-origin endpoint URL frontend error',
  'clients/apollo': 'useQuery useMutation',
  'clients/urql': 'exchange Graphcache',
  'clients/relay': 'environment fragments',
  'clients/react': 'online offline connection sync status indicator',
  'clients/next': 'nextjs SSR server-side rendering server components app router hydration mismatch',
  'clients/vue': 'Nuxt',
  'clients/svelte': 'SvelteKit',
  'clients/react-native': 'mobile app Expo iOS Android',
  'clients/codegen': 'TypeScript types generate codegen type safety',
  'guide/presence': 'who is online users cursors typing indicator multiplayer',
  'clients/yjs': 'collaborative rich text editor editing Tiptap ProseMirror',
  'clients/plain': 'SSE Postman GraphiQL playground',

  'guide/bring-your-server': 'migrate port existing Apollo Server Yoga schema-first SDL typeDefs',
  'guide/keep-your-checks': 'schema directive auth hasRole graphql-shield middleware guard',
  'guide/from-amplify': 'migrate AWS AppSync',
  'guide/from-atlas': 'migrate MongoDB Realm',
  'guide/from-hasura': 'migrate',

  'guide/deploy':
    'production Docker Compose container self-host VPS HTTPS SSL domain go live without systemd localhost production.env',
  'guide/one-server': 'custom HTTP endpoint route static files serve frontend incoming Stripe',
  'guide/proxies': 'reverse proxy nginx Caddy load balancer Cloudflare websocket disconnects',
  'guide/console': 'admin UI panel dashboard browse view data GUI studio',
  'guide/monitoring': 'logging logs health check observability Prometheus Grafana OpenTelemetry',
  'guide/backup': 'dump disaster',
  'guide/import-export': 'CSV JSON bulk load data unknown fields omit remove field from all documents',
  'guide/erasure': 'GDPR delete user account personal data privacy right to be forgotten',
  'guide/rate-limits': 'rate limiting throttle abuse 429 query complexity depth',
  'guide/storage': 'where is data stored database disk S3 R2',
  'guide/scaling': 'scale horizontally multiple servers instances high availability cluster zero downtime Kubernetes',
  'guide/redis': 'Valkey Sentinel',
  'guide/snapshots': 'large site',
  'guide/upgrades': 'update Tideline new version release',
  'guide/performance': 'benchmarks fast speed capacity how many users hardware bundle size',

  'guide/cookies': 'NextAuth Auth.js httpOnly CSRF',
  'guide/identity-providers': 'Auth0 Clerk Keycloak OIDC JWKS Firebase Supabase auth',
  'clients/encryption': 'encryption at rest local data',
  'guide/view-as': 'impersonate denied forbidden',
  'guide/postgresql': 'Postgres SQL analytics reporting warehouse',
  'guide/in-your-application': 'embed middleware Express Fastify Hono',
  'guide/bookings': 'calendar reservation appointment slot double booking overlap serializable transaction',
  'guide/pothos': 'extend code-first schema builder',
  'guide/plugins': 'Envelop Yoga Sentry',
  'guide/federation': 'subgraph gateway microservices',
  'guide/blob-stores': 'Azure Blob GCS',
  'guide/linked-sites': 'multi-region edge branch office',
  'guide/hub-and-spokes': 'spoke token scope',
  'guide/without-internet': 'LAN local network point of sale',
  'guide/watching-links': 'link status',
  'clients/tanstack': 'React Query',
  'clients/rxdb': 'replication',
  'guide/retries': 'retry idempotency idempotent consistency',
  'guide/syncing': 'sync protocol change feed polling',
  'guide/without-graphql': 'REST HTTP curl',

  'guide/fields': 'field data types enum date',
  'guide/command-line': 'CLI commands',
  'guide/configuration': 'environment variables env config settings port',
  'guide/errors': 'error codes',
  'guide/limits': 'maximum max size quota',
};

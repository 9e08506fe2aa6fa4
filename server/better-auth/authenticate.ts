/** Asks Better Auth whose session a request has. */
import type { AuthContext, BetterAuthOptions, Session, User } from 'better-auth';
import { getSession } from 'better-auth/api';
import { ConfigurationError, DefinitionError } from '../../common/errors.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { type Attachable, attach, checkFit, type Host } from '../attached.ts';
import { otherCredentials, type WithOtherCredentials } from '../identity/other-credentials.ts';
import type { Authenticate, CookieClaims } from '../identity/settings.ts';
import { connectionOf } from './adapter.ts';
import { sourcesOf } from './collections.ts';
import { notAttached } from './connection.ts';
import { cookieOf, credentialIn, otherCredentialsBy } from './credentials.ts';
import { modelAt, modelsOf } from './models.ts';
import { SessionCache, type SessionClaims } from './session-cache.ts';

interface SignedIn {
  readonly user: User & Readonly<Record<string, unknown>>;
  readonly session: Session & Readonly<Record<string, unknown>>;
}

export interface AuthenticateOptions {
  /** More claims for your rules. They are cached until the user or the session changes, so read nothing else. */
  readonly claims?: ((signedIn: SignedIn) => Readonly<Record<string, unknown>>) | undefined;
}

/** What `betterAuth` returns, whatever its options. */
interface Auth {
  readonly options: BetterAuthOptions;
  readonly $context: Promise<Pick<AuthContext, 'authCookies' | 'secret'>>;
}

/**
 * The option `authenticate` of `defineServer` and `createTideline`. It also connects the adapter of `auth` to that
 * server.
 * @throws {ConfigurationError}
 */
export function authenticateWith(auth: Auth, options: AuthenticateOptions = {}): Authenticate {
  const connection = connectionOf(auth?.options);
  if (options.claims !== undefined && typeof options.claims !== 'function') throw badClaims();
  let sessions: SessionCache | undefined;
  let cookieName: string | undefined;
  function authenticate(request: Request): ReturnType<Authenticate> {
    if (sessions === undefined) throw notAttached();
    if (cookieName === undefined)
      return auth.$context.then(({ authCookies }) => {
        cookieName = authCookies.sessionToken.name;
        return authenticate(request);
      });
    const credential = credentialIn(request.headers, auth.options, cookieName);
    return credential === undefined ? undefined : sessions.claimsOf(credential);
  }
  function attachTo(host: Host): Disposable {
    checkCollections(auth.options, host.definitions);
    connection.open(host);
    sessions = new SessionCache(host, modelsOf(auth.options), (credential) => lookUp(auth, credential, options));
    return {
      [Symbol.dispose]() {
        sessions = undefined;
        connection.close();
      },
    };
  }
  const { collection } = modelAt(modelsOf(auth.options), 'session');
  const others = otherCredentialsBy(auth.options, { collection, idOf: (claims) => sessionIds.get(claims) });
  const fits = (definitions: Definitions) => checkCollections(auth.options, definitions);
  const members = { [attach]: attachTo, [checkFit]: fits, [otherCredentials]: others };
  return Object.assign(authenticate, members) satisfies Attachable & WithOtherCredentials;
}

/** The id is no claim, as rights are cached by claims, and all sessions of a user have the same. */
const sessionIds = new WeakMap<CookieClaims, string>();

const badClaims = (): ConfigurationError =>
  new ConfigurationError(['authenticateWith: claims must be a function that is not async: ({ user }) => ({ … })']);

/** Not `auth.api.getSession`: a plugin may replace that, and change its result or hide its failure. */
const readSession = getSession();

async function lookUp(
  auth: Auth,
  credential: string,
  options: AuthenticateOptions,
): Promise<SessionClaims | undefined> {
  const context = await auth.$context;
  // A renewal here would not reach the browser, whose cookie would then expire before its session.
  const call = {
    headers: new Headers({ cookie: await cookieOf(credential, context) }),
    query: { disableRefresh: true },
    context: { ...context },
  };
  const signedIn: SignedIn | null = await readSession(call);
  if (signedIn === null) return undefined;
  const { user, session } = signedIn;
  // Without that plugin, `role` is a field that users may be able to set.
  const hasRoles = auth.options.plugins?.some(({ id }) => id === 'admin');
  const added = options.claims?.(signedIn);
  if (added instanceof Promise) throw badClaims();
  const claims = {
    ...(user.emailVerified && { email: user.email }),
    ...(hasRoles && typeof user.role === 'string' && { roles: user.role.split(',') }),
    ...added,
    sub: user.id,
    iat: session.createdAt.getTime() / 1_000,
    exp: session.expiresAt.getTime() / 1_000,
  };
  sessionIds.set(claims, session.id);
  return claims;
}

/** @throws {DefinitionError} */
function checkCollections(options: BetterAuthOptions, definitions: Definitions): void {
  for (const [name, { fields }] of Object.entries(sourcesOf(options))) {
    const missing = Object.keys(fields).find((field) => !definitions.isDefined(name, [field]));
    if (missing === undefined) continue;
    const remedy = 'add ...authCollections(options) with the options of betterAuth';
    const clash = 'If a collection of yours has that name, give the model another modelName';
    throw new DefinitionError(`Better Auth needs the field ${missing} of the collection ${name}: ${remedy}. ${clash}`);
  }
}

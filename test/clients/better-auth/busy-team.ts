/** An application whose teams own more rows than one transaction can remove. */
import { type BetterAuthOptions, betterAuth } from 'better-auth';
import { organization } from 'better-auth/plugins';
import { invariant } from '../../../common/invariant.ts';
import { claim, collection, defineCollections, reference, signedIn, string } from '../../../definitions/language.ts';
import { type Attachable, attach, type Host, isAttachable } from '../../../server/attached.ts';
import { authCollections, authenticateWith, tidelineAdapter } from '../../../server/better-auth/better-auth.ts';
import { actorOf } from '../../../server/jobs/tools.ts';
import { origin } from './app.ts';

const options = {
  baseURL: origin,
  secret: 'a3f1c9e07b5d48629f0e1d2c3b4a5968',
  telemetry: { enabled: false },
  logger: { disabled: true },
  emailAndPassword: { enabled: true },
  user: { deleteUser: { enabled: true } },
  plugins: [organization()],
} satisfies BetterAuthOptions;

export const stoppedJob = 'the test holds this removal back';

const me = { eq: claim('sub') };
const byMember = signedIn({ organization: { is: { members: { some: { userId: me } } } } });
const owned = { onRemove: 'removeDependents' } as const;

/** @param keptTask the job cannot remove this task, and so stops in the middle */
export const busyCollections = (keptTask?: string) => ({
  ...authCollections(options, { members: { read: signedIn } }),
  notes: collection(
    'Note',
    { organization: reference('organizations', owned), author: reference('users', { onRemove: 'clear' }) },
    { access: { read: byMember } },
  ),
  // No read rule of tasks and comments passes through the team.
  tasks: collection(
    'Task',
    { title: string(), organization: reference('organizations', owned) },
    {
      access: { read: signedIn, update: signedIn },
      beforeCommit: ({ before, after }) =>
        after === undefined && before?._id === keptTask ? { code: 'HELD', message: stoppedJob } : undefined,
    },
  ),
  comments: collection(
    'Comment',
    { task: reference('tasks', owned), answers: reference('comments', owned) },
    { access: { read: signedIn } },
  ),
});

export const busyDefinitions = (keptTask?: string) =>
  defineCollections(busyCollections(keptTask), { api: { generic: true } });

type Row = { readonly _id: string } & Readonly<Record<string, string>>;

/** Better Auth, and a quick way to fill the server to which it is attached. */
export function busyAuth() {
  const auth = betterAuth<BetterAuthOptions>({ ...options, database: tidelineAdapter() });
  const real = authenticateWith(auth);
  invariant(isAttachable(real), 'the adapter needs its server');
  let attached: Host | undefined;
  const authenticate: Attachable = Object.assign((request: Request) => real(request), {
    [attach](host: Host) {
      attached = host;
      return real[attach](host);
    },
  });
  function host(): Host {
    invariant(attached !== undefined, 'the server has started');
    return attached;
  }
  async function fill(collection: string, count: number, rowAt: (place: number) => Row): Promise<void> {
    for (let start = 0; start < count; start += 5_000) {
      const rows = Array.from({ length: Math.min(5_000, count - start) }, (_, place) => rowAt(start + place));
      await host().access.write(actorOf('test'), undefined, (_, transaction) =>
        transaction.request((writer) => {
          for (const { _id, ...fields } of rows) writer.upsert(collection, _id, fields, 'MERGE', () => false);
          return [];
        }),
      );
    }
  }
  const stored = (collection: string): number => host().replica.watches.reader.count(collection);
  return { auth, authenticate, fill, stored };
}

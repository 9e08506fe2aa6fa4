/** A workshop whose crews read their own jobs. Each mutation exists as a shared resolver, or as a server's own. */
import type * as language from '../../../../definitions/language.ts';

type Language = typeof language;

function collectionsIn(t: Language) {
  const inCrew = t.signedIn({ crew: { is: { members: { some: { user: { eq: t.claim('sub') } } } } } });
  const options = { access: { read: inCrew, create: inCrew, update: inCrew, remove: inCrew } };
  const crew = t.reference('crews');
  return {
    crews: t.collection('Crew', { name: t.string() }, { access: { read: t.signedIn } }),
    members: t.collection('Member', { crew: t.reference('crews', { reverse: 'members' }), user: t.id() }, options),
    jobs: t.collection(
      'Job',
      {
        crew,
        isDone: t.boolean(),
        doneAt: t.dateTime(),
        owner: t.id(),
        parts: t.counter(),
        helpers: t.setOf(t.string()),
        editor: t.id({ onWrite: t.claim('sub') }),
      },
      options,
    ),
    remarks: t.collection(
      'Remark',
      {
        crew,
        job: t.reference('jobs', { onRemove: 'removeDependents' }),
        text: t.string(),
        author: t.id({ onCreate: t.claim('sub') }),
      },
      options,
    ),
  };
}

type Resolvers = language.Resolvers<ReturnType<typeof collectionsIn>>;
type Tools = language.MutationTools<ReturnType<typeof collectionsIn>>;

export type Writer = Pick<Tools, 'upsert' | 'update' | 'remove'>;

export interface Named {
  readonly id: string;
}

const open = { where: { isDone: { eq: false } }, first: 10_000 } as const;

/** Each takes the `id` of a job. */
export const mutations = {
  finish(_, { id }: Named, { get, update, now }) {
    if (get('jobs', id)?.isDone === false) update('jobs', id, { set: { isDone: true, doneAt: now } });
  },
  finishAll(_, __: Named, { find, update, principal }) {
    for (const job of find('jobs', open)) update('jobs', job._id, { set: { isDone: true, owner: principal.subject } });
  },
  take(_, { id }: Named, { get, update, principal }) {
    if (get('jobs', id)?.owner === null) update('jobs', id, { set: { owner: principal.subject } });
  },
  help(_, { id }: Named, { get, update }) {
    if (get('jobs', id)?.helpers.includes('bob') === false) update('jobs', id, { add: { helpers: ['bob'] } });
  },
  usePart(_, { id }: Named, { get, update }) {
    if (get('jobs', id)?.parts) update('jobs', id, { increment: { parts: -1 } });
  },
  drop(_, { id }: Named, { get, remove }) {
    if (get('jobs', id)?.isDone === false) remove('jobs', id);
  },
  comment(_, { id }: Named, { get, upsert }) {
    if (get('jobs', id)) upsert('remarks', { crew: 'ours', job: id, text: 'new' });
  },
  sign(_, { id }: Named, { get, upsert }) {
    if (!get('remarks', `signed-${id}`)) upsert('remarks', { _id: `signed-${id}`, crew: 'ours', job: id });
  },
  summarize(_, { id }: Named, { find, upsert }) {
    const [summary] = find('remarks', { where: { text: { eq: 'summary' } } });
    upsert('remarks', { ...(summary && { _id: summary._id }), crew: 'ours', job: id, text: 'summary' });
  },
  readAll(_, __: Named, { find, update }) {
    for (const remark of find('remarks')) update('remarks', remark._id, { set: { text: 'read' } });
  },
} satisfies Resolvers['Mutation'];

type Work = (parent: unknown, args: Named, tools: Tools) => void;

/** By name, mutations that only the server runs. */
export type OwnMutations = Readonly<Record<string, { readonly work: Work; readonly isAdmin?: boolean }>>;

export function workshopIn(t: Language, own: OwnMutations = {}) {
  return t.defineCollections(collectionsIn(t), {
    extend(builder, { shared, transaction, asAdmin }) {
      const args = builder.args((arg) => ({ id: arg.id({ required: true }) }));
      for (const [name, work] of Object.entries<Work>(mutations)) {
        const resolve = shared((parent: unknown, given: Named, tools: Tools) => void work(parent, given, tools));
        builder.mutationField(name, (field) => field.boolean({ args, resolve, nullable: true }));
        builder.mutationField(`${name}IfPossible`, (field) =>
          field.boolean({ args, resolve, nullable: true, extensions: { maySkip: true } }),
        );
      }
      for (const [name, { work, isAdmin }] of Object.entries(own))
        builder.mutationField(name, (field) =>
          field.boolean({
            args,
            nullable: true,
            resolve(_, given, context) {
              transaction(isAdmin ? asAdmin(context) : context, (writer) => {
                work(undefined, given, asTools(writer));
                return [];
              });
              return true;
            },
          }),
        );
    },
  });
}

/** Lets a server's own resolver and an optimistic function run one of `mutations`. */
export const asTools = (writer: object): Tools =>
  // The writer has all tools that these mutations use, except for the two that follow it.
  ({ ...writer, principal: { subject: 'bob' }, now: '2030-01-01T00:00:00.000Z' }) as Tools;

export const resolvers = { Mutation: { ...mutations, finishIfPossible: mutations.finish } };

export const contents = `mutation {
  upsertCrews(documents: [{ _id: "ours" }, { _id: "theirs" }]) { __typename }
  upsertMembers(documents: [{ _id: "ann", crew: "ours", user: "ann" }, { _id: "bob", crew: "ours", user: "bob" }]) {
    __typename
  }
  upsertJobs(documents: [
    { _id: "a", crew: "ours", isDone: false }
    { _id: "b", crew: "ours", isDone: false }
    { _id: "hidden", crew: "theirs", isDone: false }
  ]) { __typename }
  updateJob(id: "a", increment: { parts: 1 }) { __typename }
  upsertRemark(remark: { _id: "old", crew: "ours", job: "a" }) { __typename }
}`;

export const screen =
  '{ jobs { nodes { _id isDone owner } } remarks { nodes { _id text } } members { nodes { _id } } }';

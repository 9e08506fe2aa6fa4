/** The app of the schedules: wards with members, their charts and notes, and a notice board for all. */

import {
  attachment,
  boolean,
  claim,
  collection,
  counter,
  defineCollections,
  enumeration,
  int,
  list,
  map,
  mapOf,
  type Resolvers,
  reference,
  role,
  setOf,
  signedIn,
  sink,
  string,
} from '../../../definitions/language.ts';
import type { Writer } from '../../../definitions/tool-types.ts';
import type { SchemaChange } from './steps.ts';

/** What the app's own code tells the judge. */
export interface Witness {
  /** A server is about to commit a write. @param has whether that server has another write */
  arrives(number: number, has: (other: number) => boolean, isRepeated: boolean): void;
  delivered(number: number): void;
}

/** `beforeCommit` refuses this body, which a device cannot foresee. */
export const invalidBody = 'invalid';

const me = { eq: claim('sub') };
const member = { posts: { some: { user: me } } };
const doctor = { posts: { some: { user: me, role: { eq: 'DOCTOR' } } } };
const inMyWard = { parent: { is: member } };
const allowing = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule, history: rule });
const modelled = { title: string(), body: string(), tags: setOf(string()), visits: counter(), photo: attachment() };
const dependent = { onRemove: 'removeDependents' } as const;
const shared = { write: true } as const;

const trimTitle = ({ title }: { readonly title: string | null }) =>
  title?.endsWith(' ') ? { title: title.trim() } : undefined;

export type DeployedChange = SchemaChange | 'migrate' | 'no reset code';

function collectionsOf(changes: ReadonlySet<DeployedChange>, witness: Witness) {
  const migration = changes.has('migrate') ? { migrate: trimTitle } : {};
  const newField: object = changes.has('a new field') ? { remark: string() } : {};
  const resetCode: object = changes.has('no reset code') ? {} : { resetCode: string() };
  const content = { ...modelled, contacts: list(map({ name: string() })), ...resetCode };
  const hasOtherRules = changes.has('other read rules');
  // The other rule of charts admits the same users, but a token cannot tell.
  const chartReaders = [signedIn(inMyWard), ...(hasOtherRules ? [signedIn({ welcomedBy: me })] : [])];
  const leafletReaders = signedIn(hasOtherRules ? { ...inMyWard, isDraft: { eq: false } } : inMyWard);
  return {
    wards: collection('Ward', { title: string() }, { access: { read: signedIn(member), remove: signedIn(member) } }),
    posts: collection(
      'Post',
      {
        parent: reference('wards', { ...dependent, reverse: 'posts' }),
        user: string(),
        role: enumeration('Role', ['DOCTOR', 'NURSE']),
      },
      { access: allowing(signedIn(inMyWard)) },
    ),
    charts: collection(
      'Chart',
      {
        ...content,
        parent: reference('wards', dependent),
        diagnosis: string({ read: signedIn({ parent: { is: doctor } }) }),
        fee: string({ read: role('billing') }),
        audit: string({ read: role('auditor') }),
        welcomedBy: string(),
        ...newField,
      },
      { access: { ...allowing(signedIn(inMyWard)), read: chartReaders }, ...migration },
    ),
    notes: collection(
      'Note',
      { ...content, parent: reference('charts', dependent), counts: mapOf(counter()) },
      { access: allowing(signedIn({ parent: { is: inMyWard } })), ...migration },
    ),
    letters: collection('Letter', { parent: reference('charts', dependent), event: string() }),
    topics: collection('Topic', content, { access: allowing(signedIn), ...migration }),
    replies: collection(
      'Reply',
      { ...content, parent: reference('topics', dependent) },
      { access: allowing(signedIn), indexes: [['parent', 'title']] },
    ),
    leaflets: collection(
      'Leaflet',
      { parent: reference('wards'), shelf: int(), title: string(), body: string(), isDraft: boolean(), ...newField },
      { access: { read: leafletReaders } },
    ),
    ...(changes.has('a new collection') && { rooms: collection('Room', content, { access: allowing(signedIn) }) }),
    // It has no rule for its history, so only its writers may read its former values.
    memos: collection('Memo', { body: string() }, { access: { read: signedIn, create: signedIn, update: signedIn } }),
    slips: collection('Slip', { number: int() }, { access: allowing(signedIn) }),
    receipts: collection(
      'Receipt',
      { body: string() },
      {
        access: allowing(signedIn),
        // Every write has a receipt. As checks, the witness's reads would let each of them win its conflicts (C61).
        merges: true,
        beforeCommit({ before, after, get }) {
          if (after?.body === invalidBody) return { code: 'INVALID', message: 'is invalid' };
          const has = (other: number) => Boolean(get('receipts', String(other)));
          if (after) witness.arrives(Number(after._id), has, Boolean(before));
          return undefined;
        },
      },
    ),
  };
}

type Collections = ReturnType<typeof collectionsOf>;

/** The arguments of the custom mutations, which write to a note or a reply. */
interface Saving {
  readonly isNote: boolean;
  readonly id: string;
  readonly parent?: string | null | undefined;
  readonly title: string;
  readonly number: number;
}

function save({ isNote, id, parent, title, number }: Saving, { upsert }: Pick<Writer<Collections>, 'upsert'>) {
  upsert(isNote ? 'notes' : 'replies', { _id: id, parent: parent ?? null, title });
  return upsert('receipts', { _id: String(number) });
}

export const resolvers = {
  Mutation: {
    save: (_, saving: Saving, tools) => save(saving, tools),
    /** @returns the ids of the rows that it has changed */
    amend(_, { isNote, id, title, number }: Saving, { get, update, upsert }) {
      const collection = isNote ? 'notes' : 'replies';
      upsert('receipts', { _id: String(number) });
      return get(collection, id) ? [update(collection, id, { set: { title } })._id] : [];
    },
  },
} satisfies Resolvers<Collections>;

export function clinic(changes: ReadonlySet<DeployedChange>, witness: Witness) {
  return defineCollections(collectionsOf(changes, witness), {
    history: { days: 30 },
    spokes: {
      branch: {
        wards: shared,
        posts: shared,
        charts: shared,
        notes: shared,
        topics: shared,
        replies: shared,
        leaflets: shared,
        memos: shared,
        slips: shared,
        receipts: shared,
      },
    },
    sinks: {
      welcome: sink({
        collections: ['charts', 'receipts'],
        async handle(event, { transaction }) {
          for (const { collection, id, kind } of event.changes) {
            if (collection === 'receipts') witness.delivered(Number(id));
            if (collection !== 'charts' || kind !== 'created' || event.undoes) continue;
            await transaction(({ get, update, upsert }) => {
              if (!get('charts', id)) return;
              update('charts', id, { set: { welcomedBy: 'letter' } });
              upsert('letters', { parent: id, event: `${event.id} ${id}` });
            }, id);
          }
        },
      }),
    },
    extend(builder, { transaction, shared: sharedResolver }) {
      builder.mutationFields((t) => {
        const args = {
          isNote: t.arg.boolean({ required: true }),
          id: t.arg.id({ required: true }),
          parent: t.arg.id(),
          title: t.arg.string({ required: true }),
          number: t.arg.int({ required: true }),
        };
        return {
          save: t.field({ type: 'Receipt', args, resolve: sharedResolver(resolvers.Mutation.save) }),
          amend: t.idList({ args, resolve: sharedResolver(resolvers.Mutation.amend) }),
          saveAtServer: t.field({
            type: 'Receipt',
            args,
            resolve: (_, given, context) => transaction(context, (tools) => save(given, tools)),
          }),
        };
      });
      builder.mutationField('visit', (t) =>
        t.field({
          type: 'Receipt',
          args: {
            chart: t.arg.id({ required: true }),
            by: t.arg.float({ required: true }),
            number: t.arg.int({ required: true }),
          },
          resolve: (_, { chart, by, number }, context) =>
            transaction(context, ({ update, upsert }) => {
              update('charts', chart, { increment: { visits: by } });
              upsert('slips', { number });
              return upsert('receipts', { _id: String(number) });
            }),
        }),
      );
    },
  });
}

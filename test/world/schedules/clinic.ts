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
  mapOf,
  reference,
  role,
  setOf,
  signedIn,
  sink,
  string,
} from '../../../definitions/language.ts';
import type { SchemaChange } from './steps.ts';

/** What the app's own code tells the judge. */
export interface Witness {
  /** A server is about to commit a write. @param has whether that server has another write */
  arrives(number: number, has: (other: number) => boolean): void;
  delivered(number: number): void;
}

/** `beforeCommit` refuses this body, which a device cannot foresee. */
export const invalidBody = 'invalid';

const me = { eq: claim('sub') };
const member = { posts: { some: { user: me } } };
const doctor = { posts: { some: { user: me, role: { eq: 'DOCTOR' } } } };
const inMyWard = { parent: { is: member } };
const allowing = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule });
const content = { title: string(), body: string(), tags: setOf(string()), visits: counter(), photo: attachment() };
const dependent = { onRemove: 'removeDependents' } as const;
const shared = { write: true } as const;

const trimTitle = ({ title }: { readonly title: string | null }) =>
  title?.endsWith(' ') ? { title: title.trim() } : undefined;

export type DeployedChange = SchemaChange | 'migrate';

export function clinic(changes: ReadonlySet<DeployedChange>, witness: Witness) {
  const migration = changes.has('migrate') ? { migrate: trimTitle } : {};
  const newField: object = changes.has('a new field') ? { remark: string() } : {};
  const hasOtherRules = changes.has('other read rules');
  // The other rule of charts admits the same users, but a token cannot tell.
  const chartReaders = [signedIn(inMyWard), ...(hasOtherRules ? [signedIn({ welcomedBy: me })] : [])];
  const leafletReaders = signedIn(hasOtherRules ? { ...inMyWard, isDraft: { eq: false } } : inMyWard);
  return defineCollections(
    {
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
      slips: collection('Slip', { number: int() }, { access: allowing(signedIn) }),
      receipts: collection(
        'Receipt',
        { body: string() },
        {
          access: allowing(signedIn),
          beforeCommit({ after, get }) {
            if (after?.body === invalidBody) return { code: 'INVALID', message: 'is invalid' };
            if (after) witness.arrives(Number(after._id), (other) => Boolean(get('receipts', String(other))));
            return undefined;
          },
        },
      ),
    },
    {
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
      extend(builder, { transaction }) {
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
    },
  );
}

/** A team app with history, and with every kind of field and reference that an undo must mind. */
import {
  attachment,
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  feed,
  id,
  int,
  now,
  reference,
  sequence,
  setOf,
  signedIn,
  string,
} from '../../../definitions/language.ts';

const all = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule });
const me = { eq: claim('sub') };
const inMyTeam = { team: { is: { seats: { some: { user: me } } } } };
const [member, mine] = [signedIn(inMyTeam), signedIn({ user: me })];
const parent = { onRemove: 'removeDependents' } as const;

export default defineCollections(
  {
    teams: collection('Team', { name: string() }, { access: { read: signedIn } }),
    profiles: collection('Profile', { user: string() }, { access: all(mine) }),
    seats: collection(
      'Seat',
      { team: reference('teams', { reverse: 'seats' }), user: string(), profile: reference('profiles', parent) },
      { access: { read: mine, remove: mine } },
    ),
    tasks: collection(
      'Task',
      {
        team: reference('teams'),
        number: sequence({ per: 'team' }),
        title: string({ required: true }),
        text: string(),
        code: string({ unique: true }),
        secret: string({ read: signedIn({ createdBy: me }) }),
        follows: reference('tasks', { mustExist: true, onRemove: 'clear' }),
        labels: setOf(string()),
        votes: counter(),
        createdBy: id({ onCreate: claim('sub') }),
        updatedAt: dateTime({ onWrite: now }),
      },
      {
        access: { ...all(member), create: signedIn({ ...inMyTeam, createdBy: me }), history: member },
        // Members change tasks at replicas that are cut off, which would refuse a checked write.
        merges: true,
        beforeCommit: ({ before, after }) =>
          before?.text === 'final' && after?.text !== 'final' ? { code: 'FINAL', message: 'it is final' } : undefined,
      },
    ),
    comments: collection(
      'Comment',
      { task: reference('tasks', parent), user: string() },
      { access: { ...all(mine), read: signedIn({ task: { is: inMyTeam } }) } },
    ),
    reminders: collection(
      'Reminder',
      {
        task: reference('tasks', parent),
        user: string(),
        code: string({ unique: true }),
        about: setOf(reference('tasks', { onRemove: 'clear' })),
      },
      { access: all(mine) },
    ),
    rings: collection('Ring', { next: reference('rings', parent) }, { access: { read: signedIn, remove: signedIn } }),
    edits: collection('Edit', { text: reference('tasks', parent), update: string() }),
    vouchers: collection(
      'Voucher',
      { cents: int({ write: [] }), until: dateTime({ expires: true }) },
      { access: all(signedIn) },
    ),
    people: collection(
      'Person',
      { name: string({ deprecated: 'use shout' }), shout: string({ write: [] }), city: string({ was: 'town' }) },
      {
        access: all(signedIn),
        migrate: ({ name, shout }) => (name && !shout ? { shout: name.toUpperCase() } : undefined),
      },
    ),
    orders: collection(
      'Order',
      {
        store: string(),
        cents: int(),
        tip: counter(),
        tags: setOf(string()),
        receipt: attachment(),
        soldBy: id({ onCreate: claim('sub') }),
      },
      { access: all(signedIn) },
    ),
    lines: collection('Line', { order: reference('orders', parent), item: string() }, { access: all(signedIn) }),
    invoices: collection('Invoice', { order: reference('orders', parent) }),
    letters: collection('Letter', { invoice: reference('invoices', parent) }),
  },
  {
    api: { generic: true },
    history: { days: 30 },
    spokes: { shop: { orders: { where: { store: { eq: claim('store') } }, write: true }, lines: { write: true } } },
    sinks: { sales: feed({ collections: ['orders'] }) },
    extend(builder, { transaction, asAdmin }) {
      builder.mutationField('redeem', (t) =>
        t.boolean({
          resolve(_, __, context) {
            transaction(asAdmin(context), ({ remove }) => {
              remove('vouchers', 'v');
              return [];
            });
            return true;
          },
        }),
      );
    },
  },
);

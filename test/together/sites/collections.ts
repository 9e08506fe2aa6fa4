/** A team app at a head office and its shops. Members see the tasks of their teams, by a rule through references. */
import {
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  feed,
  id,
  int64,
  now,
  reference,
  schedule,
  sequence,
  setOf,
  signedIn,
  sink,
  string,
} from 'tideline';

const all = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule });
const me = { eq: claim('sub') };
const inMyTeam = { team: { is: { seats: { some: { user: me } } } } };
const ofStore = { where: { store: { eq: claim('store') } } };
const until = dateTime({ expires: true });

export default defineCollections(
  {
    teams: collection('Team', { store: string(), name: string() }, { access: all(signedIn) }),
    seats: collection('Seat', { store: string(), team: reference('teams', { reverse: 'seats' }), user: string() }),
    tasks: collection(
      'Task',
      {
        store: string(),
        team: reference('teams'),
        number: sequence({ per: 'store' }),
        title: string({ required: true }),
        text: string(),
        code: string({ unique: true }),
        secret: string({ read: signedIn({ createdBy: me }) }),
        labels: setOf(string()),
        votes: counter(),
        createdBy: id({ onCreate: claim('sub') }),
        updatedAt: dateTime({ onWrite: now }),
        until,
      },
      { access: { ...all(signedIn(inMyTeam)), history: signedIn }, indexes: [['title']], search: ['title'] },
    ),
    comments: collection(
      'Comment',
      { store: string(), task: reference('tasks', { onRemove: 'removeDependents' }), text: string() },
      { access: all(signedIn({ task: { is: inMyTeam } })) },
    ),
    lockers: collection(
      'Locker',
      { store: int64(), door: string() },
      { access: all(signedIn), unique: [['store', 'door']] },
    ),
    notes: collection('Note', { store: string(), text: string() }, { access: all(signedIn) }),
    drafts: collection('Draft', { job: string(), until }),
    runs: collection('Run', { times: counter() }),
  },
  {
    api: { generic: true },
    spokes: {
      shop: {
        teams: ofStore,
        seats: ofStore,
        tasks: { ...ofStore, write: true },
        comments: { ...ofStore, write: true },
        lockers: { where: { store: { eq: 7 } }, write: true },
        notes: { write: true },
        runs: { write: true },
      },
    },
    sinks: {
      history: feed({ collections: ['tasks'], before: true, read: signedIn }),
      mail: sink({
        collections: ['comments'],
        handle: (_, { transaction }) => transaction(({ upsert }) => upsert('drafts', { job: 'mail' })),
      }),
      print: sink({
        collections: ['comments'],
        runsAt: 'spokes',
        handle: (_, { transaction }) => transaction(({ upsert }) => upsert('drafts', { job: 'print' })),
      }),
    },
    schedules: {
      report: schedule('@yearly', () => undefined),
      count: schedule(
        '* * * * *',
        ({ dueAt, transaction }) =>
          transaction(({ upsert, update }) => {
            upsert('runs', { _id: dueAt });
            update('runs', dueAt, { increment: { times: 1 } });
          }),
        { runsAt: 'everywhere' },
      ),
    },
  },
);

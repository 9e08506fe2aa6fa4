/** A team app that uses all options of writes at once, for users under a rule through a reference. */
import {
  claim,
  collection,
  dateTime,
  id,
  now,
  reference,
  sequence,
  setOf,
  signedIn,
  string,
} from '../../definitions/language.ts';

const me = { eq: claim('sub') };
const isMember = { seats: { some: { user: me } } };
const inMyTeam = signedIn({ team: { is: isMember } });

export const collections = {
  teams: collection(
    'Team',
    { name: string(), founder: id({ onCreate: claim('sub') }) },
    { access: { read: signedIn(isMember), create: signedIn, remove: signedIn(isMember), history: signedIn } },
  ),
  seats: collection(
    'Seat',
    {
      team: reference('teams', { reverse: 'seats', onRemove: 'removeDependents' }),
      user: id({ onCreate: claim('sub') }),
    },
    { unique: [['team', 'user']], access: { read: inMyTeam, create: signedIn({ team: { is: { founder: me } } }) } },
  ),
  tasks: collection(
    'Task',
    {
      team: reference('teams', { onRemove: 'removeDependents' }),
      number: sequence({ per: 'team' }),
      title: string({ required: true }),
      code: string({ unique: true }),
      parent: reference('tasks', { mustExist: true }),
      labels: setOf(string()),
      updatedAt: dateTime({ onWrite: now }),
    },
    {
      strict: true,
      access: { read: inMyTeam, create: inMyTeam, update: inMyTeam, remove: inMyTeam, history: signedIn },
    },
  ),
};

/** The fields of a mutation that makes its sender the first member of a new team. */
export const found = (team: string, strategy = 'MERGE'): string =>
  `upsertTeam(team: { _id: "${team}" }, strategy: ${strategy}) { __typename }
  upsertSeat(seat: { team: "${team}" }) { __typename }`;

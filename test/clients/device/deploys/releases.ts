/** An app of teams and tasks, and the changes that a deploy can make to it. */
import {
  attachment,
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  enumeration,
  now,
  reference,
  role,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret } from '../../../server/identity/tokens.ts';
import type { TestServer } from '../../../servers/tideline.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';

export const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };

/** These change no row. */
export const additions = ['enum value', 'index', 'collection', 'write rule', 'guard elsewhere'] as const;

/** Each of these changes the rows of some scope. */
export const alterations = [
  'field',
  'rename',
  'read rule',
  'hidden field',
  'mask',
  'default',
  'default in rule',
  'required',
  'file field',
  'file rename',
  'onWrite',
  'collation',
  'rule behind reference',
  'mask behind reference',
  'reverse field',
] as const;

export type Change = (typeof additions)[number] | (typeof alterations)[number];

const member = { members: { some: { user: { eq: claim('sub') }, standing: { eq: 'good' } } } };
const inMyTeam = signedIn({ team: { is: member } });
const allowing = <Rule>(rule: Rule) => ({ read: rule, create: rule, update: rule, remove: rule });

export function release(...changes: readonly Change[]): unknown {
  const has = (change: Change) => changes.includes(change);
  const task = {
    team: reference('teams', { onRemove: 'removeDependents', ...(!has('reverse field') && { reverse: 'tasks' }) }),
    payer: reference('teams', has('reverse field') ? { reverse: 'tasks' } : {}),
    title: string({ index: has('index'), ...(has('collation') && { collation: 'en' }) }),
    visits: counter(),
    body: string({ required: has('required') }),
    state: enumeration('State', has('enum value') ? ['OPEN', 'DONE', 'LATE'] : ['OPEN', 'DONE']),
    color: string({ required: true, default: has('default') ? 'red' : 'blue' }),
    fee: string(has('hidden field') ? { read: role('billing') } : {}),
    remark: string(has('mask') ? { read: signedIn({ state: { eq: 'DONE' } }) } : {}),
    seenAt: dateTime(has('onWrite') ? { onWrite: now } : {}),
    ...(has('rename') ? { place: string({ was: 'room' }) } : { room: string() }),
    ...(has('file rename') ? { picture: attachment({ was: 'photo' }) } : { photo: attachment() }),
    ...(has('file field') && { scan: attachment() }),
    ...(has('field') && { floor: string() }),
  };
  const access = {
    ...allowing(inMyTeam),
    ...(has('read rule') && { read: signedIn({ team: { is: member }, state: { eq: 'OPEN' } }) }),
    ...(has('write rule') && { remove: role('boss') }),
  };
  const isNorth = signedIn({ _id: { eq: 'north' } });
  const collections = {
    teams: collection(
      'Team',
      { name: string(has('mask behind reference') ? { read: isNorth } : {}) },
      { access: { read: has('rule behind reference') ? isNorth : signedIn(member) } },
    ),
    members: collection('Member', {
      team: reference('teams', { reverse: 'members' }),
      user: string(),
      standing: string({ required: true, default: has('default in rule') ? 'bad' : 'good' }),
      pay: string(has('guard elsewhere') ? { read: role('billing') } : {}),
    }),
    tasks: collection('Task', task, { access }),
    notes: collection(
      'Note',
      { task: reference('tasks', { onRemove: 'removeDependents' }), text: string() },
      { access: allowing(signedIn) },
    ),
    ...(has('collection') && { labels: collection('Label', { task: reference('tasks', { reverse: 'labels' }) }) }),
  };
  const spokes = { shop: { teams: { read: true }, members: { read: true }, tasks: { write: true } } };
  // The compiler cannot check rules against fields that come and go.
  return Reflect.apply(defineCollections, undefined, [
    collections,
    { api: { nonNull: true, readDefaults: true }, spokes },
  ]);
}

export async function addTeam(server: TestServer, team: string, user: string): Promise<void> {
  await upsert(server, 'teams', { _id: team, name: team });
  await upsert(server, 'members', { _id: `${team} ${user}`, team, user });
}

export const remove = (server: TestServer, collection: string, id: string) =>
  asAdmin(server, `mutation { remove(collection: "${collection}", id: "${id}") { ids } }`);

/** Draws the writes of users: through the named mutations, and by every other way. */
import type { Random } from '../../simulation/random.ts';
import { pinnedIds } from './app.ts';

export const topicId = 'topic';

/** The ids that a write may use: one that no entry has had, and one that an entry probably has. */
export interface Ids {
  readonly fresh: string;
  readonly used: string;
}

export interface NamedWrite {
  readonly kind: 'post' | 'postSlowly' | 'amend' | 'retract' | 'vote';
  readonly id: string;
}

export function drawNamed(random: Random, { fresh, used }: Ids): NamedWrite {
  const kind = random.pick(['post', 'post', 'postSlowly', 'amend', 'retract', 'vote'] as const);
  if (kind === 'vote') return { kind, id: topicId };
  return { kind, id: kind.startsWith('post') ? fresh : used };
}

export const fieldOf = ({ kind, id }: NamedWrite): string => `${kind}(id: "${id}")`;

/** A root field that the rules must refuse, and that leaves a trace if they do not. */
function drawStrayField(random: Random, { fresh }: Ids): string {
  const pinned = random.pick(pinnedIds);
  const raise = '[{ increment: { path: "score", by: 1000 } }]';
  const generated = random.pick([
    `upsertEntry(entry: { _id: "${fresh}", text: "typed" })`,
    `upsertMany(collection: "entries", documents: [{ _id: "${fresh}", text: "generic" }])`,
    `updateEntry(id: "${pinned}", set: { text: "typed" })`,
    'updateEntries(where: {}, all: true, set: { text: "by filter" })',
    `removeEntry(id: "${pinned}")`,
    `remove(collection: "entries", id: "${pinned}")`,
    `updateTopic(id: "${topicId}", increment: { score: 1000 })`,
    `update(collection: "topics", id: "${topicId}", operations: ${raise})`,
  ]);
  const custom = random.pick([
    `scribble(id: "${fresh}")`,
    `scribble(id: "${pinned}")`,
    `drop(id: "${pinned}")`,
    `boost(id: "${topicId}")`,
  ]);
  return random.chance(0.6) ? `${generated} { __typename }` : custom;
}

/** The field may bear the name of a named mutation, and may stand before or after one. */
export function drawStray(random: Random, ids: Ids): string {
  const name = random.pick(['post', 'amend', 'retract', 'vote']);
  const stray = `${name}: ${drawStrayField(random, ids)}`;
  const neighbour = `neighbour: ${fieldOf(drawNamed(random, { ...ids, fresh: `${ids.fresh}n` }))}`;
  const fields = random.pick([[stray], [stray], [neighbour, stray], [stray, neighbour]]);
  return `mutation ${name} { ${fields.join(' ')} }`;
}

/** A request to the JSON API, or the push of an adapter. */
export function drawStrayPost(random: Random, { fresh }: Ids): { readonly path: string; readonly body: object } {
  const command = random.pick([
    { method: 'upsert', collection: 'entries', id: random.pick([fresh, ...pinnedIds]), value: { text: 'JSON' } },
    { method: 'remove', collection: 'entries', id: random.pick(pinnedIds) },
    {
      method: 'update',
      collection: 'topics',
      id: topicId,
      value: [{ method: 'increment', path: 'score', value: 1000 }],
    },
  ]);
  const rows = [{ newDocumentState: { _id: fresh, text: 'pushed', _deleted: false } }];
  return random.pick([
    { path: '/api/v1/store/write', body: { commands: [command] } },
    { path: '/api/v1/replication/entries/push', body: { rows } },
  ]);
}

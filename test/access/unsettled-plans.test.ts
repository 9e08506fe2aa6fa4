/** Indexes serve rules although they have only the shown values of documents with two creators. */
import { expect, it } from 'vitest';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { claim, collection, reference, signedIn, string } from '../../definitions/language.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { LiveQueries } from '../../replica/query/live/live-queries.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { Site, SiteReplica, settleAll } from '../replica/query/site.ts';
import { replicaOf } from '../resolvers/state-replica.ts';
import { person } from './rights.ts';

const own = { owner: { eq: claim('sub') } };
const definitions = checkDefinitions({
  projects: collection('Project', { owner: string({ index: true }) }, { access: { read: signedIn(own) } }),
  tasks: collection(
    'Task',
    { project: reference('projects') },
    { access: { read: signedIn({ project: { is: own } }) } },
  ),
});
const rights = rightsByRules(definitions)(person('bob'));

function openSite() {
  const site = new Site();
  const open = (origin: string) => new SiteReplica(site, origin, { indexes: definitions.indexes });
  const [a, b] = [open('a.aaaaaaaa'), open('b.bbbbbbbb')];
  return { a, b, settle: () => settleAll(site, [a, b]) };
}

const upsert = (replica: SiteReplica, name: string, ids: readonly string[], fields: ValueObject) =>
  replica.write((view) => {
    for (const id of ids) view.upsert(name, id, fields, 'MERGE', () => false);
  });

const named = (prefix: string, length: number) => Array.from({ length }, (_, index) => `${prefix}${index}`);

it.each([
  [0, 'bob', 1],
  [3, 'bob', 4],
  [200, 'cy', 51],
  [1_001, 'bob', 2_102],
])(
  'R2: beside %i documents of two creators, shown as those of %s, a count reads at most %i',
  (unsettled, owner, most) => {
    const { a, b, settle } = openSite();
    upsert(a, 'projects', named('both', unsettled), { owner: 'ann' });
    upsert(b, 'projects', named('both', unsettled), { owner });
    upsert(b, 'projects', named('own', 50), { owner: 'bob' });
    settle();
    const { durable } = a.state;
    const get = durable.get.bind(durable);
    let read = 0;
    durable.get = (name, id) => {
      read += 1;
      return get(name, id);
    };

    const count = atOnce(new GuardedReader(durable, rights, 'bob').count('projects'));

    expect(count).toBe(50);
    expect(read).toBeLessThanOrEqual(most);
  },
);

it('R2: a live query follows the reference that the other creator wrote', () => {
  const { a, b, settle } = openSite();
  upsert(a, 'projects', ['first', 'second'], { owner: 'bob' });
  upsert(a, 'tasks', ['both'], { project: 'first' });
  upsert(b, 'tasks', ['both', ...named('own', 5)], { project: 'second' });
  settle();
  const live = new LiveQueries(a.state.durable);
  a.state.watch({ changed: (changes) => live.apply(changes) });
  const told: unknown[] = [];
  new GuardedReplica(replicaOf(a.state, live), rights).live(
    { collection: 'tasks', filter: undefined, order: [], first: undefined },
    ({ change: { after } }) => told.push(after.total),
    (error) => told.push(error),
  );

  for (const owner of ['ann', 'bob']) {
    upsert(a, 'projects', ['first'], { owner });
    settle();
  }

  expect(told).toEqual([5, 6]);
});

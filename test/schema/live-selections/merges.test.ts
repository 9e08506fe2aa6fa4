/** Reads under a rule through a reference, after merges and after a replaced state: two replicas without I/O. */

import { describe, expect, it } from 'vitest';
import { routerOf } from '../../../access/audiences/router.ts';
import { GuardedReader } from '../../../access/guarded-reader.ts';
import { nothing } from '../../../access/judgement.ts';
import { type Read, RecordingReader } from '../../../access/live/recording-reader.ts';
import { heldAs, noReads, type Owner, WatchedReads } from '../../../access/live/watched-reads.ts';
import { RulePlans } from '../../../access/rule-plans.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { atOnce } from '../../../replica/environment/turns.ts';
import { fieldReader } from '../../../replica/query/filters/fields.ts';
import { LiveQueries } from '../../../replica/query/live/live-queries.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import { Site, SiteReplica, settleAll } from '../../replica/query/site.ts';
import { replicaOf } from '../../resolvers/state-replica.ts';
import { ann } from './site.ts';
import tracker from './tracker.ts';

const rights = rightsByRules(checkDefinitions(tracker))(ann);

function put(replica: SiteReplica, collection: string, id: string, fields: object): void {
  replica.write((view) => view.upsert(collection, id, objectFromJson(fields, 'document'), 'MERGE', () => false));
}

/** Ann is in twenty projects. Both replicas have created one task, in two of these. */
function openSite() {
  const site = new Site();
  const [a, b] = [new SiteReplica(site, 'a.aaaaaaaa', {}), new SiteReplica(site, 'b.bbbbbbbb', {})];
  const settle = () => settleAll(site, [a, b]);
  for (let n = 0; n < 20; n += 1) put(a, 'projects', `p${n}`, { members: { ann: true } });
  settle();
  put(a, 'tasks', 'twice', { project: 'p0' });
  put(b, 'tasks', 'twice', { project: 'p1' });
  for (let n = 0; n < 5; n += 1) put(a, 'tasks', `t${n}`, { project: 'p2' });
  settle();
  const live = new LiveQueries(a.state.durable);
  a.state.watch({ changed: (changes) => live.apply(changes), replaced: (changes) => live.replace(changes) });
  const replica = replicaOf(a.state, live);
  const outdated: string[] = [];
  const owners = new Map<string, Owner>();
  const watched = new WatchedReads(routerOf(replica.watches), rights, {
    owners,
    outdated: ({ name }) => outdated.push(name),
    changed: () => {},
    ended: (error) => outdated.push(error.message),
  });
  /** Counts the tasks of a project, and watches that. */
  const count = (project: string) => {
    using view = replica.read();
    const reads = new Map<string, Read>();
    const recorder = { known: watched.known(), record: (read: Read) => reads.set(read.key, read) };
    const reader = new RecordingReader(view, rights, 'ann', new GuardedReader(view, rights, 'ann'), recorder);
    const filter = { kind: 'eq', path: ['project'], value: project } as const;
    const total = atOnce(atOnce(reader.page({ collection: 'tasks', filter, order: [], first: 0 })).totalCount());
    const owner = owners.get(project) ?? { name: project, inNodes: noReads, inChanges: noReads };
    owners.set(project, owner);
    const shared = watched.share(new Map(Array.from(reads.values(), (read) => [read, noReads])), view);
    watched.hold(owner, 'inNodes', heldAs(reads, shared.all), shared.outdated);
    return total;
  };
  return { a, b, settle, count, outdated };
}

describe('the page of one project', () => {
  it('R2: is planned without the rule, unless one of its tasks has two creators', () => {
    const plans = new RulePlans(openSite().a.state.durable);
    const rule = rights.visible('tasks') ?? nothing;
    const ruleFor = (value: string) =>
      atOnce(plans.filterFor({ collection: 'tasks', filter: { kind: 'eq', path: ['project'], value } }, rule));

    expect(ruleFor('p2')).toBeUndefined();
    expect(ruleFor('unknown')).toEqual(nothing);
    expect([ruleFor('p0')?.kind, ruleFor('p1')?.kind]).toContain('certain');
  });
});

describe('what a member has read behind a reference', () => {
  it('R2: is outdated when she leaves the project that a second creator gave to a task', () => {
    const { a, settle, count, outdated } = openSite();
    const task = a.state.durable.get('tasks', 'twice');
    const [shown, other] = task && fieldReader(['project'])(task) === 'p0' ? ['p0', 'p1'] : ['p1', 'p0'];
    expect([count(shown), count('p2'), count('unknown')]).toEqual([1, 5, 0]);

    put(a, 'projects', other, { members: { ann: false } });
    settle();

    expect(outdated).toEqual([shown]);
    expect(count(shown)).toBe(0);
  });

  it('is outdated when the state is replaced without a list of the changes', () => {
    const { a, b, count, outdated } = openSite();
    expect(count('p2')).toBe(5);
    put(b, 'tasks', 't0', { project: 'p3' });
    b.step({ kind: 'send' });

    a.loadBeside().swap(false);

    expect(outdated).toContain('p2');
    expect(count('p2')).toBe(4);
  });
});

/** Live queries whose state is replaced by another one, without a list of the changes. */
import { describe, expect, it } from 'vitest';
import { queryLimits } from '../../../../common/limits/queries.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import type { Filter } from '../../../../replica/query/filters/filter.ts';
import { checkSize, type GroupsChange } from '../../../../replica/query/live/live-aggregate.ts';
import { LiveQueries } from '../../../../replica/query/live/live-queries.ts';
import type { LiveQueryDefinition, ResultChange } from '../../../../replica/query/live/result-change.ts';
import { ReplicaState } from '../../../../replica/state/state.ts';
import type { PrivateView } from '../../../../replica/transactions/private-view.ts';
import { objectFromJson } from '../../../../replica/values/json.ts';
import { there } from '../../../servers/there.ts';
import { Site, SiteReplica, settleAll } from '../site.ts';

const collection = 'things';
const options = { indexes: [{ collection, path: ['rank'] }] };
const equals = (field: string, value: string | number): Filter => ({ kind: 'eq', path: [field], value });

const upsert = (view: PrivateView, id: string, fields: object) =>
  view.upsert(collection, id, objectFromJson(fields, 'document'), 'MERGE', () => false);

/** A replica with live queries, and another one that writes. */
function twoReplicas() {
  const site = new Site();
  const writer = new SiteReplica(site, 'a.aaaaaaaa', options);
  const reader = new SiteReplica(site, 'b.bbbbbbbb', options);
  const live = new LiveQueries(reader.state.durable);
  reader.state.watch({ changed: (changes) => live.apply(changes), replaced: (changes) => live.replace(changes) });
  const write = (requests: (view: PrivateView) => void) => {
    writer.write(requests);
    settleAll(site, [writer]);
  };
  return {
    reader,
    live,
    write,
    fill(count: number, fieldsOf: (index: number) => object): void {
      for (let from = 0; from < count; from += 1_000)
        write((view) => {
          for (let index = from; index < Math.min(count, from + 1_000); index += 1)
            upsert(view, `d${index}`, fieldsOf(index));
        });
    },
    watch(definition: Partial<LiveQueryDefinition>): ResultChange[] {
      const events: ResultChange[] = [];
      const whole = { collection, filter: undefined, order: [], first: undefined, ...definition };
      live.documents.open(whole, (change) => events.push(change));
      return events;
    },
    /** @returns how many documents were read for the live queries */
    replace(): number {
      const { prefix, swap } = reader.loadBeside();
      const { durable } = new ReplicaState({ prefix, now: () => 0, viewMilliseconds: 1 });
      let read = 0;
      const [get, all] = [durable.get.bind(durable), durable.all.bind(durable)];
      durable.get = (...key) => {
        read += 1;
        return get(...key);
      };
      durable.all = function* (name) {
        for (const document of all(name)) {
          read += 1;
          yield document;
        }
      };
      atOnce(live.readSuccessors(durable));
      swap(false);
      return read;
    },
  };
}

describe('live queries over a state that is replaced', () => {
  it('say why each document has left', () => {
    const { reader, write, watch, replace } = twoReplicas();
    write((view) => {
      for (const id of ['hidden', 'left', 'removed', 'stays']) upsert(view, id, { owner: 'ann', state: 'open' });
    });
    reader.step({ kind: 'follow', entries: 1 });
    const visible = equals('owner', 'ann');
    const events = watch({ visible, filter: { kind: 'and', filters: [visible, equals('state', 'open')] } });
    write((view) => {
      upsert(view, 'hidden', { owner: 'bob' });
      upsert(view, 'left', { state: 'done' });
      view.remove(collection, 'removed');
    });

    replace();

    const removed = [
      { id: 'hidden', reason: 'ACCESS_LOST' },
      { id: 'left', reason: 'LEFT_RESULT' },
      { id: 'removed', reason: 'REMOVED' },
    ];
    expect(events).toMatchObject([{ inserted: [], updated: [] }]);
    expect(there(events[0], 'event').removed.toSorted((a, b) => a.index - b.index)).toMatchObject(removed);
  });

  it('read only their window, if an index serves them', () => {
    const { fill, watch, replace } = twoReplicas();
    const events = watch({ order: [{ path: ['rank'], direction: 'DESC' }], first: 2 });
    fill(5_000, (rank) => ({ rank }));

    expect(replace()).toBeLessThan(100);

    expect(events.map(({ after }) => Array.from(after, ({ id }) => id))).toEqual([['d4999', 'd4998']]);
  });

  it('share one scan, if no index serves them', () => {
    const { fill, watch, replace } = twoReplicas();
    const [documents, owners] = [20_000, 20];
    const events = Array.from({ length: owners }, (_, owner) => watch({ filter: equals('owner', owner) }));
    fill(documents, (index) => ({ owner: index % owners }));

    expect(replace()).toBeLessThan((documents * owners) / 4);

    expect(events.map((changes) => changes.map(({ inserted }) => inserted.length))).toEqual(
      events.map(() => [documents / owners]),
    );
  });

  it('do not stop the swap if they have become too large, and their readers learn of it', () => {
    const { live, fill, watch, replace } = twoReplicas();
    const counts = watch({ first: 0, isCounted: true, most: 5 });
    const groups: GroupsChange[] = [];
    const grouping = { groupBy: [['rank']], compute: [] };
    live.aggregates.open({ collection, filter: undefined, grouping, most: 5 }, (change) => groups.push(change));
    fill(queryLimits.pageSize + 1, (rank) => ({ rank }));

    replace();

    expect(counts.map(({ after }) => after.total)).toEqual([queryLimits.pageSize + 1]);
    expect(() => checkSize(there(groups[0], 'event').after)).toThrow('groups');
  });
});

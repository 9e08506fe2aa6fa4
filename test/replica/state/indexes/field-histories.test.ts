import { describe, expect, it } from 'vitest';
import { liveLimits } from '../../../../common/limits/live-queries.ts';
import { documentValue } from '../../../../replica/crdt/document.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { FieldHistories } from '../../../../replica/state/indexes/field-histories.ts';
import { IndexStore } from '../../../../replica/state/indexes/index-store.ts';
import { memoryTables } from '../../../../replica/table/memory.ts';
import { writtenDocument } from '../../../resolvers/written-document.ts';

/** The history of the owners of notes, from position 10 on. */
function openHistory() {
  const histories = new FieldHistories(new IndexStore(memoryTables.begin(), { recentBytes: 10_000_000 }));
  histories.keep('notes', ['owner'], 10);
  const stateOf = (fields: Record<string, unknown> | undefined) =>
    fields && writtenDocument('notes', 'a', fields).state;
  return {
    histories,
    write(position: number, before: Record<string, unknown> | undefined, after: Record<string, unknown> | undefined) {
      histories.change({ collection: 'notes', id: 'a', state: stateOf(after) }, stateOf(before), position);
    },
    since: (position: number) =>
      atOnce(histories.between('notes', position, Number.POSITIVE_INFINITY))?.map(({ position, state }) => [
        position,
        state && documentValue(state),
      ]),
  };
}

describe('the history of fields', () => {
  it('has creations, removals and changes of its fields, and of a document only these fields', () => {
    const { write, since } = openHistory();

    write(11, undefined, { owner: 'ann', text: 'one' });
    write(12, { owner: 'ann', text: 'one' }, { owner: 'ann', text: 'two' });
    write(13, { owner: 'ann', text: 'two' }, { owner: 'bob', text: 'two' });
    write(14, { owner: 'bob', text: 'two' }, undefined);

    expect(since(10)).toEqual([
      [11, undefined],
      [13, { owner: 'ann' }],
      [14, { owner: 'bob' }],
    ]);
    expect(since(9)).toBeUndefined();
  });

  it('does not reach back past the fields of an erased document', () => {
    const { histories, write, since } = openHistory();
    for (let position = 11; position <= 600; position += 1) write(position, { owner: 'ann' }, undefined);

    atOnce(histories.forget(() => false));
    expect(since(10)).toHaveLength(590);
    atOnce(histories.forget(() => true));
    expect([since(599), since(600)]).toEqual([undefined, []]);
  });

  it('begins again if a rule reads another field', () => {
    const { histories, since } = openHistory();

    histories.keep('notes', [], 20);
    expect(since(10)).toEqual([]);
    histories.keep('notes', ['team'], 20);
    expect([since(19), since(20)]).toEqual([undefined, []]);
  });

  it('does not reach back past fields that are too large', () => {
    const { write, since } = openHistory();

    write(11, { owner: 'a'.repeat(liveLimits.fieldHistory.bytes) }, undefined);

    expect([since(10), since(11)]).toEqual([undefined, []]);
  });

  it('reads no more than a limit for one request', () => {
    const { write, since } = openHistory();
    const { bytes, readBytes } = liveLimits.fieldHistory;
    const last = 10 + (2 * readBytes) / bytes;

    for (let position = 11; position <= last; position += 1) write(position, { owner: 'a'.repeat(bytes / 2) }, {});

    expect([since(10)?.length, since(last - 100)?.length]).toEqual([undefined, 100]);
  });

  it('forgets its oldest records', () => {
    const { histories, write, since } = openHistory();
    const { state } = writtenDocument('notes', 'a', {});
    write(11, undefined, {});
    for (let count = 0; count < liveLimits.fieldHistory.records; count += 1)
      histories.change({ collection: 'notes', id: `${count}`, state }, undefined, 12);

    write(13, {}, undefined);

    expect([since(11), since(12)]).toEqual([undefined, [[13, {}]]]);
  });
});

import { expect, it } from 'vitest';
import { migrationLimits } from '../../../../common/limits/migrations.ts';
import type { Delta, WireOperation } from '../../../../replica/crdt/delta.ts';
import { applyOperations } from '../../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../../replica/crdt/document-node.ts';
import { DraftWriter } from '../../../../replica/crdt/writers.ts';
import { contextAfter } from '../../../../replica/names/spoke-names.ts';
import { assigning, recordIn } from '../../../../replica/sites/records.ts';
import { RemovalNotes } from '../../../../replica/state/prefix/removal-notes.ts';

const plain = applyOperations(undefined, assigning([['phone', '1']]), new DraftWriter('a.x', 1, 1));
const backfill = { kind: 'move', path: ['number'], source: { path: ['phone'], origin: 'a.x', number: 1 } } as const;
const removing = (key: string): WireOperation => ({ kind: 'remove', path: [key], floors: [] });
const move: WireOperation = { kind: 'assign', path: ['number'], value: '1', floors: [], isDefault: true, backfill };
const moved = applyOperations(plain, [move, removing('phone')], new DraftWriter('a.x', 2, 2));

function openNotes() {
  const stored = new Map<string, DocumentState>();
  const documents: ConstructorParameters<typeof RemovalNotes>[0] = {
    *ids() {
      yield* [...stored.keys()].sort();
    },
    peek: (_, id) => stored.get(id),
    set(_, id, state) {
      if (state) stored.set(id, state);
      else stored.delete(id);
    },
  };
  const notes = new RemovalNotes(documents, new Map());
  function remove(id: string, { key = 'phone', state = moved, isErased = false } = {}): void {
    const name = { collection: 'jobs', id };
    const operations = [{ ...name, operations: [removing(key)] }];
    const delta: Delta = { origin: 'b.x', number: 1, context: contextAfter(0), time: 3, operations };
    const record = { ...name, before: state, state, removedAt: undefined, bytes: 0, hasLeft: false, isErased };
    notes.apply(delta, [record]);
  }
  function arrive(id: string, { key = 'dirt', number = 1, isLate = false, at = notes } = {}): void {
    const name = { collection: 'jobs', id };
    const path = ['plot', key];
    const written: WireOperation = { kind: 'assign', path, value: 'sand', floors: [], isDefault: false };
    const operations = [{ ...name, operations: [written, { ...removing(key), path }] }];
    const earlier = { time: 1, client: 'phone' };
    const delta: Delta = { origin: 'b.x', number, context: contextAfter(0), time: number, earlier, operations };
    at.apply(delta, [
      { ...name, before: undefined, state: plain, removedAt: undefined, bytes: 0, hasLeft: false, isLate },
    ]);
  }
  return { notes, stored, remove, arrive, reopen: () => new RemovalNotes(documents, new Map()) };
}

it('a document without moved values gets no note', () => {
  const { stored, remove } = openNotes();

  remove('j', { key: 'missing', state: plain });

  expect(stored.size).toBe(0);
});

it('a note goes once it is finished, or its document is erased', () => {
  const { notes, stored, remove } = openNotes();
  remove('finished');
  remove('erased');
  expect(stored.size).toBe(2);

  notes.pending()[0]?.finish();
  remove('erased', { isErased: true });

  expect(stored.size).toBe(0);
});

it('a shelved note is due again at each start, until it is too old', () => {
  const { notes, stored, remove, reopen } = openNotes();
  remove('j');

  notes.pending()[0]?.shelve(0);

  expect(notes.pending()).toEqual([]);
  expect(reopen().pending()).toHaveLength(1);
  reopen()
    .pending()[0]
    ?.shelve(migrationLimits.shelvedRemovalMilliseconds + 1);
  expect(stored.size).toBe(0);
});

it('a note that is too long still names its document', () => {
  const { notes, remove } = openNotes();

  remove('j', { key: 'k'.repeat(migrationLimits.lateRemovalBytes) });

  expect(notes.pending().map((one) => [one.id, one.read()])).toEqual([['j', undefined]]);
});

it('for lack of room, the oldest notes name only their documents, and then only their collection', () => {
  const { notes, remove } = openNotes();
  const key = 'k'.repeat(45_000);

  for (let index = 0; index < 400; index++) remove(`${index}`, { key });

  const pending = notes.pending();
  const shortened = pending.filter((one) => one.read() === undefined).map(({ id }) => id);
  expect(shortened).toContain('200');
  expect(shortened).toContain(undefined);
  expect(shortened).not.toContain('399');
  expect((pending.length - shortened.length) * key.length).toBeLessThan(migrationLimits.allLateRemovalBytes);
});

it('the oldest vacated field makes room, and no key is stored as text', () => {
  const { notes, stored, reopen } = openNotes();
  const keys = Array.from({ length: migrationLimits.vacatedFields }, (_, index) => `secret ${index}`);
  const operations = [{ collection: 'jobs', id: 'j', operations: [move, ...keys.map(removing)] }];

  notes.apply({ origin: 'a.x', number: 2, context: contextAfter(1), time: 2, operations }, []);

  const reopened = reopen();
  expect(['phone', ...keys].filter((key) => reopened.isVacated('jobs', key))).toEqual(keys);
  expect(reopened.isVacated('tasks', 'secret 0')).toBe(false);
  expect(recordIn(stored.get('vacated'))).not.toContain('secret');
});

it('an arrival is stored once, and is never due', () => {
  const { arrive, reopen } = openNotes();

  for (const number of [1, 2, 1]) arrive('j', { number });

  const reopened = reopen();
  expect(reopened.arrivalsOf({ collection: 'jobs', id: 'j' }).map(({ number }) => number)).toEqual([1, 2]);
  expect(reopened.pending()).toEqual([]);
});

it('X3: no arrival keeps a key of an erased document', () => {
  const { stored, arrive, remove } = openNotes();
  const text = () => [...stored.values()].map(recordIn).join();
  arrive('j', { key: 'secret' });
  expect(text()).toContain('secret');

  remove('j', { isErased: true });
  arrive('j', { key: 'secret', number: 2, isLate: true });

  expect(text()).not.toContain('secret');
});

it('the oldest arrivals make room first, also after a restart', () => {
  const { arrive, remove, reopen } = openNotes();
  const key = 'k'.repeat(45_000);
  const ids = Array.from({ length: 250 }, (_, index) => `${index}`);
  remove('waiting');
  for (const id of ids.slice(0, 150)) arrive(id, { key, number: Number(id) + 1 });
  const reopened = reopen();

  for (const id of ids.slice(150)) arrive(id, { key, number: Number(id) + 1, at: reopened });

  const kept = ids.filter((id) => reopened.arrivalsOf({ collection: 'jobs', id }).length > 0);
  expect(kept).toEqual(ids.slice(-kept.length));
  expect(kept.length * key.length).toBeLessThan(migrationLimits.allLateRemovalBytes);
  expect(reopened.pending().map((one) => one.read()?.id)).toEqual(['waiting']);
});

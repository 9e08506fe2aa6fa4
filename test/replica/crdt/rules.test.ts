/**
 * Combinations of the merge rules: every order of arrival, every pair of types,
 * every way to end.
 */

import { describe, expect, it } from 'vitest';
import { TypeMismatchError } from '../../../common/errors.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { decodeChunk, encodeChunk } from '../../../replica/codec/chunk-codec.ts';
import { decodeDocument, encodeDocument } from '../../../replica/codec/document-codec.ts';
import { countInto } from '../../../replica/crdt/counter.ts';
import { countFor } from '../../../replica/crdt/counting.ts';
import {
  conflictsOf,
  documentExists,
  documentValue,
  listedConflicts,
  updatedAt,
  valueAt,
} from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { compareStamps, makeStamp } from '../../../replica/crdt/stamp.ts';
import { type Json, jsonFromValue, objectFromJson } from '../../../replica/values/json.ts';
import { formatKeypath } from '../../../replica/values/keypath.ts';
import { there } from '../../servers/there.ts';
import { nothing, type Pen, type Sight } from './people.ts';

const car = nothing.by('Ann', 10, (pen) => pen.upsert({ name: 'Beetle', wheels: 4, owner: { name: 'Ann' } }));

/** All orders in which concurrent writes may arrive. */
function orders(sights: readonly Sight[]): readonly Sight[] {
  if (sights.length === 0) return [nothing];
  return sights.flatMap((first) => orders(sights.filter((other) => other !== first)).map((rest) => first.and(rest)));
}

/** The shown value at a path and its siblings, as JSON. */
function variantsAt({ state }: Sight, path: string): readonly Json[] {
  const conflict = (state ? conflictsOf(state) : []).find((one) => formatKeypath(one.path) === path);
  const shown = state && valueAt(state, path.split('.'));
  if (!conflict) return shown === undefined ? [] : [jsonFromValue(shown)];
  return [conflict.shown, ...conflict.retained].map(({ value }) => jsonFromValue(value));
}

describe('default data', () => {
  const isCounter = () => true;
  /** The same field, as default data and as real data of each type. */
  const writes: Readonly<Record<string, (pen: Pen, isDefault: boolean) => void>> = {
    register: (pen, isDefault) => pen.upsert({ x: isDefault ? 'default' : 'real' }, strategyOf(isDefault)),
    map: (pen, isDefault) => pen.upsert({ x: { [isDefault ? 'd' : 'r']: true } }, strategyOf(isDefault)),
    counter: (pen, isDefault) => pen.upsert({ x: isDefault ? 1 : 2 }, strategyOf(isDefault)),
  };
  const strategyOf = (isDefault: boolean) => (isDefault ? 'INSERT_DEFAULT_IF_ABSENT' : 'MERGE');
  const shown: Readonly<Record<string, Json>> = { register: 'real', map: { r: true }, counter: 2 };
  const hidden: Readonly<Record<string, Json>> = { register: 'default', map: { d: true }, counter: 1 };
  const kinds = Object.keys(writes);
  const pairs = kinds.flatMap((real) => kinds.map((other) => [real, other] as const));

  it.each(pairs)('M15: a real %s always wins over a default %s, in either order', (real, other) => {
    const written = nothing.by('Bob', 5, (pen) => there(writes[real], real)(pen, false), isCounter);
    const defaults = nothing.by('Zoe', 99, (pen) => there(writes[other], other)(pen, true), isCounter);
    const expected = real === 'map' && other === 'map' ? { r: true, d: true } : shown[real];
    for (const sight of orders([written, defaults])) {
      expect(sight.json).toEqual({ x: expected });
      expect(updatedAt(there(sight.state, 'document'))).toBe(5);
      expect(listedConflicts(there(sight.state, 'document'))).toEqual([]);
    }
    const after = defaults.by('Bob', 5, (pen) => pen.set('x', 'real'));
    expect(after.json).toEqual({ x: 'real' });
    expect(defaults.and(written).by('Cyd', 1, (pen) => pen.remove('x')).json).toEqual({});
  });

  it.each(kinds)(
    'M15: a default %s is shown alone, and again after the removal of the real value beside it',
    (kind) => {
      const defaults = nothing.by('Zoe', 99, (pen) => writes[kind]?.(pen, true), isCounter);
      expect(defaults.json).toEqual({ x: hidden[kind] });
      const real = nothing.by('Bob', 5, (pen) => pen.upsert({ x: [true] }));
      const removed = real.by('Bob', 6, (pen) => pen.removeAll());
      for (const sight of orders([removed, defaults])) expect(sight.json).toEqual({ x: hidden[kind] });
    },
  );

  it('M15: of a definition fills what the writer of a new document leaves out, and loses to what others write', () => {
    const defaults = objectFromJson({ status: 'default', size: { width: 1, height: 1 } }, 'defaults');
    const create = (fields: Json) => (pen: Pen) =>
      pen.draft.upsert(objectFromJson(fields, 'fields'), 'MERGE', () => false, undefined, defaults);
    const created = nothing.by('Ann', 99, create({ title: 'a', size: { width: 5 } }));
    expect(created.json).toEqual({ title: 'a', status: 'default', size: { width: 5, height: 1 } });
    expect(nothing.by('Ann', 99, create({ status: null, size: 'S' })).json).toEqual({ status: null, size: 'S' });
    const elsewhere = nothing.by('Bob', 5, create({ status: 'real' }));
    for (const sight of orders([created, elsewhere])) expect(sight.json).toMatchObject({ title: 'a', status: 'real' });
    expect(created.by('Ann', 100, create({ title: 'b' })).deeds.at(-1)?.operations).toHaveLength(1);
  });

  it('M15: of two writers conflicts like other data, in the order of their origins', () => {
    const [zoe, yan] = ['Zoe', 'Yan'].map((name) =>
      nothing.by(name, 99, (pen) => pen.upsert({ x: name }, 'INSERT_DEFAULT_IF_ABSENT')),
    );
    if (!zoe || !yan) throw new Error('there are two');
    for (const sight of orders([zoe, yan])) expect(variantsAt(sight, 'x')).toEqual(['Zoe', 'Yan']);
    expect(listedConflicts(there(zoe.and(yan).state, 'document'))).toMatchObject([{ retained: [{ value: 'Yan' }] }]);
  });
});

describe('the latest value', () => {
  it('of a register is shown, however far apart the times are', () => {
    const times = [5, 2 ** 31 + 4, 2 ** 31 * 3 + 1, 2 ** 52];
    const written = times.map((time) => car.by(`At${time}`, time, (pen) => pen.set('name', time)));
    for (const sight of orders(written)) expect(variantsAt(sight, 'name')).toEqual(times.toReversed());
  });

  it('of one origin is the one with the highest number', () => {
    const [first, second] = [1, 2].map((number) => makeStamp(undefined, 0, 'Ann', number, 5, false));
    if (!first || !second) throw new Error('there are two');
    expect([first, second].sort(compareStamps)).toEqual([second, first]);
  });

  it('sets the time of the document only if it is live: a hidden counter does not count', () => {
    const counter = car.by('Bob', 20, (pen) => pen.replaceWithCounter('wheels'));
    expect(counter.state && updatedAt(counter.state)).toBe(20);
    const hidden = counter.by('Cyd', 5, (pen) => pen.set('wheels', 'many'));
    expect(hidden.state && updatedAt(hidden.state)).toBe(10);
  });
});

describe('conflicts', () => {
  const ann = car.by('Ann', 20, (pen) => pen.set('name', 'one'));
  const bob = car.by('Bob', 21, (pen) => pen.set('name', 'two'));
  const cyd = car.by('Cyd', 22, (pen) => pen.set('name', { three: true }));
  const dan = car.by('Dan', 23, (pen) => {
    pen.remove('name');
    pen.increment('name', 4);
  });

  it('are listed in the same order, whatever the order of arrival', () => {
    for (const sight of orders([ann, bob, cyd, dan]))
      expect(variantsAt(sight, 'name')).toEqual([{ three: true }, 4, 'two', 'one']);
  });

  it('are settled by a write only as far as its writer had seen them', () => {
    const seen = ann.and(bob).by('Eve', 1, (pen) => pen.set('name', 'five'));
    expect(variantsAt(seen, 'name')).toEqual(['five']);
    for (const sight of orders([seen, cyd])) expect(variantsAt(sight, 'name')).toEqual([{ three: true }, 'five']);
    const less = ann.by('Eve', 1, (pen) => pen.set('name', 'five'));
    for (const sight of orders([less, bob])) expect(variantsAt(sight, 'name')).toEqual(['two', 'five']);
  });

  it('remain after a write below the shown value, or an increment of it', () => {
    const all = ann.and(bob, cyd, dan);
    const below = all.by('Eve', 1, (pen) => pen.set('name.four', true));
    expect(variantsAt(below, 'name')).toEqual([{ three: true, four: true }, 4, 'two', 'one']);
    const counted = ann.and(dan).by('Eve', 1, (pen) => pen.increment('name', 1));
    expect(variantsAt(counted, 'name')).toEqual([5, 'one']);
  });

  it('are settled for good: dropped siblings do not come back after a removal', () => {
    const settled = ann.and(bob, cyd, dan).by('Eve', 1, (pen) => pen.set('name', 'five'));
    expect(settled.by('Eve', 2, (pen) => pen.remove('name')).json).toEqual({ wheels: 4, owner: { name: 'Ann' } });
  });
});

describe('counters', () => {
  it('a cell takes the maximum of all totals, in any order, and even if they arrive twice', () => {
    const zero = { up: 0, down: 0 };
    const once = countInto([], 'Ann', 1, zero, { up: 5, down: 2 });
    const cell = { origin: 'Ann', birth: 1, up: 5, down: 2, upFloor: 0, downFloor: 0 };
    expect(once).toEqual([cell]);
    expect(countInto(once, 'Ann', 1, zero, { up: 5, down: 2 })).toEqual([cell]);
    expect(countInto(once, 'Ann', 1, zero, { up: 3, down: 1 })).toEqual([cell]);
    expect(countInto(once, 'Ann', 1, zero, { up: 3, down: 4 })).toEqual([{ ...cell, down: 4 }]);
  });

  it('a cell that comes back can be incremented, and what was reset in it stays reset', () => {
    const counted = car.by('Ann', 20, (pen) => pen.increment('km', 5));
    const removed = counted.by('Bob', 30, (pen) => pen.remove('km'));
    const more = counted.by('Ann', 25, (pen) => pen.increment('km', 2));
    for (const sight of orders([removed, more])) {
      const again = sight
        .by('Ann', 40, (pen) => pen.increment('km', 1))
        .by('Ann', 41, (pen) => pen.increment('km', -4));
      expect(again.json).toMatchObject({ km: -1 });
    }
  });

  it('an increment keeps the presence that it had not seen, so the counter remains in the conflict', () => {
    const counted = car.by('Ann', 20, (pen) => pen.increment('km', 5));
    const bob = counted.by('Bob', 30, (pen) => {
      pen.set('km', 9);
      pen.replaceWithCounter('km');
    });
    const hidden = counted.by('Ann', 25, (pen) => pen.increment('km', 1)).by('Cyd', 40, (pen) => pen.set('km', 'text'));
    for (const sight of orders([bob, hidden])) expect(variantsAt(sight, 'km')).toEqual([6, 'text']);
  });

  it('a number that two concurrent writers turn into a counter and increment is counted once', () => {
    const [bob, cyd] = ['Bob', 'Cyd'].map((name, index) =>
      car.by(name, 20 + index, (pen) => {
        pen.replaceWithCounter('wheels');
        pen.increment('wheels', 10 ** index);
      }),
    );
    if (!bob || !cyd) throw new Error('there are two');
    for (const sight of orders([bob, cyd])) {
      expect(sight.json).toMatchObject({ wheels: 15 });
      expect(conflictsOf(sight.state ?? car.state ?? fail())).toEqual([]);
    }
  });

  it('a counter that was replaced by a number gets its whole count back from replaceWithCounter', () => {
    const counted = car.by('Bob', 20, (pen) => {
      pen.replaceWithCounter('wheels');
      pen.increment('wheels', 2);
    });
    const set = counted.by('Bob', 30, (pen) => pen.set('wheels', 100));
    const unseen = counted.by('Cyd', 25, (pen) => pen.increment('wheels', -5));
    expect(set.by('Bob', 40, (pen) => pen.replaceWithCounter('wheels')).json).toMatchObject({ wheels: 6 });
    const back = set.by('Bob', 40, (pen) => pen.replaceWithCounter('wheels'));
    for (const sight of orders([back, unseen])) expect(sight.json).toMatchObject({ wheels: 1 });
  });

  it('M8: an increment that is concurrent with a removal survives, without the base', () => {
    const counter = car.by('Bob', 20, (pen) => {
      pen.replaceWithCounter('wheels');
      pen.increment('wheels', 3);
    });
    const more = counter.by('Bob', 21, (pen) => pen.increment('wheels', -0.5));
    const removed = counter.by('Cyd', 30, (pen) => pen.remove('wheels'));
    for (const sight of orders([removed, more])) expect(sight.json).toMatchObject({ wheels: -0.5 });
    const gone = orders([removed, more]).map((sight) => sight.by('Dan', 40, (pen) => pen.remove('wheels')));
    for (const sight of gone) expect(sight.json).toEqual({ name: 'Beetle', owner: { name: 'Ann' } });
  });

  it('M8: a removed counter begins at 0 again, even for an origin that continues its old cell', () => {
    const counted = car.by('Bob', 20, (pen) => pen.increment('km', 7));
    const again = counted
      .by('Bob', 21, (pen) => pen.remove('km'))
      .by('Bob', 22, (pen) => pen.increment('km', 2))
      .by('Bob', 23, (pen) => pen.increment('km', 1));
    expect(again.json).toMatchObject({ km: 3 });
    expect(again.and(counted.by('Cyd', 20, (pen) => pen.increment('km', 10))).json).toMatchObject({ km: 13 });
  });

  it('M8: the removal of a whole document resets its counters at any depth', () => {
    const counted = nothing.by('Ann', 1, (pen) => pen.increment('a.b.c', 5));
    const removed = counted.by('Bob', 2, (pen) => pen.removeAll());
    const more = counted.by('Ann', 3, (pen) => pen.increment('a.b.c', 1));
    for (const sight of orders([removed, more])) expect(sight.json).toEqual({ a: { b: { c: 1 } } });
  });

  it('sums of fractions and of negative steps agree to the last bit in every order', () => {
    const steps = [0.1, -0.7, 9e13, 0.3];
    const writers = steps.map((by, index) => car.by(`P${index}`, 20 + index, (pen) => pen.increment('km', by)));
    const values = orders(writers).map(({ state }) => state && valueAt(state, ['km']));
    expect(values).toHaveLength(24);
    expect(new Set(values)).toEqual(new Set([89_999_999_999_999.7]));
  });

  it('the cells of one origin are summed in the numerical order of their births, and the newest is incremented', () => {
    const birthsOf = [2, 10].map((birth) => ({ birth, by: birth === 2 ? 1e16 : 1 }));
    let cells = countInto([], 'Ann', 100, { up: 0, down: 0 }, { up: 0, down: 1e16 });
    for (const { birth, by } of birthsOf.toReversed())
      cells = countInto(cells, 'Ann', birth, { up: 0, down: 0 }, { up: by, down: 0 });
    expect(cells.map(({ birth }) => birth)).toEqual([2, 10, 100]);
    // If there were several cells, an increment would go into the newest.
    expect(countFor(cells.slice(1), 200, 1)?.birth).toBe(100);
  });

  it('survive if a client reads a document, edits it and writes it back', () => {
    const counted = car.by('Bob', 20, (pen) => pen.increment('km', 7));
    const edited = counted.by('Bob', 30, (pen) =>
      pen.upsert({ name: 'Käfer', wheels: 4, km: 7, owner: { name: 'Bob' } }),
    );
    const more = counted.by('Cyd', 25, (pen) => pen.increment('km', 1));
    for (const sight of orders([edited, more])) expect(sight.json).toMatchObject({ name: 'Käfer', km: 8 });
    expect(() => counted.by('Bob', 30, (pen) => pen.upsert({ km: 9 }))).toThrow(TypeMismatchError);
  });
});

describe('removed documents', () => {
  const removed = car.by('Bob', 20, (pen) => pen.removeAll());

  it.each(['MERGE', 'INSERT_IF_ABSENT', 'INSERT_DEFAULT_IF_ABSENT', 'UPDATE_DIFFERENT'] as const)(
    'are created again by an upsert (%s), without their former content',
    (strategy) => {
      const again = removed.by('Cyd', 5, (pen) => pen.upsert({ name: 'Golf' }, strategy));
      expect(again.json).toEqual({ name: 'Golf' });
    },
  );

  it('M13: come back with exactly what concurrent writers wrote', () => {
    const inserted = car.by('Cyd', 15, (pen) => pen.upsert({ name: 'Golf' }, 'INSERT_IF_ABSENT'));
    expect(removed.and(inserted).state).toBeUndefined();
    const different = car.by('Cyd', 15, (pen) => pen.upsert({ name: 'Golf', wheels: 4 }, 'UPDATE_DIFFERENT'));
    for (const sight of orders([removed, different])) expect(sight.json).toEqual({ name: 'Golf' });
    const upserted = car.by('Cyd', 15, (pen) => pen.upsert({ name: 'Golf', wheels: 4 }));
    for (const sight of orders([removed, upserted])) expect(sight.json).toEqual({ name: 'Golf', wheels: 4 });
  });

  it('M13: stay removed if two concurrent writers remove them', () => {
    const both = orders([removed, car.by('Cyd', 30, (pen) => pen.removeAll())]);
    for (const { state } of both) expect(state).toBeUndefined();
  });
});

describe('empty values', () => {
  it('M13: an empty document exists', () => {
    const empty = nothing.by('Ann', 1, (pen) => pen.upsert({}));
    expect(documentExists(empty.state)).toBe(true);
    expect(empty.json).toEqual({});
    expect(travelled(empty.state)).toEqual({});
    const emptied = car.by('Bob', 2, (pen) => {
      for (const key of ['name', 'wheels', 'owner']) pen.remove(key);
    });
    expect(emptied.json).toEqual({});
    expect(documentExists(emptied.state)).toBe(true);
  });

  it('an empty map is shown, and a map that was emptied stays a map', () => {
    const empty = nothing.by('Ann', 1, (pen) => pen.upsert({ x: {} }));
    expect(empty.json).toEqual({ x: {} });
    expect(travelled(empty.state)).toEqual({ x: {} });
    expect(car.by('Bob', 2, (pen) => pen.remove('owner.name')).json).toMatchObject({ owner: {} });
  });
});

describe('the content of documents', () => {
  const deep = (levels: number): Json => (levels === 0 ? 'here' : { a: deep(levels - 1) });

  it('may have maps down to the maximum depth, and no deeper', () => {
    const deepest = nothing.by('Ann', 1, (pen) => pen.upsert({ a: deep(documentLimits.documentDepth - 1) }));
    expect(travelled(deepest.state)).toEqual(deep(documentLimits.documentDepth));
    const path = Array.from({ length: documentLimits.documentDepth }, () => 'a').join('.');
    expect(deepest.by('Bob', 2, (pen) => pen.increment(`${path.slice(2)}.b`, 1)).state).toBeDefined();
    expect(() => deepest.by('Bob', 2, (pen) => pen.set(path, { a: 1 }))).toThrow(/levels/);
    expect(() => nothing.by('Ann', 1, (pen) => pen.upsert({ a: deep(documentLimits.documentDepth) }))).toThrow(
      /levels/,
    );
  });

  it.each<[string, Json]>([
    ['the least int64', { $int64: '-9223372036854775808' }],
    ['the greatest int64', { $int64: '9223372036854775807' }],
    ['the greatest uint64', { $uint64: '18446744073709551615' }],
    ['the first integers that a float lacks', [{ $int64: '9007199254740992' }, { $int64: '-9007199254740992' }]],
    ['the last integers that a float has', [9_007_199_254_740_991, -9_007_199_254_740_991]],
    ['the smallest and the largest float', [5e-324, -1.7976931348623157e308]],
    ['text of every length of UTF-8', 'a\u0000é€😀\ufeff'],
    ['an object stored whole, in an array', [{ b: { c: [{}] } }, [], null, false]],
    ['a large array', Array.from({ length: 100_000 }, (_, index) => index - 50_000)],
    ['a long text', 'x'.repeat(1_000_000)],
  ])('is the same after encoding and decoding: %s', (_, json) => {
    const written = nothing.by('Ann', 1, (pen) => pen.set('x', json, 'REGISTER'));
    expect(travelled(written.state)).toEqual({ x: json });
  });

  it('keeps -0 after encoding and decoding', () => {
    const { state } = nothing.by('Ann', 1, (pen) => pen.draft.upsert({ x: -0 }, 'MERGE', () => false));
    const again = state && decodeDocument(encodeDocument(state));
    expect(again && valueAt(again, ['x'])).toBe(-0);
  });

  it.each(['a.b', 'a"b', '["a"]', '', '\\', ' ', 'constructor', 'toString', 'ключ', '😀', '1', '01'])(
    'may have the key %j, with siblings and children',
    (key) => {
      const path = formatKeypath(['m', key, key]);
      const written = nothing.by('Ann', 1, (pen) => pen.set(path, 1)).by('Bob', 2, (pen) => pen.set('m.other', 2));
      expect(travelled(written.state)).toEqual({ m: { [key]: { [key]: 1 }, other: 2 } });
      expect(written.by('Bob', 3, (pen) => pen.remove(path)).json).toEqual({ m: { [key]: {}, other: 2 } });
    },
  );

  it('keeps the order of keys in a map, even of keys that look like numbers', () => {
    const { state } = nothing.by('Ann', 1, (pen) => {
      for (const key of ['b', '2', 'a', '1']) pen.set(`m["${key}"]`, 1);
    });
    const [record] = state ? decodeChunk(encodeChunk([{ collection: 'c', id: 'd', state }])) : [];
    expect([...(record?.state.root.map?.get('m')?.map?.keys() ?? [])]).toEqual(['b', '2', 'a', '1']);
  });
});

/** The document as a replica shows it that loaded it from a snapshot. */
function travelled(state: DocumentState | undefined): Json {
  const [record] = decodeChunk(encodeChunk([{ collection: 'c', id: 'd', state: state ?? fail() }]));
  return jsonFromValue(documentValue(record?.state ?? fail()));
}

function fail(): never {
  throw new Error('there is a document');
}

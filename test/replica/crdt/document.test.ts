/**
 * The result of concurrent writes, by the merge rules. `and` merges writes that had not
 * seen each other.
 */

import { describe, expect, it, vi } from 'vitest';
import { emptyCounter, floatValue } from '../../../replica/crdt/counter.ts';
import type { Floor, WireOperation } from '../../../replica/crdt/delta.ts';
import {
  applyOperations,
  conflictsOf,
  documentExists,
  documentValue,
  type FieldVariant,
  showsSame,
  updatedAt,
  valueAt,
} from '../../../replica/crdt/document.ts';
import { MapNode } from '../../../replica/crdt/map-node.ts';
import { shownType } from '../../../replica/crdt/node.ts';
import type { Dot, Writer } from '../../../replica/crdt/version.ts';
import { type Json, jsonFromValue } from '../../../replica/values/json.ts';
import { nothing, type Pen, type Sight } from './people.ts';

const car = nothing.by('Ann', 10, (pen) => pen.upsert({ name: 'Beetle', wheels: 4, owner: { name: 'Ann' } }));

/** The conflicts of a document. Each value has type, JSON and writer; the shown one comes first. */
const conflicts = ({ state }: Sight): Json =>
  (state ? conflictsOf(state) : []).map(({ path, shown, retained }) => ({
    path: path.join('.'),
    shown: variant(shown),
    retained: retained.map(variant),
  }));

const variant = ({ type, value, origin }: FieldVariant): Json => [type, JSON.stringify(jsonFromValue(value)), origin];

describe('entries', () => {
  it('M2: live until a writer that has seen them overwrites them', () => {
    const seen = car.by('Bob', 5, (pen) => pen.set('name', 'Käfer'));
    expect(seen.json).toMatchObject({ name: 'Käfer' }); // an earlier clock, a later write
    const unseen = nothing.by('Bob', 5, (pen) => pen.upsert({ name: 'Käfer' }));
    expect(car.and(unseen).json).toMatchObject({ name: 'Beetle' });
    expect(conflicts(car.and(unseen))).toEqual([
      { path: 'name', shown: ['REGISTER', '"Beetle"', 'Ann'], retained: [['REGISTER', '"Käfer"', 'Bob']] },
    ]);
  });

  it('leave nothing in the document once they are removed', () => {
    expect(car.by('Bob', 20, (pen) => pen.removeAll()).state).toBeUndefined();
    const counted = car.by('Bob', 20, (pen) => pen.increment('km', 7)).by('Ann', 30, (pen) => pen.remove('km'));
    expect([...(counted.state?.root.map?.keys() ?? [])]).toEqual(['name', 'wheels', 'owner']);
    const gone = car.by('Bob', 20, (pen) => pen.remove('owner'));
    expect(gone.and(car.by('Cyd', 20, (pen) => pen.remove('owner'))).json).toEqual({ name: 'Beetle', wheels: 4 });
  });

  it('leave nothing in the document if two concurrent writers remove them', () => {
    const bob = car.by('Bob', 20, (pen) => pen.remove('name'));
    const both = bob.and(car.by('Cyd', 20, (pen) => pen.remove('name')));
    expect([...(both.state?.root.map?.keys() ?? [])]).toEqual(['wheels', 'owner']);
  });
});

describe('wire operations', () => {
  it('`assign` replaces what its writer had seen at and below the node, and keeps the rest', () => {
    const bob = car.by('Bob', 20, (pen) => pen.set('owner', 'Bob'));
    expect(bob.json).toMatchObject({ owner: 'Bob' });
    const cyd = car.by('Cyd', 15, (pen) => pen.set('owner.since', 1999));
    expect(bob.and(cyd).json).toMatchObject({ owner: { since: 1999 } });
    expect(conflicts(bob.and(cyd))).toMatchObject([{ path: 'owner', retained: [['REGISTER', '"Bob"', 'Bob']] }]);
  });

  it('`assign` over a counter hides it, and a concurrent increment shows it again with its whole count', () => {
    const counted = car.by('Ann', 20, (pen) => pen.increment('km', 5));
    const hidden = counted.by('Bob', 30, (pen) => pen.set('km', 'many'));
    expect(hidden.json).toMatchObject({ km: 'many' });
    expect(conflicts(hidden)).toEqual([]);
    const cyd = counted.by('Cyd', 25, (pen) => pen.increment('km', 2));
    expect(hidden.and(cyd).json).toMatchObject({ km: 7 });
  });

  it('`makeMap` replaces a register that its writer had seen, and merges with concurrent maps', () => {
    const bob = nothing.by('Bob', 10, (pen) => pen.upsert({ owner: { name: 'Bob' } }));
    expect(car.and(bob).json).toMatchObject({ owner: { name: 'Bob' } });
    const map = car.by('Bob', 20, (pen) => pen.upsert({ name: { short: 'B' } }));
    expect(map.json).toMatchObject({ name: { short: 'B' } });
    expect(conflicts(map)).toEqual([]);
  });

  it('a counter that concurrent writers make of one number begins with that number once', () => {
    const bob = car.by('Bob', 20, (pen) => pen.replaceWithCounter('wheels'));
    const cyd = car.by('Cyd', 30, (pen) => {
      pen.replaceWithCounter('wheels');
      pen.increment('wheels', 1);
    });
    expect(bob.and(cyd).json).toMatchObject({ wheels: 5 });
  });

  it('increments of one writer and of concurrent writers add up', () => {
    const ann = car.by('Ann', 20, (pen) => pen.increment('km', 5)).by('Ann', 21, (pen) => pen.increment('km', -2));
    const bob = car.by('Bob', 20, (pen) => pen.increment('km', 10));
    expect(ann.and(bob).json).toMatchObject({ km: 13 });
    expect(bob.and(ann).json).toMatchObject({ km: 13 });
  });

  it('an increment that a removal had not seen survives it, without the earlier count', () => {
    const counted = car.by('Ann', 20, (pen) => pen.increment('km', 5));
    const ann = counted.by('Ann', 30, (pen) => pen.increment('km', 2));
    const removed = counted.by('Bob', 40, (pen) => pen.remove('km'));
    expect(removed.and(ann).json).toMatchObject({ km: 2 });
    expect(ann.and(removed).json).toMatchObject({ km: 2 });
  });

  it('`remove` removes what its writer had seen, including bases and counts', () => {
    const counter = car.by('Ann', 20, (pen) => {
      pen.replaceWithCounter('wheels');
      pen.increment('wheels', 3);
    });
    const bob = counter.by('Bob', 30, (pen) => pen.remove('wheels'));
    expect(bob.by('Bob', 40, (pen) => pen.increment('wheels', 1)).json).toMatchObject({ wheels: 1 });
    const cyd = counter.by('Cyd', 25, (pen) => pen.set('owner.name', 'Cyd'));
    expect(counter.by('Bob', 30, (pen) => pen.removeAll()).and(cyd).json).toEqual({ owner: { name: 'Cyd' } });
  });

  it('M8: two concurrent resets have the effect of the one that had seen more', () => {
    const one = car.by('Ann', 20, (pen) => pen.increment('km', 1));
    const two = one.by('Ann', 21, (pen) => pen.increment('km', 10));
    const three = two.by('Ann', 22, (pen) => pen.increment('km', 100));
    const bob = one.by('Bob', 30, (pen) => pen.remove('km'));
    const cyd = two.by('Cyd', 30, (pen) => pen.remove('km'));
    expect(three.and(bob, cyd).json).toMatchObject({ km: 100 });
    expect(three.and(cyd, bob).json).toMatchObject({ km: 100 });
  });

  it('M8: a floor resets no more than was counted, and does nothing if there is no counter', () => {
    const floor: Floor = { path: ['km'], origin: 'Ann', birth: 1, up: 9, down: 0 };
    const writer: Writer = { origin: 'Bob', number: 1, time: 5, log: 'log', position: 2, covers: () => false };
    const counted = nothing.by('Ann', 1, (pen) => pen.increment('km', 5)).state;
    const remove: WireOperation = { kind: 'remove', path: ['km'], floors: [floor] };
    const reset = applyOperations(counted, [remove], writer);
    expect(reset && documentValue(reset)).toEqual({ km: 0 });
    expect(applyOperations(undefined, [remove], writer)).toBeUndefined();
  });
});

describe('the shown value', () => {
  const map = car.by('Map', 11, (pen) => pen.set('x', { a: 1 }));
  const counter = car.by('Counter', 12, (pen) => pen.increment('x', 3));
  const register = car.by('Register', 13, (pen) => pen.set('x', 'text'));

  it('is the map, else the counter, else the register, whatever their times', () => {
    expect(register.and(counter, map).json).toMatchObject({ x: { a: 1 } });
    expect(register.and(counter).json).toMatchObject({ x: 3 });
    const { state } = map.and(register, counter);
    const x = state?.root.map?.get('x');
    expect(x && [shownType(x), shownType(x.map?.get('a') ?? x)]).toEqual(['MAP', 'REGISTER']);
  });

  it('is listed as a conflict with its siblings', () => {
    expect(conflicts(map.and(register, counter))).toEqual([
      {
        path: 'x',
        shown: ['MAP', '{"a":1}', 'Map'],
        retained: [
          ['COUNTER', '3', 'Counter'],
          ['REGISTER', '"text"', 'Register'],
        ],
      },
    ]);
  });

  it('has no siblings after a set, a removal or a change of type that had seen them', () => {
    const all = map.and(register, counter);
    expect(conflicts(all.by('Ann', 1, (pen) => pen.set('x', 5)))).toEqual([]);
    expect(conflicts(all.by('Ann', 1, (pen) => pen.remove('x')))).toEqual([]);
    expect(conflicts(all.by('Ann', 1, (pen) => pen.upsert({ x: { b: 2 } })))).toHaveLength(1);
    expect(conflicts(all.by('Ann', 1, (pen) => pen.set('x', { b: 2 })))).toEqual([]);
  });

  it('does not conflict with equal values', () => {
    const ann = car.by('Ann', 20, (pen) => pen.set('wheels', 3));
    const bob = car.by('Bob', 21, (pen) => pen.set('wheels', 3));
    const cyd = car.by('Cyd', 22, (pen) => pen.set('wheels', 6));
    expect(conflicts(ann.and(bob))).toEqual([]);
    expect(conflicts(ann.and(bob, cyd))).toEqual([
      { path: 'wheels', shown: ['REGISTER', '6', 'Cyd'], retained: [['REGISTER', '3', 'Bob']] },
    ]);
  });

  it('of a register is its latest sibling, by time, then origin, then number', () => {
    const at = (name: string, time: number, wheels: number) => car.by(name, time, (pen) => pen.set('wheels', wheels));
    expect(at('Bob', 20, 3).and(at('Cyd', 19, 6)).json).toMatchObject({ wheels: 3 });
    expect(at('Bob', 20, 3).and(at('Cyd', 20, 6)).json).toMatchObject({ wheels: 6 });
  });

  it('of a register survives a removal that had seen only an earlier sibling', () => {
    const bob = car.by('Bob', 20, (pen) => pen.set('wheels', 3));
    const cyd = car.by('Cyd', 19, (pen) => pen.set('wheels', 6));
    const dan = bob.by('Dan', 30, (pen) => pen.remove('wheels'));
    expect(bob.and(cyd, dan).json).toMatchObject({ wheels: 6 });
    expect(bob.and(dan, cyd).json).toMatchObject({ wheels: 6 });
  });

  it('of a counter is the latest base plus all cells, and the log sums their floats in a fixed order', () => {
    const amounts = [0.1, 0.2, 0.3];
    const people = amounts.map((by, index) => car.by(`P${index}`, 20, (pen) => pen.increment('km', by)));
    const [first, second, third] = people;
    if (!first || !second || !third) throw new Error('three people count');
    for (const { json, state } of [first.and(second, third), third.and(second, first)]) {
      expect(json).toMatchObject({ km: 0.6 });
      expect(floatValue(state?.root.map?.get('km')?.counter ?? emptyCounter)).toBe(0.1 + 0.2 + 0.3);
    }
    expect(0.3 + 0.2 + 0.1).not.toBe(0.1 + 0.2 + 0.3);
  });

  it('of a counter stays finite', () => {
    const increment = { kind: 'increment', path: ['km'], by: Number.MAX_VALUE } as const;
    const ann = car.by('Ann', 20, (pen) => pen.draft.redo(increment));
    const bob = car.by('Bob', 20, (pen) => pen.draft.redo(increment));
    expect(ann.and(bob).json).toMatchObject({ km: Number.MAX_VALUE });
  });

  it('M13: is a document while its root or anything below it is live', () => {
    const removed = car.by('Bob', 20, (pen) => pen.removeAll());
    expect(documentExists(removed.state)).toBe(false);
    const updated = car.by('Cyd', 15, (pen) => pen.set('owner.name', 'Cyd'));
    expect(removed.and(updated).json).toEqual({ owner: { name: 'Cyd' } });
    const touched = car.by('Cyd', 15, (pen) => pen.upsert({}));
    expect(removed.and(touched).json).toEqual({});
  });

  it('M13: is no document if only a hidden counter is left', () => {
    const counted = nothing.by('Ann', 1, (pen) => pen.increment('km', 5)).state;
    const writer: Writer = { origin: 'Bob', number: 1, time: 5, log: 'log', position: 2, covers: () => true };
    const state = applyOperations(counted, [{ kind: 'remove', path: [], floors: [] }], writer);
    expect(state).toBeDefined();
    expect(documentExists(state)).toBe(false);
    expect(showsSame(state, undefined)).toBe(true);
    const written = applyOperations(
      state,
      [{ kind: 'assign', path: ['a'], value: 1, floors: [], isDefault: false }],
      writer,
    );
    expect(documentExists(written)).toBe(true);
    expect(documentExists(applyOperations(written, [{ kind: 'remove', path: ['a'], floors: [] }], writer))).toBe(false);
  });

  it('has the time of its newest live entry, which a removal does not raise', () => {
    const { state } = car.by('Bob', 20, (pen) => pen.set('wheels', 3)).by('Bob', 30, (pen) => pen.remove('owner'));
    expect(state && updatedAt(state)).toBe(20);
    const less = car.by('Bob', 20, (pen) => pen.set('wheels', 3)).by('Bob', 30, (pen) => pen.remove('wheels')).state;
    expect(less && updatedAt(less)).toBe(10);
  });
});

describe('default data', () => {
  const defaults = nothing.by('Zoe', 99, (pen) =>
    pen.upsert({ name: 'unnamed', wheels: 0 }, 'INSERT_DEFAULT_IF_ABSENT'),
  );

  it('M15: has the time 0', () => {
    expect(defaults.json).toEqual({ name: 'unnamed', wheels: 0 });
    expect(defaults.state && updatedAt(defaults.state)).toBe(0);
  });

  it('M15: loses to every real write, whether or not its writer had seen it', () => {
    const expected = { name: 'Beetle', wheels: 4, owner: { name: 'Ann' } };
    expect(defaults.and(car).json).toEqual(expected);
    expect(car.and(defaults).json).toEqual(expected);
  });

  it('M15: loses to real values of any type, even of types that otherwise come later', () => {
    const map = nothing.by('Zoe', 99, (pen) => pen.upsert({ name: { first: '?' } }, 'INSERT_DEFAULT_IF_ABSENT'));
    expect(map.json).toEqual({ name: { first: '?' } });
    expect(map.and(car).json).toMatchObject({ name: 'Beetle' });
    const counter = nothing.by(
      'Zoe',
      99,
      (pen) => pen.upsert({ wheels: 1 }, 'INSERT_DEFAULT_IF_ABSENT'),
      () => true,
    );
    expect(counter.and(car).json).toMatchObject({ wheels: 4 });
    const real = map.by('Bob', 3, (pen) => pen.set('name.first', 'B'));
    expect(real.and(car).json).toMatchObject({ name: { first: 'B' } });
  });

  it('M15: counts as real once there is a real value below it', () => {
    const zoe = nothing.by('Zoe', 99, (pen) => {
      pen.upsert({ name: { first: { short: '?' } } }, 'INSERT_DEFAULT_IF_ABSENT');
      pen.set('name.first.long', 'Zoe');
    });
    expect(zoe.and(car).json).toMatchObject({ name: { first: { short: '?', long: 'Zoe' } } });
    const less = zoe.by('Zoe', 100, (pen) => pen.remove('name.first.long'));
    expect(less.and(car).json).toMatchObject({ name: 'Beetle' });
  });

  it('M15: brings a removed document back if it is written after the removal or concurrently', () => {
    const removed = car.by('Bob', 50, (pen) => pen.removeAll());
    expect(removed.and(defaults).json).toEqual({ name: 'unnamed', wheels: 0 });
    expect(defaults.by('Bob', 50, (pen) => pen.removeAll()).state).toBeUndefined();
  });
});

describe('states', () => {
  it('never change once they were read', () => {
    const { state } = car;
    const before = state && documentValue(state);
    car.by('Bob', 20, (pen) => {
      pen.set('owner.name', 'Bob');
      pen.remove('wheels');
      pen.increment('owner.km', 3);
    });
    expect(state && documentValue(state)).toEqual(before);
  });

  it.each<[string, (pen: Pen) => void]>([
    ['nothing', (pen) => pen.upsert({})],
    ['a field', (pen) => pen.set('wheels', 3)],
    ['a field below', (pen) => pen.set('owner.name', 'Bob')],
    ['a field below another', (pen) => [pen.set('wheels', 3), pen.set('owner.name', 'Bob')]],
    ['a removal', (pen) => pen.remove('wheels')],
    ['a removal of what was just written', (pen) => [pen.set('seats', 3), pen.remove('seats')]],
    ['a counter', (pen) => pen.increment('km', 3)],
    ['a counter that stays where a field went', (pen) => [pen.increment('km', 3), pen.remove('wheels')]],
    ['all of it anew', (pen) => [pen.set('seats', 3), pen.removeAll(), pen.upsert({ wheels: 3 })]],
    ['default data', (pen) => [pen.removeAll(), pen.upsert({ wheels: 3 }, 'INSERT_DEFAULT_IF_ABSENT')]],
  ])('name their last writer, if that was by %s', (_, write) => {
    const { state } = car.by('Bob', 20, (pen) => void write(pen)).by('Ann', 30, (pen) => void write(pen));
    expect(state?.lastWriter).toEqual({ origin: 'Ann', number: 2 });
  });

  it('are read by keypath, even into objects that are stored whole', () => {
    const { state } = car.by('Bob', 20, (pen) => pen.set('paint', { code: { ral: 3020 } }, 'REGISTER'));
    if (!state) throw new Error('there is a car');
    expect(valueAt(state, ['owner', 'name'])).toBe('Ann');
    expect(valueAt(state, ['paint', 'code', 'ral'])).toBe(3020);
    expect(valueAt(state, ['paint', 'code', 'toString'])).toBeUndefined();
    expect(valueAt(state, ['name', 'length'])).toBeUndefined();
    expect(valueAt(state, ['paint', 'colour'])).toBeUndefined();
  });

  it('show the same, whatever their position in a log', () => {
    const operations: readonly WireOperation[] = [
      { kind: 'makeMap', path: [], isDefault: false },
      { kind: 'assign', path: ['a'], value: 1, floors: [], isDefault: false },
    ];
    const writer = { origin: 'Ann', number: 1, time: 5, covers: (_: Dot) => false };
    const pending = applyOperations(undefined, operations, { ...writer, log: undefined, position: 0 });
    const applied = applyOperations(undefined, operations, { ...writer, log: 'log', position: 7 });
    const later = applyOperations(undefined, operations, { ...writer, time: 6, log: 'log', position: 7 });
    expect(showsSame(pending, applied)).toBe(true);
    expect(showsSame(pending, later)).toBe(false);
    expect(showsSame(pending, undefined)).toBe(false);
  });
});

it('are not copied for each key that a transaction writes into one map', () => {
  using copy = vi.spyOn(MapNode.prototype, 'copy');
  const friends = nothing.by('Ann', 1, (pen) => pen.set('friends.first', 0));
  function copiesFor(keys: number): number {
    copy.mockClear();
    const { state } = friends.by('Ann', 2, (pen) => {
      for (let index = 1; index <= keys; index++) pen.set(`friends.f${index}`, index);
    });
    expect(state && valueAt(state, ['friends', `f${keys}`])).toBe(keys);
    return copy.mock.calls.length;
  }

  const forFew = copiesFor(10);

  expect(forFew).toBeGreaterThan(0);
  expect(copiesFor(1_000)).toBe(forFew);
});

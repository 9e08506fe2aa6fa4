/** Transactions that do not count: void ones, and those that the log went on without (M26, M28). */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { documentLimits } from '../../../common/limits/documents.ts';
import { decodeDocument, encodeDocument } from '../../../replica/codec/document-codec.ts';
import { conflictsOf, documentValue, updatedAt } from '../../../replica/crdt/document.ts';
import { scaled } from '../../seed.ts';
import { there } from '../../servers/there.ts';
import { nothing, type Sight } from './people.ts';
import { World, type Write } from './sites.ts';
import { settle } from './steps.ts';

const counted = nothing.by('Ann', 1, (pen) => pen.increment('likes', 10));

describe('a void transaction', () => {
  it('M26: is not counted by the increments that follow it', () => {
    const both = counted
      .by('Ann', 2, (pen) => pen.increment('likes', 5))
      .by('Ann', 3, (pen) => pen.increment('likes', 3));
    expect(both.json).toEqual({ likes: 18 });
    expect(both.voiding('Ann', 2).json).toEqual({ likes: 13 });
    const more = both.by('Ann', 4, (pen) => pen.increment('likes', -4));
    expect([more.voiding('Ann', 2).json, more.voiding('Ann', 3).json]).toEqual([{ likes: 9 }, { likes: 11 }]);
  });

  it('M26: that began a counter does not affect the increments that follow it', () => {
    const two = nothing
      .by('Ann', 1, (pen) => pen.increment('likes', 5))
      .by('Ann', 2, (pen) => pen.increment('likes', 3));
    expect(two.voiding('Ann', 1).json).toEqual({ likes: 3 });
  });

  it('M26: does not affect resets, whatever part of the counter their writers had seen', () => {
    const two = counted.by('Ann', 2, (pen) => pen.increment('likes', 5));
    const three = two.by('Ann', 3, (pen) => pen.increment('likes', 3));
    const resets: readonly (readonly [Sight, number | undefined])[] = [
      [counted, 3],
      [two, 3],
      [three, undefined],
    ];
    for (const [seen, left] of resets) {
      const reset = seen.by('Bob', 9, (pen) => pen.remove('likes'));
      for (const sight of [three.and(reset), reset.and(three)])
        expect(sight.voiding('Ann', 2).json).toEqual(left === undefined ? {} : { likes: left });
    }
  });

  it('M26: that reset a counter leaves it as it was, until a writer who had seen that reset resets it, too', () => {
    const reset = counted.by('Bob', 2, (pen) => pen.remove('likes'));
    expect(reset.voiding('Bob', 1).json).toEqual({ likes: 10 });
    const twice = reset.by('Bob', 3, (pen) => pen.removeAll());
    const again = twice.by('Bob', 4, (pen) => pen.increment('likes', 1));
    expect(again.voiding('Bob', 1).json).toEqual({ likes: 1 });
  });

  it('M26: changes no values, conflicts or times', () => {
    const car = counted.by('Ann', 2, (pen) => pen.upsert({ name: 'Beetle', owner: { name: 'Ann' } }));
    const written = car.by('Bob', 50, (pen) => {
      pen.set('name', 'Golf');
      pen.remove('owner');
      pen.increment('likes', 1);
    });
    const sight = written.voiding('Bob', 1);
    const [before, after] = [there(car.state, 'a car'), there(sight.state, 'a car')];
    expect([sight.json, conflictsOf(after), updatedAt(after), after.lastWriter]).toEqual([
      car.json,
      [],
      updatedAt(before),
      before.lastWriter,
    ]);
    expect(nothing.by('Ann', 1, (pen) => pen.upsert({ name: 'Beetle' })).voiding('Ann', 1).state).toBeUndefined();
  });

  it('M26: is remembered in its cell up to a limit; older ones are merged, and still do not count', () => {
    let sight = counted;
    const steps = 3 * documentLimits.voidsInCell;
    for (let step = 0; step < steps; step++) sight = sight.by('Ann', 2 + step, (pen) => pen.increment('likes', 1));
    for (let number = 2; number <= steps; number += 2) sight = sight.voiding('Ann', number);
    expect(sight.json).toEqual({ likes: 10 + steps / 2 });
    const cells = there(sight.state?.root.map?.get('likes')?.counter?.cells, 'cells');
    expect(cells[0]?.voided?.up).toHaveLength(documentLimits.voidsInCell);
    expect(encodeDocument(decodeDocument(encodeDocument(there(sight.state, 'a document'))))).toEqual(
      encodeDocument(there(sight.state, 'a document')),
    );
  });
});

describe('a void increment that counts after the log was rolled back', () => {
  const increment = (by: number): readonly Write[] => [
    { id: 'a', request: { kind: 'update', operation: { kind: 'increment', path: ['likes'], by } } },
  ];
  const reset: readonly Write[] = [
    { id: 'a', request: { kind: 'update', operation: { kind: 'remove', path: ['likes'] } } },
  ];
  const key = 1;

  it.each(['before', 'after'])('is reset by a writer who saw it as void %s the loss; a later one stays', (when) => {
    const world = new World([2]);
    const [ann, bob] = [world.replicaOf(0), world.replicaOf(1)];
    ann.write(increment(1), 1, key);
    ann.sync();
    bob.write(increment(1), 2, key);
    bob.append();
    ann.sync();
    bob.write(increment(10), 3, undefined);
    if (when === 'before') ann.write(reset, 4, undefined);
    world.heal(bob);
    if (when === 'after') ann.write(reset, 4, undefined);
    bob.sync();
    settle(world);
    expect(documentValue(there(ann.prefix.get('a'), 'a document'))).toEqual({ likes: 10 });
  });
});

describe('a transaction that the log went on without', () => {
  it('M28: is not counted by the increments that follow it', () => {
    const both = counted
      .by('Ann', 2, (pen) => pen.increment('likes', 5))
      .by('Ann', 3, (pen) => pen.increment('likes', 3));
    expect(both.skipping('Ann', 2).json).toEqual({ likes: 13 });
  });

  it('M28: never counts, whichever other increments are void or skipped, and whatever a reset had seen', async () => {
    const increment = fc.record({
      by: fc.integer({ min: -5, max: 5 }),
      fate: fc.constantFrom('counts', 'void', 'skipped'),
    });
    const place = fc.nat(12);
    const property = fc.property(fc.array(increment, { maxLength: 12 }), place, place, (increments, one, other) => {
      // Bob removes the counter after he has seen some increments, and more come before his removal in the log.
      const [seen, arrived] = [Math.min(one, other), Math.max(one, other)];
      const sights = [nothing];
      for (const [index, { by }] of increments.entries())
        sights.push(there(sights.at(-1), 'a sight').by('Ann', index + 1, (pen) => pen.increment('likes', by)));
      const upTo = (count: number) => there(sights[Math.min(count, increments.length)], 'a sight');
      const reset = upTo(seen).by('Bob', 20, (pen) => pen.remove('likes'));
      let log = upTo(arrived).and(reset, upTo(increments.length));
      for (const [index, { fate }] of increments.entries()) {
        if (fate === 'void') log = log.voiding('Ann', index + 1);
        if (fate === 'skipped') log = log.skipping('Ann', index + 1);
      }

      const left = increments.slice(seen).filter(({ fate }) => fate === 'counts');
      const stored = log.state && decodeDocument(encodeDocument(log.state));
      expect((stored && documentValue(stored).likes) ?? 0).toBe(left.reduce((sum, { by }) => sum + by, 0));
    });
    await fc.assert(property, { numRuns: scaled(2_000) });
  });
});

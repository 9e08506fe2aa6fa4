/** Random transactions on documents without a definition: registers, nested maps, whole objects and counters. */
import * as fc from 'fast-check';
import { beforeEach, expect, it } from 'vitest';
import type { DocumentNode } from '../../../replica/crdt/document-node.ts';
import { shownType } from '../../../replica/crdt/node.ts';
import { shownValue } from '../../../replica/crdt/shown.ts';
import { atOnce } from '../../../replica/environment/turns.ts';
import { ConcurrentRemovals } from '../../../replica/undo/concurrent-removals.ts';
import { scaled, seed } from '../../seed.ts';
import { openWorld } from '../../world/present.ts';
import { remove, upsert } from '../earlier/site.ts';
import { openEmpty, undoOf, update, withPeople } from './site.ts';

beforeEach(openWorld);

const write = fc.record({
  id: fc.constantFrom('x', 'x', 'y'),
  kind: fc.constantFrom(
    'set',
    'set',
    'whole',
    'increment',
    'increment',
    'remove',
    'replaceWithCounter',
    'upsert',
    'delete',
  ),
  path: fc.constantFrom('a', 'n', 'm', 'm.a', 'm.n', 'm.m.a'),
  value: fc.constantFrom('1', '2', 'null', '[1]', '{}', '{ a: 1 }', '{ a: 2, m: { a: 1 } }'),
  by: fc.constantFrom(1, -3, 0.1),
});
type Write = typeof write extends fc.Arbitrary<infer One> ? One : never;
const transaction = fc.array(write, { minLength: 1, maxLength: 3 });
const transactions = fc.array(transaction, { minLength: 2, maxLength: 6 });

function fieldOf(collection: string, { id, kind, path, value, by }: Write): string {
  if (kind === 'delete') return remove(collection, id);
  if (kind === 'upsert') return upsert(collection, `_id: "${id}", m: ${value}`);
  const more = {
    set: `value: ${value}`,
    whole: `value: ${value}, as: REGISTER`,
    increment: `by: ${by}`,
    remove: '',
    replaceWithCounter: '',
  };
  return update(collection, id, `{ ${kind === 'whole' ? 'set' : kind}: { path: "${path}", ${more[kind]} } }`);
}

type Shown = Record<string, { readonly type: string; readonly value?: unknown }>;

function shownIn(node: DocumentNode | undefined, path: string): Shown {
  const type = node && shownType(node);
  if (node === undefined || type === undefined) return {};
  if (type !== 'MAP') return { [path]: { type, value: shownValue(node) } };
  return Object.assign(
    { [path]: { type } },
    ...Array.from(node.map ?? [], ([key, child]) => shownIn(child, `${path}.${key}`)),
  );
}

async function openPlayer(isSpoke = false) {
  const hub = await openEmpty();
  const { admin, tideline } = isSpoke ? await withPeople(await hub.openSpoke('store-7')) : hub;
  let worlds = 0;
  return async (given: readonly (readonly Write[])[]) => {
    const collection = `world${worlds++}`;
    const shown = (): Shown => {
      using view = tideline.replica.read();
      return Object.assign({}, ...['x', 'y'].map((id) => shownIn(view.get(collection, id)?.state.root, id)));
    };
    await admin.did(
      `${upsert(collection, '_id: "x", a: 1, m: { a: 1 }')} ${update(collection, 'x', '{ increment: { path: "n", by: 7 } }')}`,
    );
    const made = [];
    for (const writes of given) {
      const before = shown();
      const { extensions } = await admin.send(
        writes.map((one, index) => `w${index}: ${fieldOf(collection, one)}`).join(' '),
      );
      const id: string | undefined = extensions?.causality?.transaction;
      if (id) made.push({ id, writes, before, after: shown() });
    }
    const completions = (id: string) => {
      const { versions } = tideline.replica;
      const all = [...versions.ofDocument({ collection, id })];
      const numbers = new Set(all.map(({ number }) => number));
      return atOnce(new ConcurrentRemovals(versions).completionsOf({ collection, id }, numbers)).flatMap(
        ({ leftovers }) => [...leftovers.operationsOn(all[0]?.after()?.state.root)],
      );
    };
    return { made, shown, completions, undo: (id: string) => admin.did(undoOf(id)) };
  };
}

it('without later writes in effect, each undo and each redo restores exactly what was shown', async () => {
  const play = await openPlayer();
  const property = fc.property(transactions, async (given) => {
    const { made, shown, undo } = await play(given);
    const undone = [];
    for (const { id, before, after } of made.toReversed()) {
      undone.unshift({ id: await undo(id), after });
      expect(shown()).toEqual(before);
    }
    for (const { id, after } of undone) {
      if (id) await undo(id);
      expect(shown()).toEqual(after);
    }
  });
  await fc.assert(property, { seed, numRuns: scaled(60) });
});

it('an undo changes no later write, and a second undo changes nothing', async () => {
  const play = await openPlayer();
  const property = fc.property(transactions, async (given) => {
    const {
      made: [mistake, ...later],
      shown,
      undo,
    } = await play(given);
    if (mistake === undefined) return;
    const was = shown();

    await undo(mistake.id);

    const is = shown();
    for (const { writes, before, after } of later) {
      const set = writes.flatMap(({ kind, id, path }) => (kind === 'set' || kind === 'whole' ? `${id}.${path}` : []));
      const changed = Object.keys({ ...before, ...after }).filter(
        (path) => JSON.stringify(before[path]) !== JSON.stringify(after[path]),
      );
      for (const path of [...set, ...changed]) {
        if (was[path]?.type !== 'COUNTER' || set.includes(path) || is[path]?.value === was[path].value)
          expect(is[path]).toEqual(was[path]);
        else
          expect(Number(was[path].value) - Number(is[path]?.value)).toBeCloseTo(
            Number(mistake.after[path]?.value) - Number(mistake.before[path]?.value ?? 0),
          );
      }
    }
    await undo(mistake.id);
    expect(shown()).toEqual(is);
  });
  await fc.assert(property, { seed, numRuns: scaled(60) });
});

it('an undo yields to the later removal of a member, even if that found no map to remove it from', async () => {
  const play = await openPlayer();
  const { made, shown, completions, undo } = await play([
    [{ id: 'x', kind: 'set', path: 'm', value: '1', by: 1 }],
    [{ id: 'x', kind: 'remove', path: 'm.a', value: '1', by: 1 }],
  ]);
  const was = shown();

  await undo(String(made[0]?.id));

  expect(shown()).toEqual(was);
  expect(completions('x')).toEqual([]);
});

it.for(['hub', 'spoke'])(
  'H35: at a %s, writes that have seen each other need no completion, in whichever order they are undone and redone',
  async (site) => {
    const play = await openPlayer(site === 'spoke');
    const property = fc.property(transactions, fc.array(fc.nat(4), { minLength: 6 }), async (given, picks) => {
      const { made, completions, undo } = await play(given);
      const ids = made.map(({ id }) => id);
      for (const pick of picks) {
        const picked = ids.at(-1 - pick);
        const id = picked && (await undo(picked));
        if (id) ids.push(id);
        expect(['x', 'y'].flatMap(completions)).toEqual([]);
      }
    });
    await fc.assert(property, { seed, numRuns: scaled(40) });
  },
);

/**
 * Two documents get the same offline removal and its undo. In one, the removal falls between a mistake and its undo.
 */
import { beforeEach, expect, it } from 'vitest';
import { openWorld } from '../../world/present.ts';
import { remove, upsert } from '../earlier/site.ts';
import { undoOf, update } from './site.ts';
import { completions, openReplicas, reach, type Write } from './two-sides.ts';

beforeEach(openWorld);

it.each([
  { collection: 'tasks', type: 'Task', text: 'text', set: 'labels', count: 'votes', more: 'team: "red", title: "t"' },
  { collection: 'orders', type: 'Order', text: 'store', set: 'tags', count: 'tip', more: 'cents: 1' },
])("a member's removal from $collection, and its undo, pass over an undone mistake", async (names) => {
  const { collection, type, text, set, count, more } = names;
  const sides = await openReplicas();
  const { near, far } = sides;
  const change = (changes: string) => (id: string) => `update${type}(id: "${id}", ${changes}) { __typename }`;
  const unset = (path: string) => (id: string) => update(collection, id, `{ remove: { path: "${path}" } }`);
  const discard = (member: string) => change(`discard: { ${set}: ["${member}"] }`);
  const mistakes = [`set: { ${text}: "x" }`, `set: { ${set}: ["x"] }`, `increment: { ${count}: 100 }`].map(change);
  const removals = [
    ...[text, set, count].map(unset),
    change(`set: { ${set}: ["o"] }`),
    (id: string) => remove(collection, id),
  ];
  const pairs = mistakes.flatMap((mistake) => removals.map((late) => ({ mistake, late })));
  pairs.push({ mistake: unset(set), late: discard('z') });
  const cases: { ids: readonly string[]; removal: string; name: string }[] = [];
  for (const [index, { mistake, late }] of pairs.entries()) {
    const ids = [`${index}`, `${index} twin`] as const;
    const both = (write: Write) => `a: ${write(ids[0])} b: ${write(ids[1])}`;
    await near.bob.did(both((id) => upsert(collection, `_id: "${id}", ${text}: "7", ${set}: ["a", "b"], ${more}`)));
    const basedOn = await near.bob.write(both(change(`increment: { ${count}: 5 }`)));
    const made = await near.ann.did(mistake(ids[0]));
    await reach(near, far);
    const removal = await far.bob.did(both(late), { basedOn });
    await reach(far, near);
    await near.admin.did(undoOf(made));
    cases.push({ ids, removal, name: `${mistake('')} ${late('')}` });
  }
  const expectTwins = async (stage: string) => {
    await completions(sides);
    for (const { ids, name } of cases) {
      const shown = await Promise.all(ids.map((id) => far.admin.read(collection, id)));
      // An unseen increment and its opposite leave a counter of 0.
      const [mistaken, twin] = shown.map((one) => [one?.[text], one?.[set], one?.[count] ?? 0]);
      expect.soft(mistaken, `${stage}: ${name}`).toEqual(twin);
    }
  };
  await expectTwins('removed');

  for (const { removal, name } of cases) expect.soft(await far.bob.undo(removal), name).toEqual([2]);

  await expectTwins('undone');
});

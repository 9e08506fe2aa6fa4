/** What the provider lets into a document. */
import { expect, it } from 'vitest';
import * as Y from 'yjs';
import { collected, initialUpdate, merged, toBase64, typedIn, updateIn } from '../../../../clients/yjs/updates.ts';
import { scaled, seed } from '../../../seed.ts';
import { Random } from '../../../simulation/random.ts';

/** The updates of two clients who edit texts, maps, lists and trees. */
function history(random: Random, steps: number): Uint8Array[] {
  const updates: Uint8Array[] = [];
  const docs = [1, 2].map((clientID) => Object.assign(new Y.Doc(), { clientID }));
  for (const doc of docs) doc.on('update', (update, origin) => origin !== 'other' && updates.push(update));
  for (let step = 0; step < steps; step += 1) {
    const doc = random.pick(docs);
    const text = doc.getText();
    const at = random.below(text.length + 1);
    random.pick([
      () => text.insert(at, random.pick(['a', 'bc', '😀'])),
      () => text.insert(at, 'f', { bold: true }),
      () => text.delete(at, Math.min(2, text.length - at)),
      () => doc.getMap('map').set(random.pick(['k', 'l']), random.chance(0.5) ? new Y.Text('inner') : { step }),
      () => doc.getXmlFragment('tree').insert(0, [new Y.XmlElement('p'), new Y.XmlText('leaf')]),
      () => Y.applyUpdate(doc, merged(updates), 'other'),
    ])();
  }
  return updates;
}

const textOf = (updates: readonly Uint8Array[]) => {
  const doc = new Y.Doc();
  for (const update of updates) Y.applyUpdate(doc, update);
  return doc.getText().toString();
};

it('takes every update that Yjs makes, merges or collects', () => {
  const random = new Random(seed);
  for (let run = 0; run < scaled(8); run += 1) {
    const updates = history(random, 60);
    const some = updates.filter(() => random.chance(0.7));
    for (const update of [...updates, merged(some), collected(some, true), collected(updates, false)]) {
      expect(updateIn(toBase64(update))).toEqual(update);
    }
    expect([textOf([merged(updates)]), textOf([collected(updates, true)])]).toEqual([textOf(updates), textOf(updates)]);
  }
});

it('refuses every update that is cut short or goes on', () => {
  for (const update of history(new Random(seed), 40)) {
    for (let end = 0; end < update.length; end += 1) expect(updateIn(toBase64(update.slice(0, end)))).toBeUndefined();
    expect(updateIn(toBase64(Uint8Array.of(...update, 0)))).toBeUndefined();
  }
});

it('an update with changed bytes is refused, or leaves a document that can be edited and compacted', () => {
  const random = new Random(seed);
  let taken = 0;
  for (let run = 0; run < scaled(600); run += 1) {
    const updates = history(random, 12);
    if (updates.length === 0) continue;
    const changed = random.pick([...updates, merged(updates)]).slice();
    changed[random.below(changed.length)] = random.below(random.pick([4, 16, 256]));
    if (updateIn(toBase64(changed)) === undefined) continue;
    taken += 1;
    updates.splice(random.below(updates.length + 1), 0, changed);
    const doc = new Y.Doc();
    for (const update of [...updates, collected(updates, true)]) Y.applyUpdate(doc, update);
    doc.getText().insert(0, 'goes on');
    expect(textOf([Y.encodeStateAsUpdate(doc)])).toContain('goes on');
  }
  expect(taken).toBeGreaterThan(scaled(50));
});

it('equal initial texts are one update, and different ones converge', () => {
  const [one, same, other] = ['one', 'one', 'two'].flatMap(
    (content) => initialUpdate((doc) => doc.getText().insert(0, content)) ?? [],
  );
  const updates = [one, same, other].flatMap((update) => update ?? []);
  expect(same).toEqual(one);
  expect(textOf(updates)).toHaveLength(6);
  expect(textOf(updates.toReversed())).toBe(textOf(updates));
  expect(initialUpdate((doc) => doc.getText().insert(0, ''))).toBeUndefined();
});

it('tells what was typed, place by place', () => {
  const [doc, updates] = [new Y.Doc(), [] as Uint8Array[]];
  doc.getText().insert(0, 'old');
  doc.on('update', (update) => updates.push(update));
  for (const [at, character] of [...'end'].entries()) doc.getText().insert(3 + at, character);
  doc.getText().insert(0, 'start');
  expect(typedIn(merged(updates))).toBe('end\nstart');
});

/**
 * Random schedules of three members with `tideline/yjs` on two replicas: typing and deleting, cuts, lost answers,
 * reloads, second tabs, expired tokens, rights that go and come, and compactions all the time. At the end everybody has
 * the same text, with each character that was typed and not deleted exactly once, in a bounded number of documents.
 */

import { afterAll, beforeAll, expect, it } from 'vitest';
import { tunnelLimits } from '../../../../common/limits/tunnels.ts';
import { scaled, seed } from '../../../seed.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import type { EmbeddedServer } from '../../../servers/tideline.ts';
import { Random } from '../../../simulation/random.ts';
import type { World } from '../../../world/world.ts';
import { closeWorld, emptyIndexedDb, openWorld, retryMilliseconds } from '../world.ts';
import { type Editor, type Person, type Tab, Team, teamSite } from './team.ts';

const compactAfter = 3;

let world: World;
let one: EmbeddedServer;
let other: EmbeddedServer;
beforeAll(async () => {
  world = await openWorld();
  const site = await world.openSite({ settings: teamSite, replicas: 2 });
  one = site.at(0);
  other = site.at(1);
});
afterAll(closeWorld);

interface Window {
  readonly person: Person;
  tab: Tab;
  editor: Editor;
}

async function run(runSeed: number): Promise<void> {
  emptyIndexedDb();
  const random = new Random(runSeed);
  await using team = await Team.open(one, other);
  const options = { compactAfter, room: team.room };
  const open = (person: Person) => {
    const tab = team.tab(person);
    return { person, tab, editor: tab.open(options) };
  };
  const [ann, bob, cy] = [await team.add('ann'), await team.add('bob'), await team.add('cy')];
  bob.device.goOnline(1);
  const windows: Window[] = [ann, ann, bob, cy].map(open);
  const expected = new Set<string>();
  let typed = 0;

  const type = ({ editor }: Window) => {
    // Each character is another one.
    const character = String.fromCharCode(0x4e00 + typed++);
    expected.add(character);
    editor.type(character, random.below(editor.shown().length + 1));
  };
  const remove = ({ editor }: Window) => {
    if (editor.shown() === '') return;
    const at = random.below(editor.shown().length);
    expected.delete(editor.shown().charAt(at));
    editor.doc.getText().delete(at, 1);
  };
  const reload = async (window: Window) => {
    await window.tab[Symbol.asyncDispose]();
    Object.assign(window, open(window.person));
  };
  const reopen = (window: Window) => {
    void window.editor.destroy();
    window.editor = window.tab.open(options);
  };
  const sign = async (person: Person, claims = {}) => {
    person.token = await tokenOf({ sub: person.name, ...claims });
  };
  const steps: readonly (readonly [weight: number, (window: Window) => unknown])[] = [
    [20, type],
    [5, remove],
    [10, () => world.pass(random.below(60))],
    [2, ({ person }) => person.device.goOffline()],
    [6, ({ person }) => person.device.goOnline(random.below(2))],
    [1, ({ person }) => person.device.loseAnswers()],
    [3, reload],
    [2, ({ person }) => sign(person, random.chance(0.3) ? { exp: 1 } : {})],
    [2, ({ person }) => team.allow(person, { edits: random.chance(0.6) })],
    [2, reopen],
  ];
  const weighted = steps.flatMap(([weight, step]) => Array.from({ length: weight }, () => step));
  for (let step = 0; step < 120; step += 1) await random.pick(weighted)(random.pick(windows));

  for (const person of [ann, bob, cy]) {
    await Promise.all([team.allow(person), sign(person)]);
    person.device.goOnline(random.below(2));
  }
  await world.pass(retryMilliseconds);
  // A refused edit goes along with the next one.
  for (const window of windows) if (window.editor.refused().length > 0) type(window);
  await world.settled();
  for (const { editor } of windows)
    expect(editor.status.get(), `seed ${runSeed}`).toMatchObject({ waiting: 0, refused: [] });
  const texts = async () => [
    ...windows.map(({ editor }) => editor.shown()),
    await team.text(team.id, one),
    await team.text(team.id, other),
  ];
  const states = [...new Set(await texts())].map((text) => [...text].sort().join(''));
  expect(states, `seed ${runSeed}`).toEqual([[...expected].sort().join('')]);
  // A tab that has reloaded while its tunnel was cut stays present until the server gives that tunnel up.
  await world.pass(tunnelLimits.abandonedMilliseconds);
  await world.settled();
  expect(windows.map(({ editor }) => editor.awareness.getStates().size)).toEqual([4, 4, 4, 4]);

  const last = await team.tab(cy).load(options);
  await last.send('.');
  await world.settled();
  expect((await team.documents()).length).toBeLessThanOrEqual(2 * compactAfter);
}

it(
  'all converge, no typed character is lost or doubled, and the documents stay few',
  async () => {
    // All tabs of a process share one IndexedDB and hear each other, so runs side by side would cost their square.
    for (let done = 0; done < scaled(4); done += 1) await run(seed * 100_003 + done);
  },
  scaled(120_000),
);

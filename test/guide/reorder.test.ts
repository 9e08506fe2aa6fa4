/** The list of docs/guide/reorder.md, dragged by two users in real browsers. */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import type { TestServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { openRecipe } from './recipe-app.ts';

const openList = () =>
  openRecipe('docs/guide/reorder.md', {
    component: 'Tasks',
    packages: { 'fractional-indexing': join(root, 'examples/tracker/node_modules/fractional-indexing') },
  });

/** Inserts a task for each index, with the page's own function. @returns the tasks in their intended order */
async function insert(server: TestServer, tab: Page, indexes: readonly number[]) {
  const ranks = await tab.evaluate<string[]>(`${JSON.stringify(indexes)}
    .reduce((rows, index) => rows.toSpliced(index, 0, { rank: recipe.rankAt(rows, index) }), [])
    .map(({ rank }) => rank)`);
  const documents = ranks.map((rank, at) => {
    const title = String.fromCodePoint('a'.charCodeAt(0) + (at % 26)).repeat(1 + Math.floor(at / 26));
    return { _id: title, title, rank };
  });
  await server.run('mutation ($documents: [TaskInput!]!) { upsertTasks(documents: $documents) { __typename } }', {
    documents,
  });
  return documents;
}

const listIn = (tab: Page) => expect.poll(async () => (await tab.locator('p').allTextContents()).join(' '));

async function drag(tab: Page, title: string, onto: string, expected: string): Promise<void> {
  await tab.getByText(title, { exact: true }).dragTo(tab.getByText(onto, { exact: true }));
  await listIn(tab).toBe(expected);
}

it('moves show to the other user, and those made offline merge as the table says', async () => {
  const recipe = await openList();
  const ann = await recipe.openDevice();
  const bob = await recipe.openDevice();
  async function bothSee(expected: string): Promise<void> {
    for (const tab of [ann, bob]) await listIn(tab).toBe(expected);
    for (const tab of [ann, bob]) await tab.evaluate('device.synced()');
  }
  async function meet(expected: string): Promise<void> {
    await using _server = await recipe.startServer();
    await bothSee(expected);
  }
  {
    await using server = await recipe.startServer();
    await insert(server, ann, [0, 1, 2, 3, 4]);
    await bothSee('a b c d e');
    await drag(ann, 'a', 'c', 'b c a d e');
    await bothSee('b c a d e');
  }

  // Different rows.
  await drag(ann, 'e', 'b', 'e b c a d');
  await drag(bob, 'c', 'd', 'b a d c e');
  await meet('e b a d c');

  // The same row.
  await drag(ann, 'a', 'e', 'a e b d c');
  await drag(bob, 'a', 'c', 'e b d c a');
  await meet('e b d c a');

  // One gap.
  await drag(ann, 'c', 'b', 'e c b d a');
  await drag(bob, 'a', 'b', 'e a b d c');
  await meet('e a c b d');

  // A drop between the tied rows lands after them, until one of them has moved.
  await drag(ann, 'd', 'c', 'e a c d b');
  await drag(ann, 'a', 'e', 'a e c d b');
  await drag(ann, 'e', 'c', 'a c e d b');
  await drag(ann, 'b', 'c', 'a b c e d');
  await meet('a b c e d');
}, 300_000);

it('the server and an offline device sort keys of both cases and many lengths as the library does', async () => {
  const recipe = await openList();
  const tab = await recipe.openDevice();
  const atStart = Array.from({ length: 70 }, () => 0);
  const atEnd = Array.from({ length: 70 }, (_, at) => 70 + at);
  const inOneGap = Array.from({ length: 60 }, () => 71);
  let titles: string;
  {
    await using server = await recipe.startServer();
    const tasks = await insert(server, tab, [...atStart, ...atEnd, ...inOneGap]);
    const ranks = tasks.map(({ rank }) => rank);
    titles = tasks.map(({ title }) => title).join(' ');

    expect(await server.run('{ tasks(orderBy: { rank: ASC }) { nodes { _id title rank } } }')).toEqual({
      tasks: { nodes: tasks },
    });
    expect(ranks.toSorted(new Intl.Collator('und').compare)).not.toEqual(ranks);
    expect(Math.max(...ranks.map(({ length }) => length))).toBe('a0'.length + inOneGap.length / 6);
    await listIn(tab).toBe(titles);
    await tab.evaluate('device.synced()');
  }
  await tab.reload();

  await listIn(tab).toBe(titles);
}, 240_000);

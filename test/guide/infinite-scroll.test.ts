/** The feed of docs/guide/infinite-scroll.md, in a real browser. */
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { openRecipe } from './recipe-app.ts';

/** The ids rise too, because posts of one millisecond tie. */
const createPost = (number: number) =>
  `mutation { createPost(post: { _id: "${1000 + number}", text: "${number}" }) { __typename } }`;
const newestFrom = (newest: number, length: number) => Array.from({ length }, (_, at) => String(newest - at));

const postsIn = (tab: Page) => expect.poll(() => tab.locator('article').allTextContents());
const scrollToEnd = (tab: Page) => tab.evaluate('scrollTo(0, document.body.scrollHeight)');

it('the feed grows at its end, stays live, scrolls offline, and loads the rest once it is online', async () => {
  const recipe = await openRecipe('docs/guide/infinite-scroll.md', {
    component: 'Feed',
    style: 'article { height: 100px }',
  });
  let tab: Page;
  {
    await using server = await recipe.startServer();
    for (let number = 1; number <= 200; number += 1) await server.run(createPost(number));
    tab = await recipe.openDevice();
    await postsIn(tab).toEqual(newestFrom(200, 30));
    await scrollToEnd(tab);
    await postsIn(tab).toEqual(newestFrom(200, 60));

    await server.run(createPost(201));
    await server.run('mutation { updatePost(id: "1150", set: { text: "edited" }) { __typename } }');
    await postsIn(tab).toEqual(newestFrom(201, 61).with(51, 'edited'));
    await server.run('mutation { updatePost(id: "1150", set: { text: "150" }) { __typename } }');
    await postsIn(tab).toEqual(newestFrom(201, 61));
    await tab.evaluate('scrollTo(0, 0), device.synced()');
  }

  const warnings: string[] = [];
  tab.on('console', (message) => message.type() === 'warning' && warnings.push(message.text()));
  await tab.reload();
  await postsIn(tab).toEqual(newestFrom(201, 30));
  await scrollToEnd(tab);
  await postsIn(tab).toEqual(newestFrom(201, 60));
  // The device has some rows to spare, so the page that it lacks may be a later one.
  await expect.poll(() => scrollToEnd(tab).then(() => warnings.join())).toContain('CombinedGraphQLErrors');
  await tab.getByText('Connect to see more').waitFor();
  const offline = await tab.locator('article').allTextContents();
  expect(offline).toEqual(newestFrom(201, offline.length));

  await using _server = await recipe.startServer();
  await postsIn(tab).toEqual(newestFrom(201, offline.length + 30));
  await expect
    .poll(() => scrollToEnd(tab).then(() => tab.locator('article').allTextContents()))
    .toEqual(newestFrom(201, 201));
  expect(await tab.locator('p').textContent()).toBe('');
}, 240_000);

it('the feed loads pages until it fills the screen', async () => {
  const recipe = await openRecipe('docs/guide/infinite-scroll.md', {
    component: 'Feed',
    style: 'article { height: 5px }',
  });
  await using server = await recipe.startServer();
  for (let number = 1; number <= 70; number += 1) await server.run(createPost(number));

  await postsIn(await recipe.openDevice()).toEqual(newestFrom(70, 70));
}, 240_000);

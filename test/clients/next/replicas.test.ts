/** The server's render asks a replica that hears late of what another has committed. */
import { gql } from '@apollo/client';
import { expect, it } from 'vitest';
import { newApollo } from '../../../clients/next/instance.ts';
import { requestLink } from '../../../clients/next/request-link.ts';
import { asAdmin, openApp } from '../../together/cookies/app.ts';
import { addNote, listNotes, textsIn } from '../../together/cookies/operations.ts';
import { World } from '../../world/world.ts';

async function openSite(world: World) {
  const { site, sessions } = await openApp(world);
  const renderer = site.at(1);
  renderer.link.conditions.lostMessages = 1;
  const cookie = sessions.signIn('ann');
  const caller = { url: `${renderer.url}/graphql`, credentials: () => ({ cookie }) };
  async function render() {
    const apollo = newApollo(undefined, { last: requestLink(async () => caller) });
    return textsIn(await apollo.query({ query: gql(listNotes) }));
  }
  const add = (text: string) => site.at(0).ask(addNote, { text }, { cookie });
  return { renderer, render, add };
}

it('a page has the write that another replica has just confirmed', async () => {
  await using world = await World.open();
  const { renderer, render, add } = await openSite(world);

  // An ordinary query does not wait this long.
  Object.assign(renderer.link.conditions, { latency: [100, 100] });
  await add('new');

  expect(textsIn(await renderer.ask(listNotes, {}, asAdmin))).toEqual(['of ann', 'of bob']);
  expect(await render()).toEqual(['new by ann', 'of ann']);
});

it.each(['reset', 'silently'] as const)('a replica without Redis (%s) renders what it has', async (how) => {
  await using world = await World.open();
  const { renderer, render, add } = await openSite(world);

  renderer.cutFromRedis(how);
  await add('new');

  expect(await world.within(1_500, render())).toEqual(['of ann']);
  expect(await world.within(500, render())).toEqual(['of ann']);
});

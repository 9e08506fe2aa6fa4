/** The calendar of docs/guide/bookings.md, used by two users in real browsers. */
import type { Page } from 'playwright-core';
import { expect, it } from 'vitest';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { page, roomsAndStaff } from './bookings-page.ts';
import { blockOf } from './pages.ts';
import { openRecipe } from './recipe-app.ts';

const day = `${new Date().getFullYear()}-03-02`;

function openCalendar() {
  const [resolvers = '', collections = ''] = blockOf(page, 'ts', 'collections').text.split(/^(?=\/\/ collections)/m);
  return openRecipe(page, {
    component: 'Week',
    props: { room: 'blue', from: `${day.slice(0, 4)}-02-27T00:00:00Z`, to: `${day.slice(0, 4)}-03-06T00:00:00Z` },
    client: blockOf(page, 'js').text,
    files: {
      'resolvers.ts': resolvers,
      'collections.ts': `import { overlapping, resolvers } from './resolvers.ts';\n${collections}`,
    },
    settings: { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret },
  });
}

async function book(tab: Page, from: string, to: string): Promise<void> {
  await tab.getByLabel('Start').fill(`${day}T${from}`);
  await tab.getByLabel('End').fill(`${day}T${to}`);
  await tab.getByRole('button', { name: 'Book' }).click();
}

/** The inputs take the machine's local time. */
const instant = (time: string): string => new Date(`${day}T${time}`).toISOString();

const linesIn = (tab: Page) => expect.poll(() => tab.locator('p, output:not(:empty)').allTextContents());

it('two users book one slot offline: the first to reconnect gets it, and the other sees the refusal', async () => {
  const recipe = await openCalendar();
  const openAs = async (sub: string) => recipe.openDevice(await tokenOf({ sub }));
  await using first = await recipe.startServer();
  expect((await first.ask(`mutation { ${roomsAndStaff} }`, {}, bearer(adminSecret))).errors).toEqual([]);
  const ann = await openAs('ann');
  const bob = await openAs('bob');
  for (const tab of [ann, bob]) await tab.evaluate('device.synced()');
  await first[Symbol.asyncDispose]();
  await bob.context().setOffline(true);

  await book(ann, '09:00', '11:00');
  await book(bob, '10:00', '12:00');
  await linesIn(ann).toEqual([`${instant('09:00')} requested`]);
  await linesIn(bob).toEqual([`${instant('10:00')} requested`]);

  await using _second = await recipe.startServer();
  const booked = `${instant('09:00')} booked`;
  await linesIn(ann).toEqual([booked]);
  await bob.context().setOffline(false);
  const refusal = `${instant('10:00')} was not booked: The room is takenDismiss`;
  await linesIn(bob).toEqual([booked, refusal]);

  await bob.reload();
  await linesIn(bob).toEqual([booked, refusal]);
  await bob.getByRole('button', { name: 'Dismiss' }).click();
  await linesIn(bob).toEqual([booked]);

  await bob.context().setOffline(true);
  await book(bob, '10:00', '12:00');
  await linesIn(bob).toEqual([booked, 'The room is taken']);
}, 240_000);

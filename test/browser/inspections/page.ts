/** What a technician sees and does. */
import type { Page } from 'playwright-core';
import sharp from 'sharp';
import { expect } from 'vitest';
import { button, expectAccessible, picture } from '../tracker/page.ts';

type Polled<Value> = ReturnType<typeof expect.poll<Value>>;

/** After an outage, the pause before the next attempt alone may take ten seconds. */
const patiently = { timeout: 60_000 };

export const stateOf = (page: Page): Polled<string | null> =>
  expect.poll(() => page.getByRole('status').textContent(), patiently);
export const jobsIn = (page: Page): Polled<string[]> => textsIn(page, 'a.card :is(h2, .badge)');
export const messagesIn = (page: Page): Polled<string[]> => textsIn(page, 'article p');
export const textsIn = (page: Page, selector: string): Polled<string[]> =>
  expect.poll(() => page.locator(selector).allTextContents(), patiently);

export const follow = (page: Page, name: string) => page.getByRole('link', { name }).click();

export async function submit(page: Page, label: string, text: string): Promise<void> {
  await page.getByLabel(label).fill(text);
  await page.keyboard.press('Enter');
}

export async function signIn(page: Page, user: string): Promise<void> {
  await submit(page, 'Access code', `sample-${user}`);
  await button(page, 'Sign out').waitFor();
  await page.locator('a.card').first().waitFor();
  await stateOf(page).toBe('Synced');
}

export async function tick(page: Page, name: string): Promise<void> {
  await page.getByRole('checkbox', { name }).click();
  await page.getByRole('checkbox', { name, checked: true }).waitFor();
}

/** The values of IndexedDB, one on each line. The page shows some things a moment before they are stored. */
export const storedIn = (page: Page): Polled<unknown> =>
  expect.poll(() =>
    page.evaluate(`(async () => {
      const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const values = [];
      for (const { name } of await indexedDB.databases()) {
        const database = await done(indexedDB.open(name));
        for (const store of database.objectStoreNames)
          values.push(...(await done(database.transaction(store).objectStore(store).getAll())));
        database.close();
      }
      return values.map((value) => JSON.stringify(value)).join('\\n');
    })()`),
  );

/** Waits until the first north crew's phone has stored the chats. Their other author is the last row to load. */
export const chatsKept = (page: Page): Promise<void> => storedIn(page).toContain('North crew 2');

/** A JPEG in which one colour prevails. Its noise makes it as large as a small camera's. */
export async function photoOf(name: string, background: string) {
  const size = { width: 1600, height: 1200 };
  const noise = { type: 'gaussian', mean: 128, sigma: 40 } as const;
  const grain = await sharp({ create: { ...size, channels: 3, background, noise } })
    .ensureAlpha(0.25)
    .png({ compressionLevel: 0 })
    .toBuffer();
  const image = sharp({ create: { ...size, channels: 3, background } }).composite([{ input: grain }]);
  return { name, mimeType: 'image/jpeg', buffer: await image.jpeg({ quality: 95 }).toBuffer() };
}

/** The name of each photo, and the strongest channel of the pixels that the browser has decoded. */
export const photosIn = (page: Page): Polled<unknown> =>
  expect.poll(
    () =>
      page.evaluate(`[...document.querySelectorAll('figure img')].map((image) => {
      if (!image.complete || image.naturalWidth === 0) return image.alt;
      const context = new OffscreenCanvas(1, 1).getContext('2d');
      context.drawImage(image, 0, 0, 1, 1);
      const channels = [...context.getImageData(0, 0, 1, 1).data.slice(0, 3)];
      return image.alt + ' is ' + ['red', 'green', 'blue'].filter((_, at) => channels[at] > 128);
    })`),
    patiently,
  );

/** Expects an accessible page in light and dark, and saves both if TEST_PICTURES names a folder. */
export async function review(page: Page, name: string): Promise<void> {
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme });
    await expectAccessible(page);
    await picture(page, `inspections-${name}-${colorScheme}`);
  }
}

/** Those of the boiler's job in the example's seed data. */
export const checks = ['Flue is clear', 'Pressure is 1 to 2 bar', 'Safety valve opens', 'Safety label is legible'];

/** What a user of the tracker sees and does, by the roles and names that a screen reader gets. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';
import { tracker } from './site.ts';

export const button = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true });
export const column = (page: Page, name: string) => page.getByRole('region', { name, exact: true });
export const card = (page: Page, title: string) =>
  page.getByRole('link').filter({ has: page.getByRole('heading', { name: title, exact: true }) });
export const titlesIn = (within: Page | Locator): ReturnType<typeof expect.poll<string[]>> =>
  expect.poll(() => within.getByRole('link').getByRole('heading').allTextContents());

export async function signUp(page: Page, name: string): Promise<void> {
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Email').fill(`${name.toLowerCase()}@example.com`);
  await page.getByLabel('Password', { exact: true }).fill(`the password of ${name}`);
  await button(page, 'Create account').click();
}

export async function addIssue(page: Page, title: string, description = ''): Promise<void> {
  await button(page, 'New issue').click();
  await page.getByLabel('Title').fill(title);
  await page.getByLabel('Description').fill(description);
  await button(page, 'Create issue').click();
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
}

export async function choose(page: Page, label: string, option: string): Promise<void> {
  await page.getByRole('combobox', { name: label, exact: true }).click();
  await page.getByRole('option', { name: option, exact: true }).click();
}

export async function closeDialog(page: Page): Promise<void> {
  await button(page.getByRole('dialog'), 'Close').click();
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
}

export async function setTitle(page: Page, title: string): Promise<void> {
  await page.getByLabel('Title', { exact: true }).fill(title);
  await page.keyboard.press('Enter');
}

export const editor = (page: Page) => page.getByRole('textbox', { name: 'Description' });

export async function typeAtEnd(page: Page, text: string): Promise<void> {
  await editor(page).press('Control+End');
  await page.keyboard.type(text);
}

/** Without the cursors of others, whose names are part of the editor's text. */
export const descriptionIn = (page: Page): ReturnType<typeof expect.poll<unknown>> =>
  expect.poll(() =>
    page.evaluate(`[...document.querySelectorAll('.cm-line')].map((line) => {
      const copy = line.cloneNode(true);
      for (const cursor of copy.querySelectorAll('.cm-ySelectionCaret')) cursor.remove();
      return copy.textContent;
    }).join('\\n')`),
  );

/** What the header says about the synchronization. */
export const stateOf = (page: Page): ReturnType<typeof expect.poll<string[]>> =>
  expect.poll(() =>
    page.locator('header').getByRole('status', { includeHidden: true }).locator('> *').allTextContents(),
  );

/** Waits until the page tells a screen reader this. */
export const announced = (page: Page, text: string) =>
  page.locator('[aria-live=assertive]', { hasText: text }).waitFor({ state: 'attached' });

/** Waits until no transition is under way, as colors and places are not final before. */
export const settled = (page: Page) =>
  page.waitForFunction(`document.fonts.status === 'loaded' && document.getAnimations().length === 0`);

/** Expects that axe finds no violation of WCAG 2.1 AA. */
export async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(await readFile(join(tracker, 'node_modules/axe-core/axe.min.js'), 'utf8'));
  const violations = `axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa'] }).then(({ violations }) =>
    violations.flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => [id, html, failureSummary].join(' '))))`;
  await settled(page);
  expect.soft(await page.evaluate(violations)).toEqual([]);
}

/** Saves screenshots for a desktop and a phone, light and dark, if TEST_PICTURES names a folder. */
export async function pictures(page: Page, name: string): Promise<void> {
  if (process.env.TEST_PICTURES === undefined) return;
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme });
      await picture(page, `${name}-${width}-${colorScheme}`);
    }
  }
}

/** Saves a screenshot if TEST_PICTURES names a folder. */
export async function picture(page: Page, name: string): Promise<void> {
  const folder = process.env.TEST_PICTURES;
  if (folder === undefined) return;
  const { default: sharp } = await import('sharp');
  await settled(page);
  // A palette makes the file a third as large.
  await sharp(await page.screenshot())
    .png({ palette: true, dither: 0 })
    .toFile(join(folder, `${name}.png`));
}

/** Two people use the tracker's production build in Chromium, each at a replica of their own. The steps build on each other. */
import { readFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import {
  addIssue,
  announced,
  button,
  card,
  choose,
  closeDialog,
  column,
  descriptionIn,
  expectAccessible,
  picture,
  signUp,
  titlesIn,
  typeAtEnd,
} from './page.ts';
import { openStage, type Stage } from './stage.ts';

let stage: Stage;
let ann: Page;
let bob: Page;

beforeAll(async () => {
  stage = await openStage();
  [ann, bob] = [stage.ann.page, stage.bob.page];
}, 240_000);
afterEach(() => expect(stage.complaints.splice(0)).toEqual([]));
afterAll(() => stage?.[Symbol.asyncDispose]());

/** Opens an address of Ann's at Bob's replica. */
const sendToBob = (link: string) => bob.goto(link.replace(new URL(link).origin, new URL(bob.url()).origin));

describe('Two users of the tracker on two replicas', { timeout: 120_000 }, () => {
  it('sign up, and create a workspace', async () => {
    await button(ann, 'Sign up').click();
    expect(await ann.getByText('sample account').count()).toBe(0);
    await expectAccessible(ann);
    await signUp(ann, 'Ann');
    await ann.getByLabel('Workspace name').fill('Garden');
    await button(ann, 'Create workspace').click();

    await ann.getByText('No issues yet').waitFor();
    await picture(ann, 'tracker-empty');
    await addIssue(ann, 'Mend the fence', 'The goat gets out.');
    await addIssue(ann, 'Plant tulips');
    await titlesIn(column(ann, 'To do')).toEqual(['Plant tulips', 'Mend the fence']);
  });

  it('join by an invitation, and see only their own email', async () => {
    await ann.getByRole('link', { name: 'Members' }).click();
    await ann.getByLabel('Who is it for?').fill('The neighbour');
    await button(ann, 'Create link').click();
    const link = await ann.getByLabel('Invitation link').inputValue();
    await ann.getByText('The neighbour').waitFor();
    await expectAccessible(ann);

    await sendToBob(link);
    await signUp(bob, 'Ann');
    await bob.getByText('This email has an account.').waitFor();
    await signUp(bob, 'Bob');
    await button(bob, 'Accept invitation').click();

    await titlesIn(column(bob, 'To do')).toEqual(['Plant tulips', 'Mend the fence']);
    await ann.getByText('The neighbour').waitFor({ state: 'hidden' });
    const members = ann.getByRole('list', { name: 'Members' });
    await members.getByText('Bob', { exact: true }).waitFor();
    expect(await members.getByText('@example.com').allTextContents()).toEqual(['ann@example.com']);
    await picture(ann, 'tracker-members');
    await ann.getByRole('link', { name: 'Board' }).click();
  });

  it('get the next numbers when both add an issue at once', async () => {
    await Promise.all([addIssue(ann, 'Prune the pear tree'), addIssue(bob, 'Buy a hose')]);

    for (const page of [ann, bob]) {
      const numbers = async () => (await page.getByText(/^#\d+$/).allTextContents()).sort();
      await expect.poll(numbers).toEqual(['#1', '#2', '#3', '#4']);
    }
  });

  it('move a card with the mouse', async () => {
    const [from, to] = [
      await card(ann, 'Mend the fence').boundingBox(),
      await column(ann, 'In progress').boundingBox(),
    ];
    if (from === null || to === null) throw new Error('the board is not visible');
    await ann.mouse.move(from.x + from.width / 2, from.y + 20);
    await ann.mouse.down();
    await ann.mouse.move(from.x + from.width / 2 + 10, from.y + 20);
    await announced(ann, 'You have lifted');
    await ann.mouse.move(to.x + to.width / 2, to.y + 100, { steps: 4 });
    await announced(ann, 'Moved: In progress, position 1');
    await ann.mouse.up();

    for (const page of [ann, bob]) await titlesIn(column(page, 'In progress')).toEqual(['Mend the fence']);
  });

  it('move a card with the keyboard, to another column and within one', async () => {
    await card(bob, 'Plant tulips').press('Space');
    await announced(bob, 'You have lifted');
    await bob.keyboard.press('ArrowRight');
    await announced(bob, 'Moved: In progress, position 2');
    await bob.keyboard.press('Space');
    for (const page of [bob, ann])
      await titlesIn(column(page, 'In progress')).toEqual(['Mend the fence', 'Plant tulips']);

    await card(bob, 'Plant tulips').press('Space');
    await announced(bob, 'You have lifted');
    await bob.keyboard.press('ArrowUp');
    await announced(bob, 'Moved: In progress, position 1');
    await bob.keyboard.press('Space');
    for (const page of [bob, ann])
      await titlesIn(column(page, 'In progress')).toEqual(['Plant tulips', 'Mend the fence']);
  });

  it('keep both labels that they add at once, and see each edit', async () => {
    for (const page of [ann, bob]) await card(page, 'Mend the fence').press('Enter');
    const labels = (page: Page) => page.getByPlaceholder('Add a label');
    await labels(ann).fill('wood');
    await labels(bob).fill('animals');
    await Promise.all([ann, bob].map((page) => labels(page).press('Enter')));
    await typeAtEnd(bob, ' It eats the roses.');

    for (const page of [ann, bob])
      await expect.poll(() => card(page, 'Mend the fence').textContent()).toContain('animalswood');
    await descriptionIn(ann).toBe('The goat gets out. It eats the roses.');
  });

  it('get a mail when the other assigns them an issue', async () => {
    await choose(ann, 'Assignee', 'Ann');
    await card(bob, 'Mend the fence').getByRole('img', { name: 'Ann' }).waitFor();
    await choose(ann, 'Assignee', 'Bob');

    await card(bob, 'Mend the fence').getByRole('img', { name: 'Bob' }).waitFor();
    await expect.poll(stage.site.mails).toEqual(['Mail to bob@example.com: #1 "Mend the fence" is yours']);
  });

  it('comment and attach a file, which the cards count', async () => {
    await bob.getByLabel('New comment').fill('I have nails.');
    await button(bob, 'Comment').click();
    const chooser = ann.waitForEvent('filechooser');
    await button(ann, 'Attach files').click();
    await (await chooser).setFiles({ name: 'planks.txt', mimeType: 'text/plain', buffer: Buffer.from('Nine planks') });

    await expect.poll(() => ann.getByRole('article').textContent()).toMatch(/Bob .*I have nails\./);
    const download = bob.waitForEvent('download');
    await button(bob, 'planks.txt').click();
    expect(await readFile(await (await download).path(), 'utf8')).toBe('Nine planks');
    await picture(bob, 'tracker-issue-dark');
    for (const page of [ann, bob]) {
      await expectAccessible(page);
      await closeDialog(page);
      for (const name of ['Comments: 1', 'Files: 1'])
        await card(page, 'Mend the fence').getByRole('img', { name }).waitFor();
      await expectAccessible(page);
    }
  });

  it('search and filter a board that stays live', async () => {
    await bob.getByLabel('Search issues').fill('ros');
    await titlesIn(bob).toEqual(['Mend the fence']);
    await addIssue(ann, 'Water the roses');
    await titlesIn(bob).toEqual(['Water the roses', 'Mend the fence']);

    await choose(bob, 'Filter by label', 'wood');
    await titlesIn(bob).toEqual(['Mend the fence']);
    await choose(bob, 'Filter by assignee', 'Ann');
    await button(bob, 'Show all issues').click();
    await titlesIn(bob).toHaveLength(5);
  });

  it('find an issue by its number', async () => {
    await bob.getByLabel('Search issues').fill('#2');
    await titlesIn(bob).toEqual(['Plant tulips']);
  });

  it('sign out and in again, on a narrow screen', async () => {
    await bob.setViewportSize({ width: 360, height: 740 });
    await bob.getByRole('button', { name: 'Your account' }).click();
    await bob.getByRole('menuitem', { name: 'Sign out' }).click();
    await bob.getByRole('heading', { name: 'Sign in to Tracker' }).waitFor();
    await bob.getByLabel('Email').fill('Bob@example.com');
    await bob.getByLabel('Password', { exact: true }).fill('the password of Ann');
    await button(bob, 'Sign in').click();
    await bob.getByText('The email or the password is wrong.').waitFor();
    await bob.getByLabel('Password', { exact: true }).fill('the password of Bob');
    await button(bob, 'Sign in').click();

    await titlesIn(bob).toHaveLength(5);
    await picture(bob, 'tracker-narrow');
    expect(await bob.evaluate('document.documentElement.scrollWidth')).toBe(360);
  });

  it('gain and lose rights at once when an owner changes or ends a membership', async () => {
    for (const page of [ann, bob]) await page.getByRole('link', { name: 'Members' }).click();
    await bob.getByRole('list', { name: 'Members' }).waitFor();
    expect(await button(bob, 'Create link').count()).toBe(0);
    await choose(ann, 'Role of Bob', 'Owner');
    await button(bob, 'Create link').waitFor();
    await picture(bob, 'tracker-members-narrow');

    await button(ann, 'Remove Bob').click();
    await button(ann, 'Remove').click();

    await bob.getByText('You are not a member of this workspace').waitFor();
    await ann.getByRole('link', { name: 'Board' }).click();
    await card(ann, 'Mend the fence').click();
    await expect.poll(() => ann.getByRole('article').textContent()).toContain('A former member');
    expect(await ann.getByRole('combobox', { name: 'Assignee', exact: true }).inputValue()).toBe('');
  });

  it('see the refusal of an invitation only until they open another link', async () => {
    await sendToBob('http://ann/join#unknown');
    await button(bob, 'Accept invitation').click();
    await bob.getByText('This invitation has expired').waitFor();

    await sendToBob('http://ann/join#another');

    await bob.getByText('This invitation has expired').waitFor({ state: 'hidden' });
  });

  it('delete an issue', async () => {
    await button(ann, 'Delete issue').click();
    await button(ann, 'Delete').click();

    await titlesIn(column(ann, 'In progress')).toEqual(['Plant tulips']);
    await ann.reload();
    await titlesIn(column(ann, 'In progress')).toEqual(['Plant tulips']);
  });

  it('see a long column page by page, with its whole count', async () => {
    const [token, workspace] = await Promise.all(
      ['token', 'workspace'].map((key) => ann.evaluate(`localStorage.getItem('tracker.${key}')`)),
    );
    const titles = Array.from({ length: 35 }, (_, index) => `Weed bed ${index}`);
    const documents = titles.map((title, index) => ({ workspace, title, status: 'DONE', rank: `b${index + 10}` }));
    const upsert = 'mutation ($documents: [IssueInput!]!) { upsertIssues(documents: $documents) { __typename } }';
    await stage.site.replicas[1].ask(upsert, { documents }, { authorization: `Bearer ${token}` });

    await titlesIn(column(ann, 'Done')).toEqual(titles.slice(0, 30));
    await column(ann, 'Done').getByText('35', { exact: true }).waitFor();
    await button(ann, 'Show more (5 left)').click();
    await titlesIn(column(ann, 'Done')).toEqual(titles);
  });
});

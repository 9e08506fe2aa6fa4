/** Ann loses her network, again and again, while Bob works on at another replica. The steps build on each other. */
import { decodeJwt, SignJWT } from 'jose';
import type { CDPSession, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { longestQuietWait } from '../../../clients/connection/retry-after.ts';
import { jwtSecret } from '../../server/identity/tokens.ts';
import {
  addIssue,
  announced,
  button,
  card,
  choose,
  closeDialog,
  column,
  descriptionIn,
  editor,
  expectAccessible,
  pictures,
  setTitle,
  signUp,
  stateOf,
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
  await button(ann, 'Sign up').click();
  await signUp(ann, 'Ann');
  await ann.getByLabel('Workspace name').fill('Garden');
  await button(ann, 'Create workspace').click();
  await ann.getByText('No issues yet').waitFor();
  await ann.getByRole('link', { name: 'Members' }).click();
  await ann.getByLabel('Who is it for?').fill('Bob');
  await button(ann, 'Create link').click();
  const { hash } = new URL(await ann.getByLabel('Invitation link').inputValue());
  await ann.getByRole('link', { name: 'Board' }).click();
  await bob.goto(`${stage.bob.network.url}/join${hash}`);
  await signUp(bob, 'Bob');
  await button(bob, 'Accept invitation').click();
  await addIssue(bob, 'Mend the fence', 'The goat gets out.');
  await addIssue(bob, 'Plant tulips', 'Red ones.');
  await addIssue(bob, 'Buy a hose');
  await ann.getByText('#3').waitFor();
  await ann.waitForFunction('navigator.serviceWorker.controller !== null');
}, 240_000);
afterEach(() => expect(stage.complaints.splice(0)).toEqual([]));
afterAll(() => stage?.[Symbol.asyncDispose]());

async function cutAnnOff(): Promise<void> {
  await stage.ann.network.cut();
  await stateOf(ann).toContain('Offline');
}

async function bringAnnBack(): Promise<void> {
  await stage.ann.network.mend();
  await stateOf(ann).toEqual([]);
}

/** Resolves once a new WebSocket of the page carries an operation, and so has taken the place of any tunnel. */
function untilOnWebSocket(page: Page): Promise<void> {
  return new Promise((resolve) => {
    page.on('websocket', (socket) => {
      socket.on('framesent', ({ payload }) => {
        if (payload.includes('"type":"subscribe"')) resolve();
      });
    });
  });
}

async function inIssue(page: Page, title: string, act: () => Promise<unknown>): Promise<void> {
  await card(page, title).click();
  await act();
  await closeDialog(page);
}

const entriesIn = (page: Page) => page.getByRole('region', { name: 'Activity' }).getByRole('listitem');
const activityIn = (page: Page) => entriesIn(page).locator('p:first-child').allTextContents();

async function moveUp(page: Page, title: string, position: number): Promise<void> {
  await card(page, title).press('Space');
  await announced(page, 'You have lifted');
  await page.keyboard.press('ArrowUp');
  await announced(page, `Moved: To do, position ${position}`);
  await page.keyboard.press('Space');
  await announced(page, 'Dropped');
}

async function comment(page: Page, text: string): Promise<void> {
  await page.getByLabel('New comment').fill(text);
  await button(page, 'Comment').click();
}

describe('A user of the tracker who leaves while he types', { timeout: 120_000 }, () => {
  const input = (name: string) => bob.getByRole('textbox', { name, exact: true });
  async function typeAndGoBack(title: string, field: Locator, text: string): Promise<void> {
    await card(bob, title).click();
    await field.fill(text);
    await bob.goBack();
    await bob.getByRole('dialog').waitFor({ state: 'hidden' });
  }

  it('has saved a title and a label', async () => {
    await typeAndGoBack('Buy a hose', input('Title'), 'Buy a long hose');
    await typeAndGoBack('Buy a long hose', bob.getByPlaceholder('Add a label'), 'water');
    await card(ann, 'Buy a long hose').getByText('water').waitFor();

    await card(bob, 'Buy a long hose').click();
    await input('Title').fill('Buy a hose');
    await card(ann, 'Buy a hose').waitFor();
    await bob.getByPlaceholder('Add a label').fill('long');
    const asked = bob.waitForEvent('dialog');
    await bob.close({ runBeforeUnload: true });
    await (await asked).dismiss();
    await card(ann, 'Buy a hose').getByText('long').waitFor();
    await closeDialog(bob);
  });

  it('does not overwrite a title that arrived while he typed', async () => {
    await card(bob, 'Buy a hose').click();
    await input('Title').fill('Buy a hose ');
    await inIssue(ann, 'Buy a hose', () => setTitle(ann, 'Buy a can'));
    await card(bob, 'Buy a can').waitFor();

    await bob.keyboard.press('Backspace');
    await bob.keyboard.press('Enter');

    await button(bob, 'Keep Buy a can').waitFor();
    await button(bob, 'Keep Buy a hose').click();
    await bob.getByText('Conflict', { exact: true }).waitFor({ state: 'detached' });
    await closeDialog(bob);
  });

  it('finds his unsent comment and his new issue again', async () => {
    await typeAndGoBack('Buy a hose', input('New comment'), 'A green one');
    await button(bob, 'New issue').click();
    await input('Title').fill('Rake');
    await bob.reload();

    await button(bob, 'New issue').click();
    expect(await input('Title').inputValue()).toBe('Rake');
    await button(bob, 'Cancel').click();
    await inIssue(bob, 'Buy a hose', async () => expect(await input('New comment').inputValue()).toBe('A green one'));
  });
});

describe('A user of the tracker without a network', { timeout: 120_000 }, () => {
  it('starts the tracker in a browser that was closed', async () => {
    await stage.ann.network.cut();
    ann = await stage.ann.restart();

    await titlesIn(column(ann, 'To do')).toEqual(['Buy a hose', 'Plant tulips', 'Mend the fence']);
    await button(ann, 'Garden').waitFor();
    await stateOf(ann).toEqual(['Offline']);
    const cached = await ann.evaluate(`caches.keys().then((names) => Promise.all(names.map(async (name) =>
      (await (await caches.open(name)).keys()).map(({ url }) => new URL(url).pathname)))).then((all) => all.flat())`);
    expect(cached).toContain('/index.html');
    expect(cached).not.toContainEqual(expect.stringMatching(/^\/(graphql|api|attachments)/));
  });

  it('makes three changes, which wait through another restart', async () => {
    await addIssue(ann, 'Prune the pear tree');
    await inIssue(ann, 'Mend the fence', async () => {
      await setTitle(ann, 'Mend the old fence');
      await comment(ann, 'I have nails.');
      await ann.getByText('Not sent yet').waitFor();
      await ann.getByText('Files need a connection').waitFor();
    });
    await stateOf(ann).toEqual(['Offline', '3 changes waiting']);

    ann = await stage.ann.restart();

    await stateOf(ann).toEqual(['Offline', '3 changes waiting']);
    await card(ann, 'Prune the pear tree').getByText('No number yet').waitFor();
    await card(ann, 'Mend the old fence').getByRole('img', { name: 'Comments: 1' }).waitFor();
    await expectAccessible(ann);
    await pictures(ann, 'tracker-offline');
  });

  it('searches and filters her board, waiting changes too', async () => {
    await ann.getByLabel('Search issues').fill('GOAT ol');
    await titlesIn(ann).toEqual(['Mend the old fence']);
    await ann.getByLabel('Search issues').clear();
    await choose(ann, 'Filter by label', 'water');
    await titlesIn(ann).toEqual(['Buy a hose']);
    await choose(ann, 'Filter by assignee', 'Bob');
    await button(ann, 'Show all issues').click();
    await column(ann, 'To do').getByText('4', { exact: true }).waitFor();
  });

  it('edits the new issue, and sees it get its number and reach the other user', async () => {
    await inIssue(bob, 'Mend the fence', () => setTitle(bob, 'Replace the fence'));
    await moveUp(bob, 'Plant tulips', 1);
    await moveUp(ann, 'Plant tulips', 2);
    await card(ann, 'Prune the pear tree').click();
    await ann.getByPlaceholder('Add a label').fill('trees');
    await ann.keyboard.press('Enter');
    await comment(ann, 'Before March.');
    await typeAtEnd(ann, 'The long branch.');
    const onWebSocket = untilOnWebSocket(ann);

    await bringAnnBack();

    await ann.getByRole('dialog', { name: 'Issue #4' }).waitFor();
    expect(ann.url()).toMatch(/\/issues\/4$/);
    await closeDialog(ann);
    await inIssue(bob, 'Prune the pear tree', async () => {
      await descriptionIn(bob).toBe('The long branch.');
      await expect.poll(() => bob.getByRole('article').textContent()).toMatch(/Ann .*Before March\./);
    });
    await card(bob, 'Prune the pear tree').getByText('trees').waitFor();
    // A tunnel may win after a long outage. It would outlive her next cut, and keep her in the issue's room.
    await onWebSocket;
  });

  it('finds that her older edit has lost, and settles the conflict with one click', async () => {
    for (const page of [ann, bob]) {
      await card(page, 'Replace the fence').getByText('Conflict').waitFor();
      // Both have moved the tulips, too.
      expect(await page.getByText('Conflict', { exact: true }).count()).toBe(1);
    }
    await expectAccessible(bob);
    await card(ann, 'Replace the fence').click();
    const conflict = ann.getByRole('alert').filter({ hasText: 'Title: which one is right?' });
    await expect.poll(() => conflict.textContent()).toMatch(/Replace the fence.*Shown.*Mend the old fence/);
    const [later = '', earlier = ''] = await Promise.all(
      (await conflict.locator('time').all()).map(async (time) => String(await time.getAttribute('datetime'))),
    );
    expect(Date.parse(earlier)).toBeLessThan(Date.parse(later));
    await expectAccessible(ann);
    await pictures(ann, 'tracker-conflict');

    await button(ann, 'Keep Mend the old fence').click();

    for (const page of [ann, bob]) {
      await card(page, 'Mend the old fence').waitFor();
      await page.getByText('Conflict', { exact: true }).waitFor({ state: 'detached' });
    }
  });

  it("sees who else views an issue, and the other's cursor as both type", async () => {
    await card(bob, 'Mend the old fence').click();
    await ann.getByText('Bob is here').waitFor();
    await bob.getByText('Ann is here').waitFor();

    await editor(ann).press('Control+Home');
    await Promise.all([ann.keyboard.type('Urgent! '), typeAtEnd(bob, ' Again.')]);

    for (const page of [ann, bob]) await descriptionIn(page).toBe('Urgent! The goat gets out. Again.');
    await editor(ann).getByText('Bob').waitFor();
    await editor(bob).getByText('Ann').waitFor();
    for (const page of [ann, bob]) await expectAccessible(page);
    await pictures(bob, 'tracker-typing');
  });

  it('types on while she is cut off, and both get all words', async () => {
    await cutAnnOff();
    await bob.getByText('Ann is here').waitFor({ state: 'hidden' });
    await ann.keyboard.type('Really. ');
    await bob.keyboard.type(' And again.');

    await bringAnnBack();

    for (const page of [ann, bob])
      await descriptionIn(page).toBe('Urgent! Really. The goat gets out. Again. And again.');
    await bob.getByText('Ann is here').waitFor();
    await closeDialog(ann);
    await bob.getByText('Ann is here').waitFor({ state: 'hidden' });
    await closeDialog(bob);
  });

  it('edits a description that she has never opened, which is sent though she does not open it again', async () => {
    await inIssue(bob, 'Plant tulips', () => typeAtEnd(bob, ' And yellow.'));
    await ann.getByLabel('Search issues').fill('yellow.');
    await titlesIn(ann).toEqual(['Plant tulips']);
    await cutAnnOff();
    await inIssue(ann, 'Plant tulips', () => typeAtEnd(ann, ' No purple.'));
    ann = await stage.ann.restart();
    await stateOf(ann).toEqual(['Offline', '1 change waiting']);

    await bringAnnBack();

    await bob.getByLabel('Search issues').fill('purple.');
    await titlesIn(bob).toEqual(['Plant tulips']);
    await inIssue(bob, 'Plant tulips', () => descriptionIn(bob).toBe('Red ones. And yellow. No purple.'));
    await bob.getByLabel('Search issues').clear();
  });

  it('gets back what she wrote in an issue that was deleted meanwhile, until she dismisses it', async () => {
    await cutAnnOff();
    await inIssue(ann, 'Buy a hose', async () => {
      await setTitle(ann, 'Buy a long hose');
      await typeAtEnd(ann, 'Thirty metres.');
      await comment(ann, 'The green one.');
    });
    await card(bob, 'Buy a hose').click();
    await button(bob, 'Delete issue').click();
    await button(bob, 'Delete').click();
    const issues = () => stage.site.replicas[0].ask('{ issues { totalCount } }', {}, asAnn);
    const asAnn = { authorization: `Bearer ${await ann.evaluate(`localStorage.getItem('tracker.token')`)}` };
    await expect.poll(async () => (await issues()).data).toEqual({ issues: { totalCount: 3 } });

    await bringAnnBack();
    await ann.reload();

    const refused = ann.getByRole('region', { name: 'Refused changes' });
    for (const words of ['Title: Buy a long hose', 'Description: Thirty metres.', 'Comment: The green one.'])
      await refused.getByText(words).waitFor();
    await refused.getByText('Your change to “Buy a hose” was not saved').first().waitFor();
    await titlesIn(ann).toHaveLength(3);
    await expectAccessible(ann);
    await pictures(ann, 'tracker-refused');
    for (const left of [2, 1, 0]) {
      await button(refused, 'Dismiss').first().click();
      await expect.poll(() => refused.getByRole('alert').count()).toBe(left);
    }
  });

  it('keeps her board and her changes when her token expires, and sends them after she signs in', async () => {
    const token = String(await ann.evaluate(`localStorage.getItem('tracker.token')`));
    const expired = await new SignJWT({ sub: decodeJwt(token).sub ?? '' })
      .setProtectedHeader({ alg: 'HS256' })
      .setExpirationTime('1 day ago')
      .sign(Buffer.from(jwtSecret));
    await ann.evaluate(`localStorage.setItem('tracker.token', '${expired}')`);
    await ann.reload();
    await ann.getByText('Your session has expired').waitFor();
    await addIssue(ann, 'Rake the leaves');
    await stateOf(ann).toEqual(['1 change waiting']);
    await expectAccessible(ann);
    await pictures(ann, 'tracker-expired');

    await button(ann, 'Sign in again').click();
    await ann.getByLabel('Password', { exact: true }).fill('the password of Ann');
    await button(ann, 'Sign in').click();

    for (const page of [bob, ann]) await card(page, 'Rake the leaves').getByText('#5').waitFor();
  });

  it('sees her waiting changes in two tabs, and has no conflict with herself', async () => {
    await cutAnnOff();
    await using tab = await ann.context().newPage();
    await tab.goto(ann.url());
    await inIssue(tab, 'Rake the leaves', async () => {
      await setTitle(tab, 'Rake some leaves');
      await comment(tab, 'From the second tab.');
    });
    await card(ann, 'Rake some leaves').getByRole('img', { name: 'Comments: 1' }).waitFor();
    await inIssue(ann, 'Rake some leaves', () => setTitle(ann, 'Rake all leaves'));
    await stateOf(tab).toEqual(['Offline', '3 changes waiting']);

    await bringAnnBack();

    for (const page of [bob, tab])
      await card(page, 'Rake all leaves').getByRole('img', { name: 'Comments: 1' }).waitFor();
    expect(await bob.getByText('Conflict', { exact: true }).count()).toBe(0);
  });

  it('learns that an issue was not deleted, because somebody has commented on it meanwhile', async () => {
    await cutAnnOff();
    await card(ann, 'Rake all leaves').click();
    await button(ann, 'Delete issue').click();
    await button(ann, 'Delete').click();
    await inIssue(bob, 'Rake all leaves', () => comment(bob, 'I will do it.'));
    const asBob = { authorization: `Bearer ${await bob.evaluate(`localStorage.getItem('tracker.token')`)}` };
    const comments = () => stage.site.replicas[0].ask('{ comments { nodes { text } } }', {}, asBob);
    await expect.poll(async () => JSON.stringify((await comments()).data)).toContain('I will do it.');

    await bringAnnBack();

    await ann.getByText('It was not deleted').waitFor();
    await button(ann, 'Undo').waitFor({ state: 'hidden' });
    await card(ann, 'Rake all leaves').getByRole('img', { name: 'Comments: 2' }).waitFor();
    await button(ann, 'Dismiss').click();
  });

  it('sees who changed what, with both times of her offline edit and without the typing', async () => {
    await addIssue(ann, 'Dig a pond');
    await card(bob, 'Dig a pond').click();
    await cutAnnOff();
    await card(ann, 'Dig a pond').click();
    await ann.getByText('The latest activity shows when you are online.').waitFor();
    await setTitle(ann, 'Dig a <b>lake</b>');
    await stateOf(ann).toContain('1 change waiting');
    // By then, the description that she has never loaded reports that the server does not answer.
    const late = Date.now() + longestQuietWait + 500;
    await choose(bob, 'Status', 'Done');
    await choose(bob, 'Assignee', 'Ann');
    await bob.getByPlaceholder('Add a label').fill('water');
    await bob.keyboard.press('Enter');
    await typeAtEnd(bob, 'Two metres deep, with a shallow end for frogs.');
    await expect.poll(Date.now).toBeGreaterThan(late);
    await stateOf(ann).toContain('Offline');
    expect(await ann.getByText('The page cannot synchronize').count()).toBe(0);

    await bringAnnBack();

    for (const page of [ann, bob])
      await expect
        .poll(() => activityIn(page))
        .toEqual([
          'Ann renamed it from “Dig a pond” to “Dig a <b>lake</b>”',
          'Bob added the label “water”',
          'Bob assigned Ann',
          'Bob moved it from To do to Done',
          'Ann opened the issue',
        ]);
    expect(await entriesIn(bob).first().textContent()).toMatch(/Made offline .+ · Arrived .+/);
    await entriesIn(ann).last().scrollIntoViewIfNeeded();
    await expectAccessible(ann);
    await pictures(ann, 'activity');
  });

  it("deletes an issue, and undoes that once she is back, with Bob's comment, file and description", async () => {
    await comment(bob, 'I have a spade.');
    const chooser = bob.waitForEvent('filechooser');
    await button(bob, 'Attach files').click();
    await (await chooser).setFiles({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('Round') });
    await ann.getByText('plan.txt').waitFor();
    await cutAnnOff();
    await button(ann, 'Delete issue').click();
    await button(ann, 'Delete').click();
    await ann.getByText('Deleted. You can undo this when you are online.').waitFor();
    await pictures(ann, 'deleted-offline');
    await bringAnnBack();
    await bob.getByText('There is no such issue').waitFor();
    await expectAccessible(ann);
    await pictures(ann, 'deleted');

    await button(ann, 'Undo').click();

    await expect.poll(() => bob.getByRole('article').textContent()).toMatch(/Bob .*I have a spade\./);
    await bob.getByText('plan.txt').waitFor();
    await descriptionIn(bob).toBe('Two metres deep, with a shallow end for frogs.');
    await expect
      .poll(async () => (await activityIn(bob)).slice(0, 2))
      .toEqual(['Ann restored the issue', 'Ann deleted the issue']);
    await button(ann, 'Undo').waitFor({ state: 'hidden' });
    await closeDialog(bob);
  });

  it('is told in both tabs that her storage is full, and loses nothing', async () => {
    await stage.ann.network.cut();
    const { origin } = new URL(ann.url());
    // Chromium remembers for half a minute that there is room, so the quota must be set before a page asks.
    let tools: CDPSession | undefined;
    ann = await stage.ann.restart(async (page) => {
      tools = await page.context().newCDPSession(page);
      await tools.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 1 });
    });
    await using tab = await ann.context().newPage();
    await tab.goto(ann.url());
    const warningIn = (page: Page) => page.getByText('This browser cannot store your changes');
    await button(ann, 'New issue').click();
    await ann.getByLabel('Title').fill('Oil the gate');
    await button(ann, 'Create issue').click();
    await ann.getByText('That did not work').waitFor();
    await inIssue(tab, 'Plant tulips', () => typeAtEnd(tab, ' Soon.'));
    for (const page of [ann, tab]) await warningIn(page).waitFor();
    await pictures(ann, 'tracker-full');

    await bringAnnBack();
    await inIssue(bob, 'Plant tulips', () => descriptionIn(bob).toMatch(/No purple\. Soon\.$/));

    await cutAnnOff();
    expect(await card(ann, 'Oil the gate').count()).toBe(0);
    await tools?.send('Storage.overrideQuotaForOrigin', { origin });
    // The dialog has kept her words.
    await button(ann, 'Create issue').click();
    await card(tab, 'Oil the gate').waitFor();
    await warningIn(ann).waitFor({ state: 'hidden' });
    await ann.reload();
    await bringAnnBack();
    await card(bob, 'Oil the gate').waitFor();
  });

  it('keeps a waiting change when the browser closes and empties its databases', async () => {
    await cutAnnOff();
    await addIssue(ann, 'Fetch straw');
    const tools = await ann.context().newCDPSession(ann);

    await tools.send('Storage.clearDataForOrigin', { origin: new URL(ann.url()).origin, storageTypes: 'indexeddb' });
    await addIssue(ann, 'Fetch hay');
    await ann.reload();
    await stage.ann.network.mend();

    for (const page of [bob, ann]) for (const title of ['Fetch straw', 'Fetch hay']) await card(page, title).waitFor();
  });

  it('gets back what he wrote if he was removed meanwhile, also with no workspace left', async () => {
    await stage.bob.network.cut();
    await addIssue(bob, 'Paint the shed');
    await stateOf(bob).toEqual(['Offline', '1 change waiting']);
    await ann.getByRole('link', { name: 'Members' }).click();
    await button(ann, 'Remove Bob').click();
    await button(ann, 'Remove').click();
    await ann.getByRole('link', { name: 'Board' }).click();
    const asBob = { authorization: `Bearer ${await bob.evaluate(`localStorage.getItem('tracker.token')`)}` };
    const issues = () => stage.site.replicas[1].ask('{ issues { totalCount } }', {}, asBob);
    await expect.poll(async () => (await issues()).data).toEqual({ issues: { totalCount: 0 } });

    await stage.bob.network.mend();
    await bob.getByRole('link', { name: 'Go to your workspaces' }).click();

    await bob.getByRole('heading', { name: 'Create a workspace' }).waitFor();
    const words = bob.getByRole('region', { name: 'Refused changes' }).getByText('Title: Paint the shed');
    // A click needs the words to be in view, and not covered.
    await words.click();
    await expectAccessible(bob);
  });

  it('founds a workspace with its owner and an issue, which all wait through a restart', async () => {
    await button(bob, 'Dismiss').click();
    await stage.bob.network.cut();
    await bob.getByLabel('Workspace name').fill('Shed');
    await button(bob, 'Create workspace').click();
    await addIssue(bob, 'Buy paint');
    bob = await stage.bob.restart();
    await stateOf(bob).toEqual(['Offline', '2 changes waiting']);
    await button(bob, 'Shed').waitFor();

    await stage.bob.network.mend();

    await card(bob, 'Buy paint').getByText('#1').waitFor();
  });

  it('is warned before she signs out with a waiting change, and leaves nothing in the browser', async () => {
    await ann.context().setOffline(true);
    await addIssue(ann, 'Feed the goat');
    await stateOf(ann).toEqual(['Offline', '1 change waiting']);
    await ann.getByRole('button', { name: 'Your account' }).click();
    await ann.getByRole('menuitem', { name: 'Sign out' }).click();
    await ann.getByText('You will lose 1 change').waitFor();

    await button(ann.getByRole('dialog'), 'Sign out').click();

    await ann.getByRole('heading', { name: 'Sign in to Tracker' }).waitFor();
    expect(await ann.evaluate('indexedDB.databases()')).toEqual([]);
    expect(await ann.evaluate('Object.keys(localStorage).filter((key) => !key.startsWith("mantine"))')).toEqual([]);
    await ann.getByLabel('Email').fill('ann@example.com');
    await ann.getByLabel('Password', { exact: true }).fill('the password of Ann');
    await button(ann, 'Sign in').click();
    await ann.getByText('This needs the server').waitFor();
  });
});

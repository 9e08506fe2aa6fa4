/** A page without a token belongs to nobody once a second user has signed in under its `offline` name. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { clearStored } from '../../../clients/outbox/clear-stored.ts';
import { Copies } from '../../../clients/tanstack-db/copies.ts';
import { StoredTexts } from '../../../clients/yjs/stored-texts.ts';
import { closeWorld, openWorld } from './world.ts';

const [ann, bob] = ['subject ann', 'subject bob'] as const;
const quiet = () => undefined;

const pages = {
  'TanStack DB': () => {
    const copies = new Copies('notes app', quiet);
    return { resident: () => copies.resident(), claim: copies.of.bind(copies) };
  },
  Yjs: () => new StoredTexts('texts app', quiet),
};

function fillDisk() {
  vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(() => {
    throw new DOMException('the disk is full', 'QuotaExceededError');
  });
}

beforeAll(openWorld);
afterAll(closeWorld);
beforeEach(() => {
  const items: Record<string, string> = Object.create({
    getItem: (name: string) => items[name] ?? null,
    setItem: (name: string, value: string) => Reflect.set(items, name, value),
    removeItem: (name: string) => Reflect.deleteProperty(items, name),
  });
  vi.stubGlobal('localStorage', items);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await clearStored('app');
  vi.unstubAllGlobals();
});

describe.each(Object.entries(pages))('%s', (_, openPage) => {
  const residentOfNextPage = async () => (await openPage().resident()) ?? 'nobody';
  async function pageAfterAnn() {
    await openPage().claim(ann);
    const page = openPage();
    expect(await page.resident()).toBe(ann);
    return page;
  }

  it('knows of the second user at once, also without localStorage', async () => {
    vi.stubGlobal('localStorage', undefined);
    const [page, otherTab] = [await pageAfterAnn(), await pageAfterAnn()];
    void page.claim(bob);
    expect((await otherTab.resident()) ?? 'nobody').toBe('nobody');
  });

  it('knows of the second user if IndexedDB has not taken the claim, until clearStored', async () => {
    const page = await pageAfterAnn();
    fillDisk();
    await page.claim(bob);
    expect(await residentOfNextPage()).toBe('nobody');
    await clearStored('app');
    expect(Object.keys(localStorage)).toEqual([]);
  });

  it('gives a cleared name to the next user, though a tab of the first is still open', async () => {
    const openTab = await pageAfterAnn();
    await clearStored('app');
    await openTab.claim(bob);
    await openPage().claim(bob);
    expect(await residentOfNextPage()).toBe(bob);
  });

  it('stays with a single user whose disk is full', async () => {
    const page = await pageAfterAnn();
    fillDisk();
    await page.claim(ann);
    expect(await residentOfNextPage()).toBe(ann);
  });

  it('leaves nothing in localStorage once IndexedDB has the claim', async () => {
    await (await pageAfterAnn()).claim(bob);
    expect([await residentOfNextPage(), Object.keys(localStorage)]).toEqual(['nobody', []]);
  });
});

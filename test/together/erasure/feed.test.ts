/** What the reader of a feed learns of erasures, if rules hide some documents. */
import { isDeepStrictEqual } from 'node:util';
import { beforeEach, expect, it } from 'vitest';
import { claim, collection, defineCollections, feed, id, signedIn } from '../../../definitions/language.ts';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { spokeSecret } from '../../server/identity/tokens.ts';
import { user } from '../../server/sinks/site.ts';
import { openSite, type Site } from '../../server/sinks/world-site.ts';
import { openWorld, settled, until } from '../../world/present.ts';

beforeEach(openWorld);

const cards = defineCollections(
  { cards: collection('Card', { owner: id() }, { access: { read: signedIn({ owner: { eq: claim('sub') } }) } }) },
  { sinks: { cards: feed({ collections: ['cards'], read: signedIn }) }, spokes: { shop: { cards: { read: true } } } },
);

interface Line {
  readonly changes: readonly { readonly id: string; readonly mark?: string }[];
  readonly erasedMarks?: readonly string[];
}

async function pull({ url }: Site, query = 'marks=true'): Promise<readonly Line[]> {
  const response = await fetch(`${url}/events/cards?${query}`, { headers: await user('ada') });
  return (await response.text()).split('\n').flatMap((line) => (line === '' ? [] : JSON.parse(line)));
}

const give = (site: Site, card: string, owner: string) =>
  site.run(`mutation { upsertCard(card: { _id: "${card}", owner: "${owner}" }) { __typename } }`);

async function erase(site: Site, card: string) {
  const asked = `(collection: "cards", id: "${card}") { state }`;
  await site.run(`mutation { erase${asked} }`);
  // A replica that has just started listens for its peers before it forgets, and the site is quiet meanwhile.
  await until(async () => isDeepStrictEqual(await site.run(`{ erasure${asked} }`), { erasure: { state: 'DONE' } }));
}

it('names each erased document by the mark that it came with, also after a restart', async () => {
  const site = await openSite(cards);
  for (const card of ['held', 'moved', 'stays']) await give(site, card, 'ada');
  const [held, moved, stays] = (await pull(site)).map(({ changes }) => changes[0]?.mark);
  await give(site, 'moved', 'bob');
  await site.server.restart();

  for (const card of ['held', 'moved']) await erase(site, card);

  expect(await pull(site)).toMatchObject([
    { changes: [{ id: 'stays', mark: stays }] },
    { changes: [], erasedMarks: [held] },
    { changes: [], erasedMarks: [moved] },
  ]);
  expect(new Set([held, moved, stays]).size).toBe(3);
});

it('reaches the reader at a spoke', async () => {
  const hub = await openSite(cards);
  const HUB_TOKEN = await signSpokeToken({ name: 'east', kind: 'shop', claims: {} }, spokeSecret);
  const spoke = await openSite(cards, { HUB_URL: hub.url, HUB_TOKEN });
  await give(hub, 'held', 'ada');
  await settled();
  expect(await pull(spoke)).toHaveLength(1);
  const mark = (await pull(spoke))[0]?.changes[0]?.mark;

  await erase(hub, 'held');

  await settled();
  expect(await pull(spoke)).toMatchObject([{ changes: [], erasedMarks: [mark] }]);
});

it('tells neither the name nor the past of a hidden document, and nobody can compute its mark', async () => {
  const [site, other] = [await openSite(cards), await openSite(cards)];
  await give(other, 'hidden', 'ada');
  for (const owner of ['bob', 'eve']) await give(site, 'hidden', owner);

  await erase(site, 'hidden');

  const [lines, again] = await Promise.all([pull(site), pull(site)]);
  const text = expect.any(String);
  expect(lines).toEqual([{ id: text, time: text, cursor: text, subject: null, changes: [], erasedMarks: [text] }]);
  expect(again).toEqual(lines);
  expect(lines[0]?.erasedMarks).not.toContain((await pull(other))[0]?.changes[0]?.mark);
  expect(await pull(site, '')).toEqual([]);
  expect(await pull(site, 'marks=yes')).toMatchObject([{ errors: [{ extensions: { code: 'BAD_USER_INPUT' } }] }]);
});

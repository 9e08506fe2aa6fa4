/** The device's story in Firefox and WebKit. The scenes of a browser build on each other. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { asAdmin, closedSite, type Member, upsert } from '../../clients/adapters/members.ts';
import { admit, linkTo, newMember } from '../../clients/device/site.ts';
import { bearer } from '../../server/identity/tokens.ts';
import { openServer } from '../../servers/tideline.ts';
import { servePage } from '../bundled-page.ts';
import { startGateway } from '../gateway.ts';
import { type Desktop, openDesktop } from './desktop.ts';
import { firefox, webKit } from './engines.ts';
import type { RemoteTab } from './remote-tab.ts';

const served = await servePage('test/browser/engines/page.ts');
const server = await openServer({
  ...closedSite,
  COLLECTIONS: join(import.meta.dirname, 'collections.ts'),
  CORS_ORIGINS: served.url,
});
const line = await linkTo(server);
const gateway = await startGateway([server], 1_000_000);
afterAll(async () => {
  for (const opened of [gateway, line, server, served]) await opened[Symbol.asyncDispose]();
});

const rows = 2_000;
/** Of each row, which no compression makes smaller. */
const noiseBytes = 400;
const words = ['Überdruck', 'valve', 'École', 'pump', 'Straße', 'ecology', '東京'];

beforeAll(async () => {
  const cards = Array.from({ length: rows }, (_, at) => ({
    _id: `card${at}`,
    board: 'board',
    title: `${words[at % 7]} ${words[at % 5]} ${at}`,
    text: createHash('shake256', { outputLength: noiseBytes }).update(String(at)).digest('base64'),
  }));
  await upsert(server, 'boards', { _id: 'board' });
  await asAdmin(server, 'mutation ($cards: [CardInput!]!) { upsertCards(documents: $cards) { __typename } }', {
    cards,
  });
});

const received = () => line.answered.http + line.answered.webSocket;

async function addMember(): Promise<Member> {
  const member = await newMember('ann');
  await admit(server, 'board', member);
  return member;
}

async function onDevice(tab: RemoteTab, document: string, variables = {}) {
  const { data, errors, extensions } = await tab.call('execute', document, variables);
  expect([errors, extensions.source]).toEqual([undefined, 'device']);
  return data;
}

describe.each([
  { name: 'Firefox', engine: firefox, isPrivate: false, card: 'card1' },
  { name: 'Firefox in private mode', engine: firefox, isPrivate: true, card: 'card2' },
  { name: 'WebKit', engine: webKit, isPrivate: false, card: 'card3' },
  { name: 'WebKit in private mode', engine: webKit, isPrivate: true, card: 'card4' },
])('$name', ({ engine, isPrivate, card }) => {
  let desktop: Desktop;
  let tab: RemoteTab;
  let otherTab: RemoteTab;
  let member: Member;
  let photo: { readonly id: string; readonly sha256: string };

  beforeAll(async () => {
    line.heal();
    member = await addMember();
    desktop = await openDesktop(engine, isPrivate, served.url);
    [tab, otherTab] = desktop.tabs;
    await desktop.start();
  });
  afterAll(() => desktop?.[Symbol.asyncDispose]());

  const vote = (by: number) => `mutation { updateCard(id: "${card}", increment: { votes: ${by} }) { __typename } }`;
  const votes = `{ card(id: "${card}") { votes } }`;
  const open = (which: RemoteTab, port = line.port) =>
    which.call('open', `http://127.0.0.1:${port}/graphql`, member.token);

  async function reload(port?: number): Promise<void> {
    await tab.call('reload');
    await open(tab, port);
  }

  it('goes on with its first load after a reload', async () => {
    const frozen = line.freezeAfter(0.85 * rows * noiseBytes);
    await open(tab);
    await frozen;
    await expect.poll(async () => (await tab.call('status')).loading?.loaded).toBeGreaterThan(rows / 2);
    expect((await tab.call('status')).loading?.total).toBe(rows);

    line.cut();
    await tab.call('reload');
    const before = received();
    line.heal();
    await open(tab);
    await tab.call('synced');

    expect(received() - before).toBeLessThan(0.75 * rows * noiseBytes);
    expect(await onDevice(tab, '{ cards { totalCount } }')).toEqual({ cards: { totalCount: rows } });
  });

  it.for(['uberdruck', 'valve eco', 'STRASSE', '東京'])(
    'finds "%s" as the server does, page by page',
    async (search) => {
      const query = `query ($search: String, $after: String) {
      cards(search: $search, first: 20, after: $after) { totalCount nodes { _id } pageInfo { endCursor } }
    }`;
      const first = await server.ask(query, { search }, bearer(member.token));
      const after = /"endCursor":"(.+?)"/.exec(JSON.stringify(first.data))?.[1];
      const second = await server.ask(query, { search, after }, bearer(member.token));

      expect(second.data).toMatchObject({ cards: { nodes: { length: 20 } } });
      expect(await onDevice(tab, query, { search })).toEqual(first.data);
      expect(await onDevice(tab, query, { search, after })).toEqual(second.data);
    },
  );

  it('keeps an offline mutation and a photo across a reload, and makes its thumbnail', async () => {
    line.cut();
    await onDevice(tab, vote(1));
    photo = await tab.call('takePhoto');
    await onDevice(tab, `mutation { updateCard(id: "${card}", set: { photo: "${photo.id}" }) { __typename } }`);

    await reload();

    expect(await onDevice(tab, votes)).toEqual({ card: { votes: 1 } });
    expect(await tab.call('status')).toMatchObject({ isConnected: false, waiting: 2 });
    expect(await tab.call('sizeOfThumbnail', photo.id, 100)).toEqual([100, 50]);
  });

  it('shows the writes of two offline tabs in both', async () => {
    await open(otherTab);

    await onDevice(otherTab, vote(2));
    await onDevice(tab, vote(4));

    for (const each of desktop.tabs) await expect.poll(() => onDevice(each, votes)).toEqual({ card: { votes: 7 } });
  });

  it('delivers each write once after the leading tab was killed', async () => {
    await desktop.kill(otherTab);

    line.heal();
    await tab.call('synced');

    expect(await asAdmin(server, `{ card(id: "${card}") { votes photo { id sha256 } } }`)).toEqual({
      card: { votes: 7, photo },
    });
  });

  it('loads, writes and hears of writes without WebSockets', async () => {
    member = await addMember();
    await reload(gateway.port);
    await tab.call('synced');

    expect(await tab.call('execute', vote(8))).not.toHaveProperty('errors');
    await tab.call('synced');
    await asAdmin(server, vote(16));

    await expect.poll(() => onDevice(tab, votes)).toEqual({ card: { votes: 31 } });
    expect(await asAdmin(server, votes)).toEqual({ card: { votes: 31 } });
    expect((await tab.call('status')).error).toBeUndefined();
  });

  it("downloads a colleague's photo", async () => {
    member = await addMember();
    await reload();
    await tab.call('synced');

    expect(await tab.call('hashOfFile', photo.id)).toBe(photo.sha256);
  });

  it(`keeps ${isPrivate ? 'nothing' : 'rows, files and an unsent write'} when the browser is killed`, async () => {
    line.cut();
    await onDevice(tab, vote(32));
    const shown = await onDevice(tab, votes);

    await desktop.start();
    await open(tab);

    if (isPrivate)
      return expect(await tab.call('execute', votes)).toMatchObject({
        errors: [{ extensions: { code: 'NOT_SYNCED' } }],
      });
    expect(await onDevice(tab, votes)).toEqual(shown);
    expect(await tab.call('hashOfFile', photo.id)).toBe(photo.sha256);
    line.heal();
    await tab.call('synced');
    expect(await asAdmin(server, votes)).toEqual(shown);
  });
});

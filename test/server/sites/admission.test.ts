/** Who may link to a hub, and what a spoke that misbehaves can do to it. */
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair } from 'jose';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { decodeMessage, encodeMessage, linkFormat } from '../../../replica/sites/messages.ts';
import { timers } from '../../../replica/store/machine.ts';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { erasesHeader } from '../../../server/sites/hub-settings.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { type HubSite, openHub, type SpokeSite } from '../../servers/sites.ts';
import { spokeSecret } from '../identity/tokens.ts';
import {
  asAdmin,
  asUser,
  errorsOf,
  healthAt,
  idsAt,
  order,
  ordering,
  quickRetries,
  recordingLogger,
  secrets,
} from './shop.ts';

const logger = recordingLogger();
let hub: HubSite;
let honest: SpokeSite;
beforeAll(async () => {
  hub = await openHub({ environment: secrets, system: { logger, linkLimits: { messagesPerSecond: 200 } } });
  honest = await hub.openSpoke('store-1');
});
afterAll(async () => {
  await honest[Symbol.asyncDispose]();
  await hub[Symbol.asyncDispose]();
});

/** @returns the open socket, or the status and the text of the refusal */
function call(
  { url }: { readonly url: string },
  authorization: string,
  more: object = { [erasesHeader]: '1' },
): Promise<WebSocket | string> {
  const socket = new WebSocket(`${url}/link`, { headers: { authorization, ...more } });
  onTestFinished(() => socket.terminate());
  return new Promise((resolve) => {
    socket.on('error', ({ message }) => resolve(message));
    socket.once('open', () => resolve(socket));
    socket.once('unexpected-response', async (_, answer) => resolve(`${answer.statusCode} ${await text(answer)}`));
  });
}

async function linkAs(name: string, at = hub): Promise<WebSocket> {
  const socket = await call(at, `Bearer ${await at.tokenOf(name)}`);
  if (typeof socket === 'string') throw new Error(socket);
  return socket;
}

const signed = async (claims: Record<string, string | number>, secret: string | undefined, kind = 'shop') =>
  `Bearer ${await signSpokeToken({ name: 'store-2', kind, claims }, secret)}`;

describe('S22: a hub', () => {
  const store = { store: '2' };

  it.each<[string, () => Promise<string>, RegExp]>([
    ['no token', async () => '', /^401 the token is not one of a spoke/],
    ["a user's token", async () => (await asUser('store-2')).authorization, /^401 the token is not one of a spoke/],
    ["the admin's secret", async () => asAdmin.authorization, /^401 the token is not one of a spoke/],
    ["another hub's token", () => signed(store, 'the secret of some other hub, 32 long'), /^401 .* is not signed with/],
    ['a token without a signature', () => signed(store, undefined), /^401 the token is not signed with/],
    ['an expired token', () => signed({ ...store, exp: 1 }, spokeSecret), /^401 .* has expired: make a new/],
    ['a token without its claim', () => signed({}, spokeSecret), /^403 the token lacks the claim store/],
    ['a kind that is not defined', () => signed(store, spokeSecret, 'ship'), /^403 .* have no spoke ship/],
  ])('refuses %s, and logs that once without the token', async (_, authorizationOf, refusal) => {
    const authorization = await authorizationOf();

    const answers = [await call(hub, authorization), await call(hub, authorization)];

    expect(answers).toEqual([expect.stringMatching(refusal), expect.stringMatching(refusal)]);
    expect(logger.about(String(answers[0]).slice(4))).toHaveLength(1);
    expect(logger.about('eyJ')).toEqual([]);
  });

  it("does not take a spoke's token for a user's", async () => {
    const authorization = `Bearer ${await hub.tokenOf('store-2')}`;

    expect(await errorsOf(hub, '{ orders { totalCount } }', { authorization })).toEqual([
      expect.stringContaining('the token is refused'),
    ]);
  });

  it('ends a link whose token expires', async () => {
    let late = 0;
    await using own = await openHub({ system: { timers: { ...timers, now: () => timers.now() + late } } });
    const socket = await call(own, await signed({ ...store, exp: Date.now() / 1_000 + 3_600 }, undefined));
    if (typeof socket === 'string') throw new Error(socket);

    late = 7_200_000;

    const [message] = await once(socket, 'message');
    expect(decodeMessage(message)).toEqual({ kind: 'ended', problem: expect.stringContaining('store-2 has expired') });
  });

  it('that verifies its users by a JWKS needs SPOKE_SECRET for its spokes', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'tideline-jwks-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const JWT_JWKS_FILE = join(folder, 'keys.json');
    const { publicKey } = await generateKeyPair('ES256');
    await writeFile(JWT_JWKS_FILE, JSON.stringify({ keys: [await exportJWK(publicKey)] }));
    const logger = recordingLogger();
    await using without = await openHub({ environment: { JWT_JWKS_FILE }, system: { logger } });
    await using own = await openHub({ environment: { JWT_JWKS_FILE, SPOKE_SECRET: secrets.JWT_SECRET } });

    expect(logger.about('warn: the hub has no secret for the tokens of spokes')).toHaveLength(1);
    expect(await call(without, await signed(store, undefined))).toMatch(/^403 .*set SPOKE_SECRET/);
    expect((await linkAs('store-2', own)).extensions).toBe('permessage-deflate');
  });

  it('is no spoke', async () => {
    expect(await call(honest, await signed(store, spokeSecret))).toMatch(/^403 this site is a spoke/);
  });

  it('bounds the links of a replica, and how often one spoke connects', async () => {
    const now = timers.now();
    const linkLimits = { spokes: 3, connectionsPerMinute: 2 };
    await using own = await openHub({ system: { linkLimits, timers: { ...timers, now: () => now } } });
    await linkAs('store-2', own);
    await linkAs('store-2', own);

    await expect(linkAs('store-2', own)).rejects.toThrow('429 store-2 has connected more than 2 times in a minute');
    await linkAs('store-3', own);
    await expect(linkAs('store-4', own)).rejects.toThrow('503 the replica of the hub has 3 spokes already');
  });

  it('keeps only a few sockets of a spoke that does not answer their closing', async () => {
    await using own = await openHub({ system: { linkLimits: { spokes: 2 * siteLimits.connections + 1 } } });

    for (let count = 0; count < 4 * siteLimits.connections; count += 1) (await linkAs('store-2', own)).pause();

    expect((await linkAs('store-3', own)).readyState).toBe(WebSocket.OPEN);
  });

  it('takes the plain offer of compression that a proxy may make in the place of a spoke', async () => {
    const headers = { authorization: `Bearer ${await hub.tokenOf('store-4')}`, [erasesHeader]: '1' };
    // ws takes false here, but its types do not.
    const perMessageDeflate: object = { clientMaxWindowBits: false };
    const socket = new WebSocket(`${hub.url}/link`, { headers, perMessageDeflate });
    onTestFinished(() => socket.terminate());

    await once(socket, 'open');

    expect(socket.extensions).toBe('permessage-deflate');
  });

  it('writes a refused token to the audit log, also that of a request for a file', async () => {
    await using folder = await temporaryFolder();
    const AUDIT_LOG = join(folder.path, 'audit.log');
    await using own = await openHub({ environment: { ...secrets, AUDIT_LOG } });

    expect((await fetch(`${own.url}/link/attachments/a`, { headers: await asUser('eve') })).status).toBe(401);
    await own.tideline.close();

    expect(await readFile(AUDIT_LOG, 'utf8')).toContain('UNAUTHENTICATED');
  });
});

describe('S22: a spoke that sends', () => {
  const hello = encodeMessage({ kind: 'hello', format: linkFormat });

  it.each<[string, (socket: WebSocket) => void, string]>([
    ['text', (socket) => socket.send('hello'), 'the spoke sent text'],
    ['nothing in a message', (socket) => socket.send(Buffer.alloc(0)), 'has ended'],
    ['random bytes', (socket) => socket.send(Buffer.alloc(999, 0xa7)), 'has ended'],
    ['half a message', (socket) => socket.send(hello.subarray(0, 1)), 'has ended'],
    ['a message out of its turn', (socket) => socket.send(encodeMessage({ kind: 'follow' })), 'out of its turn'],
    ['an unknown format', (socket) => socket.send(encodeMessage({ kind: 'hello', format: 999 })), 'upgrade the older'],
    [
      'a message that inflates past the limit',
      (socket) => socket.send(Buffer.alloc(siteLimits.pushMessageBytes + 1)),
      'Max payload size exceeded',
    ],
    [
      'a forged line for the log',
      (socket) => socket.send(encodeMessage({ kind: 'ended', problem: 'a\nforged' })),
      'a\\u000aforged',
    ],
  ])('%s loses its own link, and no other', async (what, send, problem) => {
    const name = `bad-${what.length}${problem.length}`;
    const socket = await linkAs(name);

    send(socket);

    await once(socket, 'close');
    await expect.poll(() => logger.about(`"${name}"`).at(-1)).toContain(problem);
    await order(honest, name, '1');
    await expect.poll(() => idsAt(hub)).toContain(name);
    expect(logger.about('error: ')).toEqual([]);
    expect(logger.about('"store-1"')).toEqual([expect.stringContaining('a spoke is connected')]);
  });

  it('too many messages is read at the allowed rate', async () => {
    const socket = await linkAs('store-3');
    const began = performance.now();

    for (let count = 0; count < 300; count += 1) socket.pong();
    socket.ping();
    await once(socket, 'pong');
    socket.send(hello);

    // 200 a second, of which the first second's are free.
    await once(socket, 'message');
    expect(performance.now() - began).toBeGreaterThan(450);
  });

  it('too many bytes is read at the allowed rate, however well they compress', async () => {
    await using own = await openHub({ system: { linkLimits: { bytesPerSecond: 20_000 } } });
    await using spoke = await own.openSpoke('store-3');
    const began = performance.now();

    await errorsOf(spoke, ordering('long', '3').replace('store:', `item: "${'a'.repeat(30_000)}", store:`));
    await expect.poll(() => idsAt(own)).toEqual(['long']);
    await order(spoke, 'next', '3');

    await expect.poll(() => idsAt(own)).toEqual(['long', 'next']);
    expect(performance.now() - began).toBeGreaterThan(450);
    expect(spoke.link.asked).toBeLessThan(10_000);
  });
});

it('a new site cannot link under a name that is in use, until the other has gone', async () => {
  allowLoggedError('the hub refused the link');
  const logger = recordingLogger();
  const system = { logger, linkLimits: { pingMilliseconds: 100, silentPings: 10 } };
  await using hub = await openHub({ system });
  await using first = await hub.openSpoke('store-5');
  await using second = await hub.openSpoke('store-5', { isReady: false, system: { linkLimits: quickRetries } });

  await expect
    .poll(() => healthAt(second))
    .toMatchObject({ ready: false, problem: expect.stringContaining('another site is linked as store-5') });
  first.link.cut();
  await second.tideline.ready;

  // Neither can change its name any more, so both sync.
  first.link.heal();
  await order(first, 'of-first', '5');
  await order(second, 'of-second', '5');
  for (const site of [first, second]) await expect.poll(() => idsAt(site)).toEqual(['of-first', 'of-second']);
  await expect.poll(() => logger.about('warn: another site is linked as store-5')).toHaveLength(1);
});

it('S22: JWT_SECRET may sign the token of a spoke that lacks it, and a spoke that has it does not start', async () => {
  await using office = await openHub({ environment: { ...secrets, SPOKE_SECRET: '' } });

  await expect(office.openSpoke('store-7')).rejects.toThrow('HUB_TOKEN: is signed with the JWT_SECRET of this spoke');
  await using shop = await office.openSpoke('store-7', { environment: { JWT_SECRET: spokeSecret } });

  expect(await healthAt(shop)).toMatchObject({ ready: true });
});

it('refuses a spoke of a release that takes no part in erasures, and says what to do', async () => {
  const refusal = await call(hub, `Bearer ${await hub.tokenOf('store-9')}`, {});

  expect(refusal).toMatch(/^426 .*cannot erase documents.*upgrade the spoke/);
});

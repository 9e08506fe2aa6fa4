import { createServer } from 'node:http';
import { beforeAll, describe, expect, it } from 'vitest';
import { linkedFileLimits } from '../../../common/limits/linked-sites.ts';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { lacksTls } from '../../../server/sites.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { claimsOf, shopDefinitions } from '../../servers/sites.ts';
import { type Hub, openHub } from '../../world/hub.ts';
import { pass, shareWorld } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { spokeSecret } from '../identity/tokens.ts';
import * as files from './files.ts';
import { asUser, endSessions, errorsOf, healthAt, idsAt, order, ordering, recordingLogger, secrets } from './shop.ts';
import { openShops } from './world-shops.ts';

const hubLogger = recordingLogger();
let hub: Hub;
shareWorld();
beforeAll(async () => {
  const settings = { ...secrets, REPLICA_ID: 'web.spoke.example.org' };
  hub = await openHub({ settings, system: { logger: hubLogger } });
});

const unlinked = { ...secrets, COLLECTIONS: shopDefinitions };
const linkedAs = async (name: string) => ({
  HUB_URL: hub.url,
  HUB_TOKEN: await signSpokeToken({ name, kind: 'shop', claims: claimsOf(name) }, spokeSecret),
});
const nowhere = () => World.present.network.openLine('unused').url;

it("a hub's replica has no name of a spoke's", () => {
  expect(hub.tideline.replica.id).toMatch(/^web-spoke-example\.org\./);
});

describe('a new spoke', () => {
  it('listens without its hub, serves nothing, and says why', async () => {
    const HUB_URL = nowhere();
    await using spoke = await hub.openSpoke('store-1', { isReady: false, settings: { HUB_URL } });
    const problem = `this new spoke waits for its first documents from ${HUB_URL}, but the hub cannot be reached (ECONNREFUSED)`;

    // A spoke without a link keeps trying, so the world does not settle.
    await pass(5_000);
    expect(await healthAt(spoke)).toMatchObject({ ready: false, problem: expect.stringContaining(problem) });
    expect(await idsAt(spoke)).toContain(problem);
    expect(await errorsOf(spoke, ordering('early', '1'))).toEqual([expect.stringContaining(problem)]);
    expect(await errorsOf(spoke, '{ replica { id } }')).toEqual([]);

    await spoke.stop();
    await expect(spoke.tideline.ready).rejects.toThrow('this replica is stopping');
  });

  it.each<[number, Record<string, string>, string]>([
    [301, { location: '/elsewhere' }, "HUB_URL redirects to /elsewhere: give the hub's own address"],
    [200, { 'content-type': 'text/html' }, 'status 200: check HUB_URL'],
    [404, { 'content-type': 'text/plain' }, 'status 404: check HUB_URL'],
    [502, { 'content-type': 'text/html' }, 'status 502: the proxy in front of the hub may not reach it'],
  ])(
    'names the remedy for an answer of %i, once, and sends its token in a header alone',
    async (status, headers, remedy) => {
      allowLoggedError('HUB_URL redirects to /elsewhere');
      allowLoggedError("the hub's address answered with the status 200");
      allowLoggedError("the hub's address answered with the status 404");
      const targets: unknown[] = [];
      const other = createServer((request, response) => {
        targets.push(request.url);
        response.writeHead(status, headers).end('something else');
      });
      const { port } = World.present.listen(other);
      const logger = recordingLogger();
      const settings = { HUB_URL: `ws://127.0.0.1:${port}/api` };
      await using _ = await hub.openSpoke('store-1', { isReady: false, settings, system: { logger } });

      await pass(45_000);
      expect(targets.length).toBeGreaterThan(3);

      expect(new Set(targets)).toEqual(new Set(['/api/link']));
      expect(logger.about(remedy)).toHaveLength(1);
      expect(logger.about('eyJ')).toEqual([]);
    },
  );
});

describe('a spoke that was linked', () => {
  it('starts and serves without its hub', async () => {
    await order(hub, 'of-hub', '2');
    await using spoke = await hub.openSpoke('store-2');

    await spoke.restart({ settings: { HUB_URL: nowhere() } });
    await order(spoke, 'of-spoke', '2');

    expect(await healthAt(spoke)).toMatchObject({ ready: true, problem: null });
    expect(await idsAt(spoke)).toEqual(['of-hub', 'of-spoke']);
  });

  it.each([
    ['without HUB_URL', 'store-3', { HUB_URL: '', HUB_TOKEN: '' }, 'HUB_URL is not set'],
    ['with the token of another', 'store-4', {}, 'HUB_TOKEN is one of store-4'],
  ])('%s reads, refuses shared writes, and loses nothing', async (what, name, variables, cause) => {
    allowLoggedError('HUB_URL is not set');
    allowLoggedError('this site is the spoke store-3, but HUB_TOKEN is one of store-4, so');
    await using misfit = await hub.openSpoke('store-3');
    misfit.line.cut();
    await order(misfit, what, '3');
    const logger = recordingLogger();

    await misfit.restart({ settings: { ...(await linkedAs(name)), ...variables }, system: { logger } });

    const problem = `this site is the spoke store-3, but ${cause}`;
    expect(logger.about(`error: ${problem}`)).toHaveLength(1);
    expect(await healthAt(misfit)).toMatchObject({ ready: true, problem: expect.stringContaining(problem) });
    expect(await idsAt(misfit)).toContain(what);
    expect(await errorsOf(misfit, ordering('refused', '3'))).toEqual([expect.stringContaining('the spoke store-3')]);
    expect(await errorsOf(misfit, 'mutation { upsertNote(note: { text: "a" }) { note { text } } }')).toEqual([]);
    await misfit.restart({ settings: await linkedAs('store-3') });
    await pass(5_000);
    expect(await idsAt(hub)).toContain(what);
  });

  it('finds a link that is half dead, and connects again', async () => {
    const logger = recordingLogger();
    const linkLimits = { pingMilliseconds: 100, silentPings: 5, handshakeMilliseconds: 200 };
    await using own = await openHub({ system: { logger, linkLimits } });
    await using spoke = await own.openSpoke('store-5', { system: { logger, linkLimits } });

    spoke.line.freeze();
    await order(spoke, 'frozen', '5');

    await pass(5_000);
    expect(logger.about('the hub was silent for 0.5 seconds')).toHaveLength(1);
    expect(own.tideline.replica.spokes.connected).toEqual([]);
    spoke.line.heal();
    await pass(5_000);
    expect(await idsAt(own)).toEqual(['frozen']);
  });

  it('gets its documents compressed', async () => {
    const item = 'a cup of tea, '.repeat(5_000);
    await errorsOf(
      hub,
      `mutation { upsertOrder(order: { _id: "long", store: "6", item: "${item}" }) { order { _id } } }`,
    );

    await using spoke = await hub.openSpoke('store-6');

    expect(await idsAt(spoke)).toEqual(['long']);
    expect(spoke.line.answered.webSocket).toBeLessThan(item.length / 10);
  });

  it('closes its link in order, as its hub does', async () => {
    const logger = recordingLogger();
    await using own = await openHub({ system: { logger } });
    await using leaving = await own.openSpoke('store-7');
    await using _ = await own.openSpoke('store-8', { settings: { HUB_URL: own.url }, system: { logger } });

    await leaving.stop();
    await pass(5_000);
    expect(logger.about('"store-7"').at(-1)).toContain('info: the link of a spoke was closed');
    await own.stop();

    await pass(5_000);
    expect(logger.about('info: the link to the hub was closed')).toHaveLength(1);
  });
});

it('a site with documents in a shared collection becomes a spoke only if it adopts them', async () => {
  allowLoggedError('the hub shares orders, of which this site has documents of its own');
  await using spoke = await World.present.openServer(unlinked);
  const eve = await asUser('eve');
  await order(spoke, 'from-before', '9');
  await endSessions(spoke, 'eve');
  await spoke.stop();

  await spoke.listen({ settings: await linkedAs('store-9') });
  await pass(5_000);
  expect(await healthAt(spoke)).toMatchObject({ problem: expect.stringContaining('--adopt') });
  await spoke.restart({ settings: { HUB_ADOPT: 'true' } });

  await pass(5_000);
  expect(await idsAt(hub)).toContain('from-before');
  expect(await idsAt(spoke)).toEqual(['from-before']);
  expect(await idsAt(spoke, 'orders', eve)).toContain('the sessions of this subject ended');
  expect(hubLogger.about('the hub shares orders, of which this site has documents of its own')).toHaveLength(1);
});

it('S21: only the first query for the state of a file waits for a hub that is silent', async () => {
  const { questionMilliseconds } = linkedFileLimits;
  const linkLimits = { pingMilliseconds: 100, silentPings: 5, handshakeMilliseconds: 200 };
  await using own = await openShops();
  await files.order(own, '7a', 'at the hub');
  await using spoke = await own.openSpoke('store-7', { system: { linkLimits } });
  const link = async () => JSON.stringify((await spoke.ask('{ replica { hub { state } } }', {}, files.admin)).data);
  await pass(5_000);
  expect(await link()).toContain('FOLLOWING');

  spoke.line.freeze();
  const first = World.present.now;
  expect(await files.fileOf(spoke, '7a')).toMatchObject({ state: 'NONE' });
  expect(World.present.now - first).toBeGreaterThanOrEqual(questionMilliseconds);
  await pass(5_000);
  expect(await link()).toContain('OFFLINE');

  expect(await World.present.within(100, files.stateOf(spoke, '7a'))).toBe('NONE');
  spoke.line.heal();
  await pass(5_000);
  expect(await files.stateOf(spoke, '7a')).toBe('REMOTE');
});

it('S22: a spoke warns of a hub on another machine without TLS', () => {
  const warned = ['http://hub.example.org', 'http://10.0.0.1', 'https://hub.example.org', 'http://[::1]:4000'];

  expect(warned.map(lacksTls)).toEqual([true, true, false, false]);
});

/** The life of a spoke's server: its first start, its later ones, and the ways in which its link fails. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { linkedFileLimits } from '../../../common/limits/linked-sites.ts';
import type { Timers } from '../../../replica/environment/timers.ts';
import { timers } from '../../../replica/store/machine.ts';
import { lacksTls } from '../../../server/sites.ts';
import { freePort } from '../../servers/free-port.ts';
import { type HubSite, openHub, shopDefinitions } from '../../servers/sites.ts';
import { openServer } from '../../servers/tideline.ts';
import * as files from './files.ts';
import {
  asUser,
  endSessions,
  errorsOf,
  healthAt,
  idsAt,
  order,
  ordering,
  quickRetries,
  recordingLogger,
  secrets,
} from './shop.ts';

const hubLogger = recordingLogger();
let hub: HubSite;
beforeAll(async () => {
  const environment = { ...secrets, REPLICA_ID: 'web.spoke.example.org' };
  hub = await openHub({ environment, system: { logger: hubLogger, linkLimits: quickRetries } });
});
afterAll(() => hub[Symbol.asyncDispose]());

const system = { linkLimits: quickRetries };
const unlinked = { ...secrets, COLLECTIONS: shopDefinitions };
const nowhere = async () => `http://127.0.0.1:${await freePort()}`;

it("S2: a hub's replica has no name of a spoke's", () => {
  expect(hub.tideline.replica.id).toMatch(/^web-spoke-example\.org\./);
});

describe('S13: a new spoke', () => {
  it('listens without its hub, serves nothing, and says why', async () => {
    const HUB_URL = await nowhere();
    await using spoke = await hub.openSpoke('store-1', { isReady: false, environment: { HUB_URL } });
    const problem = `this new spoke waits for its first documents from ${HUB_URL}, but the hub cannot be reached (ECONNREFUSED)`;

    await expect.poll(() => healthAt(spoke)).toMatchObject({ ready: false, problem: expect.stringContaining(problem) });
    expect(await idsAt(spoke)).toContain(problem);
    expect(await errorsOf(spoke, ordering('early', '1'))).toEqual([expect.stringContaining(problem)]);
    expect(await errorsOf(spoke, '{ replica { id } }')).toEqual([]);

    await spoke.tideline.close();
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
      const targets: unknown[] = [];
      const other = createServer((request, response) => {
        targets.push(request.url);
        response.writeHead(status, headers).end('something else');
      });
      const port = await freePort();
      await once(other.listen(port, '127.0.0.1'), 'listening');
      onTestFinished(() => void other.close());
      const logger = recordingLogger();
      const environment = { HUB_URL: `ws://127.0.0.1:${port}/api` };
      await using _ = await hub.openSpoke('store-1', { isReady: false, environment, system: { ...system, logger } });

      await expect.poll(() => targets.length).toBeGreaterThan(3);

      expect(new Set(targets)).toEqual(new Set(['/api/link']));
      expect(logger.about(remedy)).toHaveLength(1);
      expect(logger.about('eyJ')).toEqual([]);
    },
  );
});

describe('S2: a spoke that was linked', () => {
  it('starts and serves without its hub', async () => {
    await order(hub, 'of-hub', '2');
    await using first = await hub.openSpoke('store-2');
    await first.tideline.close();

    const environment = { DATA_DIR: first.dataFolder, HUB_URL: await nowhere() };
    await using spoke = await hub.openSpoke('store-2', { environment });
    await order(spoke, 'of-spoke', '2');

    expect(await healthAt(spoke)).toMatchObject({ ready: true, problem: null });
    expect(await idsAt(spoke)).toEqual(['of-hub', 'of-spoke']);
  });

  it.each([
    ['without HUB_URL', 'store-3', { HUB_URL: '', HUB_TOKEN: '' }, 'HUB_URL is not set'],
    ['with the token of another', 'store-4', {}, 'HUB_TOKEN is one of store-4'],
  ])('%s reads, refuses shared writes, and loses nothing', async (what, name, variables, cause) => {
    await using first = await hub.openSpoke('store-3');
    first.link.cut();
    await order(first, what, '3');
    await first.tideline.close();
    const [logger, DATA_DIR] = [recordingLogger(), first.dataFolder];

    await using misfit = await hub.openSpoke(name, { environment: { ...variables, DATA_DIR }, system: { logger } });

    const problem = `this site is the spoke store-3, but ${cause}`;
    expect(logger.about(`error: ${problem}`)).toHaveLength(1);
    expect(await healthAt(misfit)).toMatchObject({ ready: true, problem: expect.stringContaining(problem) });
    expect(await idsAt(misfit)).toContain(what);
    expect(await errorsOf(misfit, ordering('refused', '3'))).toEqual([expect.stringContaining('the spoke store-3')]);
    expect(await errorsOf(misfit, 'mutation { upsertNote(note: { text: "a" }) { note { text } } }')).toEqual([]);
    await misfit.tideline.close();
    await using _ = await hub.openSpoke('store-3', { environment: { DATA_DIR } });
    await expect.poll(() => idsAt(hub)).toContain(what);
  });

  it('finds a link that is half dead, and connects again', async () => {
    const logger = recordingLogger();
    const linkLimits = { ...quickRetries, pingMilliseconds: 100, silentPings: 5, handshakeMilliseconds: 200 };
    await using own = await openHub({ system: { logger, linkLimits } });
    await using spoke = await own.openSpoke('store-5', { system: { logger, linkLimits } });

    spoke.link.freeze();
    await order(spoke, 'frozen', '5');

    await expect.poll(() => logger.about('the hub was silent for 0.5 seconds')).toHaveLength(1);
    await expect.poll(() => own.tideline.replica.spokes.connected).toEqual([]);
    spoke.link.heal();
    await expect.poll(() => idsAt(own)).toEqual(['frozen']);
  });

  it('gets its documents compressed', async () => {
    const item = 'a cup of tea, '.repeat(5_000);
    await errorsOf(
      hub,
      `mutation { upsertOrder(order: { _id: "long", store: "6", item: "${item}" }) { order { _id } } }`,
    );

    await using spoke = await hub.openSpoke('store-6');

    expect(await idsAt(spoke)).toEqual(['long']);
    expect(spoke.link.answered.webSocket).toBeLessThan(item.length / 10);
  });

  it('closes its link in order, as its hub does', async () => {
    const logger = recordingLogger();
    await using own = await openHub({ system: { logger } });
    await using leaving = await own.openSpoke('store-7');
    await using _ = await own.openSpoke('store-8', { environment: { HUB_URL: own.url }, system: { logger } });

    await leaving.tideline.close();
    await expect.poll(() => logger.about('"store-7"').at(-1)).toContain('info: the link of a spoke was closed');
    await own.tideline.close();

    await expect.poll(() => logger.about('info: the link to the hub was closed')).toHaveLength(1);
  });
});

it('S16: a site with documents in a shared collection becomes a spoke only if it adopts them', async () => {
  await using former = await openServer(unlinked);
  const eve = await asUser('eve');
  await order(former, 'from-before', '9');
  await endSessions(former, 'eve');
  await former.tideline.close();
  const environment = { DATA_DIR: former.dataFolder };

  await using refused = await hub.openSpoke('store-9', { environment, isReady: false, system });
  await expect.poll(() => healthAt(refused)).toMatchObject({ problem: expect.stringContaining('--adopt') });
  await refused.tideline.close();
  await using spoke = await hub.openSpoke('store-9', { environment: { ...environment, HUB_ADOPT: 'true' } });

  await expect.poll(() => idsAt(hub)).toContain('from-before');
  expect(await idsAt(spoke)).toEqual(['from-before']);
  expect(await idsAt(spoke, 'orders', eve)).toContain('the sessions of this subject ended');
  expect(hubLogger.about('the hub shares orders, of which this site has documents of its own')).toHaveLength(1);
});

it('S21: only the first query for the state of a file waits for a hub that is silent', async () => {
  const { questionMilliseconds } = linkedFileLimits;
  let [ahead, questions] = [0, 0];
  const clock: Timers = {
    ...timers,
    now: () => timers.now() + ahead,
    after(milliseconds, callback) {
      if (milliseconds === questionMilliseconds) questions += 1;
      return timers.after(milliseconds, callback);
    },
  };
  const linkLimits = { ...quickRetries, pingMilliseconds: 100, silentPings: 5, handshakeMilliseconds: 200 };
  await using own = await files.openShops();
  await files.order(own, '7a', 'at the hub');
  await using spoke = await own.openSpoke('store-7', { system: { timers: clock, linkLimits } });
  const link = async () => JSON.stringify((await spoke.ask('{ replica { hub { state } } }', {}, files.admin)).data);
  await expect.poll(link).toContain('FOLLOWING');

  spoke.link.freeze();
  expect(await files.fileOf(spoke, '7a')).toMatchObject({ state: 'NONE' });
  await expect.poll(link).toContain('OFFLINE');
  ahead = questionMilliseconds;

  expect([(await files.fileOf(spoke, '7a'))?.state, questions]).toEqual(['NONE', 1]);
  spoke.link.heal();
  await files.stateAt(spoke, '7a').toBe('REMOTE');
});

it('S22: a spoke warns of a hub on another machine without TLS', () => {
  const warned = ['http://hub.example.org', 'http://10.0.0.1', 'https://hub.example.org', 'http://[::1]:4000'];

  expect(warned.map(lacksTls)).toEqual([true, true, false, false]);
});

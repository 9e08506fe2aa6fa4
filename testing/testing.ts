/** `tideline/testing`: the real server and the real client in one process, without a port. docs/guide/testing.md */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { print } from 'graphql';
import { BadUserInputError } from '../common/errors.ts';
import type { CollectionSources } from '../definitions/language.ts';
import { Clock, millisecondsAt, millisecondsIn } from './clock.ts';
import { Device, passMutation } from './device.ts';
import { Line } from './line.ts';
import { notRunning, Server } from './server.ts';
import type { DeviceOptions, TestSite, TestSiteOptions, TestUser } from './types.ts';

export type {
  DeviceOptions,
  Duration,
  Instant,
  TestClock,
  TestDevice,
  TestResult,
  TestSite,
  TestSiteOptions,
  TestUser,
  UserOptions,
} from './types.ts';

/** @throws {DefinitionError} @throws {ConfigurationError} @throws {BadUserInputError} nothing stays behind */
export async function createTestSite<Collections extends CollectionSources>(
  options: TestSiteOptions<Collections>,
): Promise<TestSite<Collections>> {
  if (options?.collections === undefined)
    throw new BadUserInputError(
      'collections',
      'is missing: call createTestSite({ collections }) with your definitions',
    );
  const clock = new Clock(millisecondsAt(options.now ?? Date.now(), 'now'));
  const folder = await mkdtemp(join(tmpdir(), 'tideline-test-'));
  const remove = () => rm(folder, { recursive: true, force: true });
  try {
    const server = new Server(options, folder, clock);
    await server.start(options.collections);
    return siteOf(server, clock, remove);
  } catch (error) {
    clock.clear();
    await remove();
    throw error;
  }
}

function siteOf<Collections>(server: Server, clock: Clock, remove: () => Promise<void>): TestSite<Collections> {
  const devices: Pick<Device<unknown>, 'isOnline' | 'synced' | 'clockJumped' | 'close'>[] = [];
  const newLine = () => new Line(() => server.tideline);
  const line = newLine();
  let closing: Promise<void> | undefined;
  let deploying: Promise<unknown> = Promise.resolve();

  function userOf(token: string | undefined | Promise<string>): TestUser<Collections> {
    const fetch: TestUser['fetch'] = async (url, init) => {
      const headers = new Headers(init?.headers);
      if (token !== undefined && !headers.has('authorization')) headers.set('authorization', `Bearer ${await token}`);
      if (server.tideline === undefined) throw notRunning();
      return await line.fetch(url, { ...init, headers });
    };
    return {
      fetch,
      async execute(document, variables, options) {
        const query = typeof document === 'object' && 'definitions' in document ? print(document) : String(document);
        const body = JSON.stringify({ query, variables, operationName: options?.operationName });
        const headers = { 'content-type': 'application/json' };
        const result = await (await fetch('/graphql', { method: 'POST', headers, body })).json();
        passMutation(clock, document, options);
        return result;
      },
      async device<Shown>(options: DeviceOptions<Shown> = {}) {
        const accessToken = await token;
        if (closing) throw notRunning();
        const device = new Device(options, accessToken, newLine(), clock);
        devices.push(device);
        await device.synced().catch((error: unknown) => device.close().then(() => Promise.reject(error)));
        return device;
      },
    };
  }

  /** What a job writes may be work for another, and news for the devices. */
  async function settle(): Promise<void> {
    for (let version: string | undefined; version !== server.version;) {
      version = server.version;
      for (const device of devices) if (device.isOnline) await device.synced();
      await server.runJobs();
    }
  }

  async function settled(): Promise<void> {
    await settle();
    server.report();
  }

  async function moveTo(timeOf: () => number): Promise<void> {
    // What was begun before the jump ends before it.
    await settle();
    const time = timeOf();
    if (time < clock.now) {
      const problem = `is before the clock's ${new Date(clock.now).toISOString()}`;
      throw new BadUserInputError('time', `${problem}: to begin earlier, pass \`now\` to createTestSite`);
    }
    clock.now = time;
    for (const device of devices) device.clockJumped();
    await settled();
  }

  function close(): Promise<void> {
    closing ??= (async () => {
      await deploying;
      const outcomes = await Promise.allSettled([...devices.map((device) => device.close()), line.cut()]);
      await server.stop().finally(remove);
      for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
    })();
    return closing;
  }

  return {
    admin: userOf(server.adminSecret),
    anonymous: userOf(undefined),
    user: (subject, options = {}) => userOf(server.sign(subject, options)),
    withToken(token) {
      if (typeof token === 'string' && token !== '') return userOf(token);
      throw new BadUserInputError('token', 'must be a string: look at the errors of the mutation that issues it');
    },
    clock: {
      now: () => new Date(clock.now),
      set: (time) => moveTo(() => millisecondsAt(time, 'time')),
      advance: (duration) => moveTo(() => millisecondsAt(clock.now + millisecondsIn(duration), 'duration')),
    },
    settled,
    deploy(collections) {
      const deployed = closing ? Promise.reject(notRunning()) : deploying.then(() => server.start(collections));
      deploying = deployed.catch(() => undefined);
      return deployed;
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** V25. A suspending hook drops the former user's rows at once, however long the next user's answer takes. */
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import type { Artefacts } from '../../relay-artefacts.ts';
import type { App, Frame } from './app.ts';
import { idOf, openChat } from './chat.ts';
import { type Driver, programOf } from './differential.ts';
import { compileOperations } from './relay-operations.ts';
import type { Program } from './run.ts';
import { bobsRank, pinnedRank } from './story.ts';

interface Library extends Pick<Driver, 'app' | 'alias' | 'options'> {
  readonly title: string;
  /** Each of these shows all messages. */
  readonly views: readonly string[];
  readonly policies: readonly [string, string];
  /** Whether its hooks stay suspended while the server cannot be reached, and do not fail. */
  readonly waitsOffline?: boolean;
}

let artefacts: Artefacts;
beforeAll(async () => {
  artefacts = await compileOperations();
});
afterAll(() => artefacts[Symbol.asyncDispose]());

const apollos = ['apollo-client-3', 'apollo-client-4', '@apollo/client'].map(
  (name): Library => ({
    title: name,
    app: 'apollo-app.ts',
    alias: { '@apollo/client': name },
    views: ['suspending', 'lenient', 'background', 'preloaded'],
    policies: ['cache-first', 'no-cache'],
  }),
);

const urqls = ['replaced', 'document', 'normalized'].flatMap((cache) =>
  [undefined, { urql: 'urql-4', '@urql/core': 'urql-core-5' }].map(
    (alias): Library => ({
      title: `the ${alias ? 'lowest' : 'newest'} urql, ${cache} cache`,
      app: 'urql-app.ts',
      alias,
      options: () => ({ cache, suspense: true }),
      views: ['list', 'loud'],
      policies: ['cache-first', 'network-only'],
    }),
  ),
);

const relays = [undefined, { 'react-relay': 'react-relay-16', 'relay-runtime': 'relay-runtime-16' }].map(
  (alias): Library => ({
    title: `the ${alias ? 'lowest' : 'newest'} Relay`,
    app: 'relay-app.ts',
    alias,
    options: () => ({ compiled: artefacts.all, isStrict: false }),
    views: ['list', 'loud', 'preloaded'],
    policies: ['store-or-network', 'network-only'],
    waitsOffline: true,
  }),
);

const ranksOf = (frame: Frame | undefined) => frame?.rows?.map(({ rank }) => rank);
const isOfAnn = (frame: Frame | undefined) => ranksOf(frame)?.includes(pinnedRank) === true;

/** A suspending component has no branch for a loading state, so it throws without rows. */
const isEmpty = ({ rows, error, isFallback }: Frame) => !rows && !error && !isFallback;

/** The views whose frames since the last call pass a test. */
const viewsThat = (app: App, test: (frames: readonly Frame[]) => boolean) =>
  [...app.takeFrames()].filter(([, frames]) => test(frames)).map(([view]) => view);

async function openAsAnn(program: Program, views: readonly string[], policy: string) {
  const world = World.present;
  const site = await openChat(world);
  await upsert(site.at(0), 'memberships', { chat: 'theirs', user: 'bob' });
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server: site.at(0) });
  const { page, client } = device.openTab({ sync: [] });
  const setup = { client, url: `${device.line.url}/graphql`, token: () => device.token, options: program.options };
  const warn = vi.spyOn(page.globals.console as Console, 'warn');
  const app = program.load(page.globals).start(setup);
  const mountWith = (name: string, policy: string) =>
    app.mount({ name, policy, visit: world.now, id: idOf(pinnedRank) });
  const mount = (name: string) => mountWith(name, policy);
  for (const view of views) mount(view);
  await settled();

  /** Returns long before the server can have answered. */
  async function changeTo(person: string): Promise<void> {
    device.line.delay(1_500);
    device.token = person === 'nobody' ? undefined : await tokenOf({ sub: person });
    void client.connection.user();
    await pass(100);
  }
  return { app, device, mount, mountWith, changeTo, warn };
}

describe.each([...apollos, ...urqls, ...relays])('$title', (library) => {
  const { views, policies } = library;
  let program: Program;
  beforeAll(async () => {
    program = await programOf(library);
  });
  beforeEach(openWorld);

  const changes = [
    { policy: policies[0], person: 'bob', refetches: false, ranks: [bobsRank] },
    { policy: policies[0], person: 'bob', refetches: true, ranks: [bobsRank] },
    { policy: policies[0], person: 'nobody', refetches: false, ranks: [] },
    { policy: policies[1], person: 'bob', refetches: false, ranks: [bobsRank] },
  ];

  it.each(changes)('suspends until $person has an answer ($policy, refetch: $refetches)', async (change) => {
    const { app, changeTo } = await openAsAnn(program, views, change.policy);
    expect(viewsThat(app, (frames) => isOfAnn(frames.at(-1)))).toEqual(views);

    await changeTo(change.person);
    const isSuspended = (frames: readonly Frame[]) => frames.at(-1)?.isFallback === true && !frames.some(isEmpty);
    expect(viewsThat(app, isSuspended)).toEqual(views);

    if (change.refetches) app.refetchAll();
    await pass(10_000);
    await settled();
    for (const [view, frames] of app.takeFrames()) {
      expect(
        frames.filter((frame) => isOfAnn(frame) || isEmpty(frame) || frame.error),
        view,
      ).toEqual([]);
      expect(ranksOf(frames.at(-1)), view).toEqual(change.ranks);
    }
  });

  it.each(['bob', 'nobody'])("offline, shows %s nothing of the former user's", async (person) => {
    const { app, device, changeTo } = await openAsAnn(program, views, policies[0]);
    device.goOffline();

    await changeTo(person);
    expect(viewsThat(app, (frames) => isOfAnn(frames.at(-1)) || frames.some(({ isVoid }) => isVoid))).toEqual([]);

    await pass(60_000);
    expect(viewsThat(app, (frames) => frames.some((frame) => isOfAnn(frame) || frame.isVoid))).toEqual([]);
    const failed = viewsThat(app, (frames) => frames.at(-1)?.error === 'OFFLINE');
    expect(failed).toEqual(library.waitsOffline ? [] : views);
  });

  it('suspends through two changes, and then shows the user who has come back', async () => {
    const { app, changeTo } = await openAsAnn(program, views, policies[0]);

    await changeTo('bob');
    await changeTo('ann');
    await pass(10_000);
    await settled();

    expect(viewsThat(app, (frames) => isOfAnn(frames.at(-1)) && !frames.some(isEmpty))).toEqual(views);
  });

  it('gives a view that is mounted anew nothing of the former user', async () => {
    const { app, mount, changeTo } = await openAsAnn(program, views, policies[0]);
    for (const view of views) app.unmount(view);
    await settled();
    await changeTo('bob');

    for (const view of views) mount(view);
    await pass(10_000);
    await settled();

    for (const [view, frames] of app.takeFrames()) {
      expect(
        frames.filter((frame) => isOfAnn(frame) || isEmpty(frame)),
        view,
      ).toEqual([]);
      expect(ranksOf(frames.at(-1)), view).toEqual([bobsRank]);
    }
  });

  if (library.app !== 'apollo-app.ts') return;

  it('gives the next user nothing of a query that was preloaded for the former', async () => {
    const { app, mount, changeTo } = await openAsAnn(program, ['preloading'], policies[0]);
    await changeTo('bob');

    mount('preloaded');
    await pass(10_000);
    await settled();

    const frames = app.takeFrames().get('preloaded') ?? [];
    expect(frames.filter((frame) => isOfAnn(frame) || isEmpty(frame))).toEqual([]);
    expect(ranksOf(frames.at(-1))).toEqual([bobsRank]);
  });

  it.each(policies)('gives the next user nothing of a disposed queryRef (%s)', async (policy) => {
    const { app, mount, changeTo } = await openAsAnn(program, ['preloaded'], policy);
    app.unmount('preloaded');
    await pass(1_000);
    await changeTo('bob');

    mount('preloaded');
    await pass(10_000);
    await settled();

    const frames = app.takeFrames().get('preloaded') ?? [];
    expect(frames.filter((frame) => isOfAnn(frame) || isEmpty(frame))).toEqual([]);
    expect(ranksOf(frames.at(-1))).toEqual([bobsRank]);
  });

  it('fetches for a no-cache queryRef that was disposed between two users', async () => {
    const { app, mount, changeTo } = await openAsAnn(program, ['preloaded'], 'no-cache');
    await changeTo('bob');
    app.unmount('preloaded');
    await pass(10_000);

    mount('preloaded');
    await pass(10_000);
    await settled();

    expect(ranksOf(app.takeFrames().get('preloaded')?.at(-1))).toEqual([bobsRank]);
  });

  it('keeps the result of a disposed no-cache queryRef for the same user', async () => {
    const { app, mount } = await openAsAnn(program, ['preloaded'], 'no-cache');
    app.unmount('preloaded');
    await pass(1_000);

    mount('preloaded');
    await settled();

    expect(viewsThat(app, (frames) => frames.length > 0 && frames.every(isOfAnn))).toEqual(['preloaded']);
  });

  it('suspends a fragment', async () => {
    const { app, changeTo } = await openAsAnn(program, ['list', 'fragment'], policies[0]);
    expect(viewsThat(app, (frames) => isOfAnn(frames.at(-1)))).toContain('fragment');

    await changeTo('bob');

    expect(app.takeFrames().get('fragment')?.at(-1)).toEqual({ isFallback: true });
  });
});

describe.each(['replaced', 'document', 'normalized'])("what urql's %s cache keeps", (cache) => {
  let program: Program;
  beforeAll(async () => {
    program = await programOf({ app: 'urql-app.ts', options: () => ({ cache, suspense: false }) });
  });
  beforeEach(openWorld);

  it.each(['list', 'awaited'])("does not show in the next user's cache-only read (%s)", async (view) => {
    const { app, mountWith, changeTo } = await openAsAnn(program, ['list'], 'cache-first');
    app.unmount('list');
    await settled();
    await changeTo('bob');

    mountWith(view, 'cache-only');
    await pass(10_000);

    expect(viewsThat(app, (frames) => frames.some(isOfAnn))).toEqual([]);
  });

  it('leaves a cache-only hook that stays mounted', async () => {
    const { app, mountWith, changeTo } = await openAsAnn(program, ['list'], 'cache-first');
    app.unmount('list');
    await settled();
    mountWith('list', 'cache-only');
    await settled();
    expect(app.takeFrames().get('list')?.some(isOfAnn)).toBe(true);

    await changeTo('bob');
    await pass(10_000);

    expect(app.takeFrames().get('list')?.slice(-1).map(isOfAnn)).toEqual([false]);
  });

  it("gives a cache-only read the next user's own result", async () => {
    const { app, mountWith, changeTo } = await openAsAnn(program, ['list'], 'cache-first');
    await changeTo('bob');
    await pass(10_000);
    app.unmount('list');
    await settled();

    mountWith('list', 'cache-only');
    await pass(10_000);

    expect(ranksOf(app.takeFrames().get('list')?.at(-1))).toEqual([bobsRank]);
  });

  if (cache !== 'normalized') return;

  it("does not show in the next user's merged pages", async () => {
    const { app, mount, changeTo } = await openAsAnn(program, ['merged'], 'cache-first');
    app.act('merged', 'more');
    await settled();
    app.unmount('merged');
    await settled();
    await changeTo('bob');

    mount('merged');
    await pass(10_000);

    expect(ranksOf(app.takeFrames().get('merged')?.at(-1))).toEqual([bobsRank]);
  });
});

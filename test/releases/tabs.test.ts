/** A tab of the previous release and a tab of today share one store, and pass the lead to each other. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Tab } from '../world/device.ts';
import { openWorld, pass, settled } from '../world/present.ts';
import { loadRelease, type Release } from './in-world.ts';
import { openTracker, type Version, vote } from './tracker.ts';

/** A follower claims the lead after three unanswered pings, which are a second apart. */
const takeoverMilliseconds = 5_000;

let release: Release;
beforeAll(async () => {
  release = await loadRelease();
});
afterAll(() => release[Symbol.asyncDispose]());
beforeEach(openWorld);

/** The second tab leads. */
async function openTabs(ofFirst: Version, ofSecond: Version) {
  const tracker = await openTracker(release, 'present');
  const { device } = tracker;
  const leader = async () => [...(await device.storage.read(''))].find(([key]) => key.endsWith('leader'))?.[1];
  const open = async (version: Version) => {
    const tab = tracker.openTab(version);
    await tracker.expectInSync(tab.client, 0);
    return { ...tab, id: await leader() };
  };
  const first = await open(ofFirst);
  const second = await open(ofSecond);
  expect(second.id).not.toBe(first.id);
  let votes = 0;

  /** Each tab writes offline, and sees all writes. Then only the leader's sync can confirm them. */
  async function expectSharedWrites(...tabs: readonly Tab[]): Promise<void> {
    device.goOffline();
    for (const { client } of tabs) await client.execute(vote);
    votes += tabs.length;
    await pass(1_000);
    for (const { client } of tabs) {
      expect((await client.execute('{ issue(id: "i0") { votes } }')).data).toEqual({ issue: { votes } });
      expect(client.status.get().waiting).toBe(tabs.length);
    }
    await tracker.edit();
    device.goOnline();
    await settled();
    for (const { client } of tabs) await tracker.expectInSync(client, votes);
  }
  return { first, second, leader, expectSharedWrites };
}

describe.each([
  ['released', 'present'],
  ['present', 'released'],
] as const)('a %s tab, and then a %s one', (ofFirst, ofSecond) => {
  it("each lead while the other is frozen, and see each other's writes", async () => {
    const { first, second, leader, expectSharedWrites } = await openTabs(ofFirst, ofSecond);
    for (const [leading, following] of [
      [second, first],
      [first, second],
    ] as const) {
      await expectSharedWrites(first, second);
      // The leader's answers to pings keep the follower from claiming.
      await pass(4 * takeoverMilliseconds);
      expect(await leader()).toBe(leading.id);

      leading.freeze();
      await pass(takeoverMilliseconds);
      expect(await leader()).toBe(following.id);
      await expectSharedWrites(following);
      leading.resume();
      await settled();
    }
    await expectSharedWrites(first, second);
    expect(await leader()).toBe(second.id);
  });

  it.each(['leave', 'close'] as const)('pass the lead on at once if the leader has to %s', async (end) => {
    const { first, second, leader, expectSharedWrites } = await openTabs(ofFirst, ofSecond);
    await second[end]();
    await pass(100);
    expect(await leader()).toBe(first.id);
    await expectSharedWrites(first);
  });
});

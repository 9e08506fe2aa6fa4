import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { LogEntry } from '../../../../clients/client/api/types.ts';
import { step } from '../../../../clients/client/machines/machine.ts';
import { TabLead } from '../../../../clients/client/tabs/tab-lead.ts';
import {
  type Role,
  type TabEffect,
  type TabEvent,
  type TabState,
  transition,
} from '../../../../clients/client/tabs/transitions.ts';
import { memoryStorage } from '../../../../clients/storage/memory-storage.ts';
import type { DeviceStorage } from '../../../../clients/storage/storage.ts';
import { ignore } from '../../../../common/ignore.ts';
import { ignoring, type Samples, testEachPair } from './pairs.ts';

const states = {
  opening: { kind: 'opening', missedPings: 2 },
  openingUnanswered: { kind: 'opening', missedPings: 3 },
  following: { kind: 'following', missedPings: 2 },
  followingUnanswered: { kind: 'following', missedPings: 3 },
  claiming: { kind: 'claiming', role: 'undecided' },
  claimingAsLeader: { kind: 'claiming', role: 'leader' },
  claimingAfterClaimed: { kind: 'claiming', role: 'follower', heard: 'claimed' },
  claimingAfterLeft: { kind: 'claiming', role: 'follower', heard: 'left' },
  leading: { kind: 'leading' },
  closed: { kind: 'closed', role: 'leader' },
} satisfies Samples<TabState>;

const events = {
  claim: { kind: 'claim' },
  shown: { kind: 'shown' },
  tick: { kind: 'tick' },
  claimEnded: { kind: 'claimEnded' },
  ownEntryRead: { kind: 'ownEntryRead' },
  otherEntryRead: { kind: 'otherEntryRead' },
  pageHidden: { kind: 'pageHidden' },
  close: { kind: 'close' },
  claimed: { kind: 'claimed' },
  left: { kind: 'left' },
  ping: { kind: 'ping' },
  pong: { kind: 'pong' },
} satisfies Samples<TabEvent>;

const to = step<TabState, TabEffect>;
const readEntry = { kind: 'readEntry' } as const;
const notify = { kind: 'notify' } as const;
const tell = (message: 'claimed' | 'left' | 'ping' | 'pong') => ({ kind: 'tell', message }) as const;
const claims = (role: Role) => to({ kind: 'claiming', role }, { kind: 'storeClaim' });

const obeysEntry = {
  ownEntryRead: to({ kind: 'leading' }, notify),
  otherEntryRead: to({ kind: 'following', missedPings: 0 }, notify),
};

const waitsForLeader = (state: TabState & { kind: 'opening' | 'following' }, role: Role) => ({
  ...obeysEntry,
  ...ignoring('claimEnded', 'pageHidden', 'ping'),
  claim: claims(role),
  shown: claims(role),
  left: claims(role),
  claimed: to(state, readEntry),
  pong: to({ kind: state.kind, missedPings: 0 }),
  close: to({ kind: 'closed', role }),
});

const waitsForStorage = (role: Role) => ({
  ...ignoring('claim', 'shown', 'tick', 'ownEntryRead', 'otherEntryRead', 'pageHidden', 'ping', 'pong'),
  claimed: to({ kind: 'claiming', role, heard: 'claimed' }),
  left: to({ kind: 'claiming', role, heard: 'left' }),
  close: to({ kind: 'closed', role }),
});

const actsAsLeader = (state: TabState) => ({
  ping: to(state, tell('pong')),
  pageHidden: to(state, tell('left')),
  close: to({ kind: 'closed', role: 'leader' }, tell('left')),
});

describe('the transitions of a tab', () => {
  testEachPair({
    folder: 'tabs',
    transition,
    states,
    events,
    expected: {
      opening: {
        ...waitsForLeader(states.opening, 'undecided'),
        tick: to({ kind: 'opening', missedPings: 3 }, tell('ping')),
      },
      openingUnanswered: { ...waitsForLeader(states.openingUnanswered, 'undecided'), tick: claims('undecided') },
      following: {
        ...waitsForLeader(states.following, 'follower'),
        tick: to({ kind: 'following', missedPings: 3 }, tell('ping')),
      },
      followingUnanswered: { ...waitsForLeader(states.followingUnanswered, 'follower'), tick: claims('follower') },
      claiming: { ...waitsForStorage('undecided'), claimEnded: to({ kind: 'leading' }, tell('claimed'), notify) },
      claimingAsLeader: {
        ...waitsForStorage('leader'),
        ...actsAsLeader(states.claimingAsLeader),
        claimEnded: to({ kind: 'leading' }, tell('claimed'), notify),
      },
      claimingAfterClaimed: {
        ...waitsForStorage('follower'),
        claimEnded: to({ kind: 'leading' }, tell('claimed'), notify, readEntry),
      },
      claimingAfterLeft: { ...waitsForStorage('follower'), claimEnded: claims('follower') },
      leading: {
        ...obeysEntry,
        ...actsAsLeader(states.leading),
        ...ignoring('shown', 'tick', 'claimEnded', 'left', 'pong'),
        claim: claims('leader'),
        claimed: to({ kind: 'leading' }, readEntry),
      },
      closed: {
        ...ignoring('claim', 'shown', 'tick', 'ownEntryRead', 'otherEntryRead', 'pageHidden', 'close'),
        ...ignoring('claimed', 'left', 'ping', 'pong'),
        claimEnded: to(states.closed, tell('left')),
      },
    },
  });
});

describe('tabs that share a storage', () => {
  function openTab(storage: DeviceStorage) {
    const ended = new AbortController();
    const trace: LogEntry[] = [];
    const lead = new TabLead({
      storage,
      name: `${expect.getState().currentTestName}`,
      signal: ended.signal,
      log: (entry) => trace.push(entry),
      changed: ignore,
      hear: ignore,
    });
    onTestFinished(() => ended.abort());
    return { lead, close: () => ended.abort(), trace: () => trace.map(({ event, to }) => `${event} > ${to}`) };
  }

  function useFakeTicks(): void {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    onTestFinished(() => void vi.useRealTimers());
  }

  test('the later of two crossing claims wins, and the other tab takes over when the winner closes', async () => {
    const storage = memoryStorage();
    const first = openTab(storage);
    const second = openTab(storage);
    await Promise.all([first.lead.claim(), second.lead.claim()]);
    await expect.poll(() => [first.lead.isLeader, second.lead.isLeader]).toEqual([false, true]);
    expect(await storage.read('leader')).toEqual(new Map([['leader', second.lead.entry.tab]]));
    second.close();
    await expect
      .poll(first.trace)
      .toEqual([
        'claim > claiming',
        'claimEnded > leading',
        'claimed > leading',
        'otherEntryRead > following',
        'left > claiming',
        'claimEnded > leading',
      ]);
  });

  test('a tab claims the lead after three unanswered pings, which its trace leaves out', () => {
    useFakeTicks();
    const tab = openTab(memoryStorage());
    vi.advanceTimersByTime(3_000);
    expect(tab.trace()).toEqual([]);
    vi.advanceTimersByTime(1_000);
    expect(tab.trace()).toEqual(['tick > claiming']);
  });

  test('a tab whose storage hangs makes one claim, which all callers await', async () => {
    useFakeTicks();
    const storage = memoryStorage();
    let resume: () => void = ignore;
    const update = vi.spyOn(storage, 'update').mockReturnValue(
      new Promise((resolve) => {
        resume = resolve;
      }),
    );
    const { lead } = openTab(storage);
    const claims = [lead.claim(), lead.claim()].map((claim) => claim.then(() => lead.isLeader));
    await vi.advanceTimersByTimeAsync(60_000);
    expect(lead.isDecided).toBe(false);
    resume();
    expect(await Promise.all(claims)).toEqual([true, true]);
    expect(update).toHaveBeenCalledOnce();
  });

  test('a tab whose storage rejects the claim leads all the same', async () => {
    const storage = memoryStorage();
    vi.spyOn(storage, 'update').mockRejectedValue(new Error('full'));
    const { lead } = openTab(storage);
    await lead.claim();
    expect(lead.isLeader).toBe(true);
  });

  test("a closed tab does not overwrite the leader's entry", async () => {
    const storage = memoryStorage();
    const leader = openTab(storage);
    const closed = openTab(storage);
    await leader.lead.claim();
    closed.close();
    await closed.lead.claim();
    expect(await storage.read('leader')).toEqual(new Map([['leader', leader.lead.entry.tab]]));
  });
});

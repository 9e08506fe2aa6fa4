import { describe, expect, it } from 'vitest';
import { logLimits } from '../../../common/limits/log.ts';
import { inProcessGossip } from '../../../replica/gossip/in-process.ts';
import { encodeHeartbeat, type Heartbeat } from '../../../replica/sync/heartbeat.ts';
import { Peers } from '../../../replica/sync/peers.ts';

const headAt = (position: number) => ({ log: 'one', position, mark: '' });

const heartbeatOf = (origin: string, position = 10): Heartbeat => ({
  ...{ origin, head: headAt(position), closedLogs: 0, mayHeal: false, keptFrom: 0, unsent: 0 },
  ...{ missingGeneration: undefined, reads: [1, 2], leaving: false },
});

/** Of a replica at position 10. */
function started() {
  let [now, beat] = [0, () => {}];
  const after = (_: number, call: () => void) => {
    beat = call;
    return { [Symbol.dispose]() {} };
  };
  const host = { heartbeat: heartbeatOf('own.00000000'), heard() {}, beat() {}, peersChanged() {}, malformed() {} };
  const timers = { now: () => now, after };
  const peers = new Peers({ gossip: inProcessGossip(), timers, heartbeatMilliseconds: 1_000, host });
  peers.start();
  return {
    peers,
    hear: (origin: string, more: Partial<Heartbeat> = {}) =>
      peers.received(encodeHeartbeat({ ...heartbeatOf(origin), ...more })),
    pass(seconds: number) {
      now += seconds * 1_000;
      beat();
    },
    silent: () => peers.silentStatus(headAt(10)).map(({ id }) => id),
  };
}

describe('the status of a peer', () => {
  it('has its release if it names a proper one, and its lag apart from what was written since', () => {
    const { peers, hear } = started();
    hear('new.00000000', { release: '1.2.0-rc.1', head: headAt(7) });
    hear('old.00000000');
    hear('odd.00000000', { release: '<b>' });

    expect(peers.status(headAt(50))).toMatchObject([
      { release: '1.2.0-rc.1', behindBy: 43, behindWhenSeen: 3 },
      { release: undefined, behindBy: 40, behindWhenSeen: 0 },
      { release: undefined },
    ]);
  });

  it('is kept when it goes silent: until it is back, a namesake takes its place, or an hour has passed', () => {
    const { peers, hear, pass, silent } = started();
    for (const name of ['back', 'restarted', 'gone', 'left']) hear(`${name}.00000000`);
    hear('left.00000000', { leaving: true });
    pass(logLimits.silentHeartbeats + 1);
    expect([peers.status(headAt(10)), silent()]).toEqual([
      [],
      ['back.00000000', 'restarted.00000000', 'gone.00000000'],
    ]);

    hear('back.00000000');
    hear('restarted.11111111');
    expect(silent()).toEqual(['gone.00000000']);
    pass(3_600);
    expect(silent()).not.toContain('gone.00000000');
  });

  it('becomes silent although the clock was a year ahead at its last heartbeat', () => {
    const { hear, pass, silent } = started();
    const year = 365 * 86_400;
    pass(year);
    hear('gone.00000000');
    pass(-year);
    pass(logLimits.silentHeartbeats + 1);
    expect(silent()).toEqual(['gone.00000000']);
  });

  it('is kept for only twenty silent ones', () => {
    const { hear, pass, silent } = started();
    for (let number = 0; number < 30; number += 1) hear(`r${number}.00000000`);
    pass(logLimits.silentHeartbeats + 1);
    expect(silent()).toHaveLength(20);
  });
});

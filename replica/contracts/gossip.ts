/** The contract suite for adapters of replica/gossip/gossip.ts. */
import { describe, expect, it } from 'vitest';
import type { Gossip } from '../gossip/gossip.ts';
import type { Log } from '../log/log.ts';
import { batch, transactions } from './transactions.ts';

export interface GossipUnderTest {
  /** The log whose entries the gossip delivers. */
  readonly log: Log;
  readonly gossip: Gossip;
  /** The same gossip, as another replica has it. */
  readonly another: Gossip;
}

/** Subscribes, and records all messages from then on. */
export async function listen(gossip: Gossip) {
  const heard: string[] = [];
  const subscription = await gossip.subscribe({
    isKnown: () => false,
    received: ({ origin, first, last }) => heard.push(`${origin} ${first}-${last}`),
    heartbeat: (bytes) => heard.push(`heartbeat ${Buffer.from(bytes)}`),
    malformed: (problem) => heard.push(`malformed: ${problem}`),
    interrupted: () => heard.push('interrupted'),
  });
  heard.length = 0;
  return { heard, subscription };
}

/** @param open opens an adapter on a new, empty site, and closes it when the test has finished */
export function describeGossip(name: string, open: () => Promise<GossipUnderTest>): void {
  describe(name, () => {
    it('P12: delivers each appended entry to all replicas, including its sender', async () => {
      const { log, gossip, another } = await open();
      const [here, there] = [await listen(gossip), await listen(another)];
      const head = await log.create('log');

      await log.append(batch(...transactions('a.x', 1, 2), ...transactions('b.x', 1, 1)), head, 'secret');

      await expect.poll(() => there.heard).toEqual(['a.x 1-2', 'b.x 3-3']);
      await expect.poll(() => here.heard).toEqual(['a.x 1-2', 'b.x 3-3']);
    });

    it('P12: delivers an entry only after it is in the log', async () => {
      const { log, another } = await open();
      const head = await log.create('log');
      let found: number | undefined;
      await another.subscribe({
        isKnown: () => false,
        async received({ last }) {
          found = (await log.read('log', last - 1, 1)).length;
        },
        heartbeat: () => undefined,
        malformed: () => undefined,
        interrupted: () => undefined,
      });

      await log.append(batch(...transactions('a.x', 1, 1)), head, 'secret');

      await expect.poll(() => found).toBe(1);
    });

    it('P83: delivers heartbeats unchanged, to their sender too', async () => {
      const { gossip, another } = await open();
      const { heard } = await listen(another);
      const { heard: own } = await listen(gossip);

      gossip.sendHeartbeat(Buffer.from('alive'));

      await expect.poll(() => [heard, own]).toEqual([['heartbeat alive'], ['heartbeat alive']]);
    });
  });
}

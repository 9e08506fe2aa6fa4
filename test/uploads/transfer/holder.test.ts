import { describe, expect, it } from 'vitest';
import { transferLimits } from '../../../common/limits/transfers.ts';
import { sha256 } from '../blobs/contract.ts';
import { patterned } from '../fixtures.ts';
import { Simulation, say } from './simulation.ts';

const content = patterned(2_000);
const hash = sha256(content);

describe('a holder', () => {
  it('serves a repeated request once, and drops requests beyond its limit', async () => {
    const simulation = new Simulation(1);
    const b = await simulation.replica('b', [content]);
    const ask = (offset: number) =>
      say(simulation, 'b', { kind: 'request', from: 'a', sha256: hash, offset, length: 10 });

    for (let offset = 0; offset < transferLimits.servedAtOnce + transferLimits.servedWaiting + 5; offset += 1) {
      ask(offset);
      ask(offset);
    }

    const served = () => simulation.sentOf('chunk').length;
    const expected = transferLimits.servedAtOnce + transferLimits.servedWaiting;
    // The first requests are served without waiting, so their repetitions count as new requests.
    expect(b.transfer.counters.requestsDropped).toBeGreaterThanOrEqual(10);
    await simulation.until(() => served() >= expected);
    expect(served()).toBe(expected);
    expect(b.transfer.counters.bytesServed).toBe(expected * 10);
  });

  it('answers with what it has if it cannot serve a request', async () => {
    const simulation = new Simulation(1);
    await simulation.replica('b', [content]);
    const missing = sha256(Uint8Array.of(1));

    say(simulation, 'b', { kind: 'request', from: 'a', sha256: hash, offset: content.length - 5, length: 6 });
    say(simulation, 'b', { kind: 'request', from: 'a', sha256: missing, offset: 0, length: 1 });

    await expect.poll(() => simulation.sentOf('answer')).toHaveLength(2);
    expect(simulation.sentOf('answer').flatMap(({ holdings }) => holdings)).toEqual([
      { sha256: hash, size: content.length },
      { sha256: missing, size: undefined },
    ]);
  });
});

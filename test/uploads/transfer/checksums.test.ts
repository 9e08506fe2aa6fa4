import { describe, expect, it } from 'vitest';
import { encodeMessage } from '../../../uploads/transfer/messages.ts';
import { sha256 } from '../blobs/contract.ts';
import { patterned } from '../fixtures.ts';
import { chunks, Simulation } from './simulation.ts';

const content = patterned(chunks(3));
const hash = sha256(content);

async function beginFetch() {
  const simulation = new Simulation(1);
  await simulation.replica('b', [content]);
  const { transfer } = await simulation.replica('a');
  return { simulation, counters: transfer.counters, download: transfer.download(hash, content.length) };
}

describe('a chunk', () => {
  it('that was damaged on its way is dropped, and the fetch keeps all others', async () => {
    const { simulation, counters, download } = await beginFetch();
    await simulation.until(() => simulation.sentOf('request').length > 0);
    const bytes = content.subarray(0, chunks(1));
    const message = encodeMessage({ kind: 'chunk', from: 'b', sha256: hash, offset: 0, bytes });
    simulation.deliver('a', message.fill(0, 1_000, 1_100));

    expect(await simulation.ended(download)).toBe('COMPLETED');
    expect(counters).toMatchObject({ malformedMessages: 1, bytesFetched: content.length });
  });
});

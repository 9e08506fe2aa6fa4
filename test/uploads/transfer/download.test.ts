import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { transferLimits } from '../../../common/limits/transfers.ts';
import type { Progress } from '../../../uploads/transfer/download.ts';
import { scaled } from '../../seed.ts';
import { sha256 } from '../blobs/contract.ts';
import { MemoryBlobs } from '../blobs/memory.ts';
import { patterned } from '../fixtures.ts';
import { chunks, type SimulatedReplica, Simulation, say } from './simulation.ts';

const content = patterned(chunks(20) + 1_000);
const hash = sha256(content);

async function hashAt({ blobs }: SimulatedReplica, of = hash): Promise<string | undefined> {
  const stream = await blobs.open(of);
  return stream === undefined ? undefined : sha256(await buffer(stream));
}

describe('a fetch', () => {
  it('delivers the bytes, and reports its progress, and its end once', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 300 });
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');
    const received: Progress[] = [];

    const download = a.transfer.download(hash, content.length);
    download?.watch((progress) => received.push(progress));

    expect(await simulation.ended(download)).toBe('COMPLETED');
    expect(await hashAt(a)).toBe(hash);
    expect(received[0]).toEqual({ status: 'PROGRESS', downloaded: 0 });
    expect(received.at(-1)).toEqual({ status: 'COMPLETED', downloaded: content.length });
    expect(received.filter(({ status }) => status !== 'PROGRESS')).toHaveLength(1);
    expect(received.length).toBeGreaterThan(3);
    expect(received.map(({ downloaded }) => downloaded)).toEqual(
      received.map(({ downloaded }) => downloaded).sort((x, y) => x - y),
    );
    expect(a.transfer.counters).toMatchObject({ bytesFetched: content.length, fetchesCompleted: 1 });
  });

  it('requests chunks from all holders', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 5 });
    const holders = [await simulation.replica('b', [content]), await simulation.replica('c', [content])];
    const a = await simulation.replica('a');

    expect(await simulation.ended(a.transfer.download(hash, content.length))).toBe('COMPLETED');

    for (const { transfer } of holders) expect(transfer.counters.bytesServed).toBeGreaterThan(content.length / 4);
  });

  it('delivers empty content without a request', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');

    expect(await simulation.ended(a.transfer.download(sha256(Buffer.of()), 0))).toBe('COMPLETED');
    expect(simulation.sent).toEqual([]);
  });

  it('is unavailable as soon as all live peers have said that they lack the bytes', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');
    await simulation.replica('b');
    const { now } = simulation;

    expect(await simulation.ended(a.transfer.download(hash, content.length))).toBe('UNAVAILABLE');
    expect(simulation.now - now).toBeLessThan(20);
  });

  it('is unavailable after some questions without an answer', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');
    const { now } = simulation;

    expect(await simulation.ended(a.transfer.download(hash, content.length))).toBe('UNAVAILABLE');
    expect(simulation.sentOf('question')).toHaveLength(transferLimits.transferQuestions);
    expect(simulation.now - now).toBe(transferLimits.transferQuestions * transferLimits.locateMilliseconds);
  });

  it('continues with another holder when one goes silent', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 50 });
    await simulation.replica('b', [content]);
    await simulation.replica('c', [content]);
    const a = await simulation.replica('a');

    const download = a.transfer.download(hash, content.length);
    await simulation.until(() => (download?.progress.downloaded ?? 0) > chunks(5));
    const holder = simulation.sent.find(({ message }) => message.kind === 'request')?.to ?? '';
    simulation.silent.add(holder);

    expect(await simulation.ended(download)).toBe('COMPLETED');
    expect(await hashAt(a)).toBe(hash);
    const asked = new Set(simulation.sent.filter(({ message }) => message.kind === 'request').map(({ to }) => to));
    expect(asked).toEqual(new Set(['b', 'c']));
  });

  it('continues at once with another holder when one has dropped the bytes', async () => {
    const simulation = new Simulation(3, { delayMilliseconds: 5 });
    const holders = [await simulation.replica('b', [content]), await simulation.replica('c', [content])];
    const a = await simulation.replica('a');
    const { now } = simulation;

    const download = a.transfer.download(hash, content.length);
    await simulation.until(() => (download?.progress.downloaded ?? 0) > chunks(5));
    const holder = simulation.sent.find(({ message }) => message.kind === 'request')?.to;
    await holders.find(({ id }) => id === holder)?.blobs.delete(hash);

    expect(await simulation.ended(download)).toBe('COMPLETED');
    expect(simulation.now - now).toBeLessThan(transferLimits.transferRetryMilliseconds);
  });

  it('survives a temporary absence of the only holder', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 50 });
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');

    const download = a.transfer.download(hash, content.length);
    await simulation.until(() => (download?.progress.downloaded ?? 0) > chunks(5));
    simulation.silent.add('b');
    const { now } = simulation;
    await simulation.until(() => simulation.now - now > 20_000);
    expect(download?.progress.status).toBe('PROGRESS');
    simulation.silent.delete('b');

    expect(await simulation.ended(download)).toBe('COMPLETED');
  });

  it('reports its progress even while it makes none', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 50 });
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');
    const received: Progress[] = [];

    const download = a.transfer.download(hash, content.length);
    download?.watch((progress) => received.push(progress));
    await simulation.until(() => (download?.progress.downloaded ?? 0) >= chunks(3));
    simulation.silent.add('b');
    const { now } = simulation;
    await simulation.until(() => simulation.now - now > transferLimits.transferRetryMilliseconds);

    expect(received.at(-1)).toEqual({ status: 'PROGRESS', downloaded: download?.progress.downloaded });
    expect(received.at(-1)?.downloaded).toBeGreaterThan(0);
  });

  it('does not wait endlessly for a holder that sends nothing', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');
    const liar = { from: 'b', kind: 'answer', holdings: [{ sha256: hash, size: content.length }] } as const;

    const download = a.transfer.download(hash, content.length);
    let answered = 0;
    await simulation.until(() => {
      const asked = simulation.sentOf('question').length;
      if (asked > answered) say(simulation, 'a', liar);
      answered = asked;
      return download?.progress.status !== 'PROGRESS';
    });

    expect(download?.progress.status).toBe('UNAVAILABLE');
  });

  it('ignores a holder whose content has another size', async () => {
    const simulation = new Simulation(1);
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');

    expect(await simulation.ended(a.transfer.download(hash, content.length + 1))).toBe('UNAVAILABLE');
    expect(simulation.sentOf('request')).toEqual([]);
  });

  it('resumes where it stopped, even in a new process', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 50 });
    const b = await simulation.replica('b', [content]);
    const blobs = new MemoryBlobs();
    const first = await simulation.replica('a', [], blobs);

    const download = first.transfer.download(hash, content.length);
    await simulation.until(() => (download?.progress.downloaded ?? 0) >= chunks(10));
    simulation.crash(first);
    await simulation.settled(first.transfer.close());
    const had = download?.progress.downloaded ?? 0;
    const requestsBefore = simulation.sentOf('request').length;

    const second = await simulation.replica('a2', [], blobs);
    const resumed = second.transfer.download(hash, content.length);

    expect(await simulation.ended(resumed)).toBe('COMPLETED');
    expect(await hashAt(second)).toBe(hash);
    expect(second.transfer.counters.bytesFetched).toBe(content.length - had);
    expect(
      Math.min(
        ...simulation
          .sentOf('request')
          .slice(requestsBefore)
          .map(({ offset }) => offset),
      ),
    ).toBe(had);
    expect(b.transfer.counters.bytesServed).toBeLessThan(content.length + chunks(transferLimits.transferWindow + 1));
  });

  it('T7: discards a damaged beginning, and fetches everything again', async () => {
    const simulation = new Simulation(1);
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');
    {
      await using partial = await a.blobs.openPartial(hash);
      await partial.append(new Uint8Array(chunks(3)));
    }

    expect(await simulation.ended(a.transfer.download(hash, content.length))).toBe('COMPLETED');
    expect(await hashAt(a)).toBe(hash);
    expect(a.warnings).toEqual(['the fetched bytes have the wrong hash: fetching them again']);
  });

  it('T7: never delivers bytes with another hash, and gives up if they keep coming', async () => {
    const simulation = new Simulation(1);
    const b = await simulation.replica('b');
    b.blobs.damage(hash, patterned(content.length, 2));
    const a = await simulation.replica('a');

    expect(await simulation.ended(a.transfer.download(hash, content.length))).toBe('UNAVAILABLE');
    expect(await a.blobs.size(hash)).toBeUndefined();
    await using partial = await a.blobs.openPartial(hash);
    expect(partial.size).toBe(0);
    // The second time, it was certain who sent them.
    expect(a.transfer.counters.bytesFetched).toBe(2 * content.length);
  });

  it('T7: finds the right bytes beside a holder of wrong ones', async () => {
    for (const seed of [1, 2, 3, 4]) {
      const simulation = new Simulation(seed);
      const b = await simulation.replica('b');
      b.blobs.damage(hash, patterned(content.length, 2));
      await simulation.replica('c', [content]);
      const a = await simulation.replica('a');

      expect(await simulation.ended(a.transfer.download(hash, content.length))).toBe('COMPLETED');
      expect(await hashAt(a)).toBe(hash);
    }
  });

  it('is joined by requests for the same content, and continues when they leave', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 50 });
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');
    const received: Progress[] = [];

    const download = a.transfer.download(hash, content.length);
    const watch = download?.watch((progress) => received.push(progress));
    expect(a.transfer.download(hash, content.length)).toBe(download);
    watch?.[Symbol.dispose]();

    expect(await simulation.ended(download)).toBe('COMPLETED');
    expect(received).toEqual([{ status: 'PROGRESS', downloaded: 0 }]);
    expect(a.transfer.counters.bytesFetched).toBe(content.length);
  });

  it('waits for its turn if enough are running, and can be dropped while it waits', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 50 });
    const contents = Array.from({ length: transferLimits.transfersAtOnce + 2 }, (_, seed) =>
      patterned(chunks(2), seed),
    );
    await simulation.replica('b', contents);
    const a = await simulation.replica('a');

    const downloads = contents.map((one) => a.transfer.download(sha256(one), one.length));
    await simulation.until(() => simulation.sentOf('request').length > 0);
    const asked = simulation.sentOf('question').flatMap(({ contents: named }) => named);
    expect(asked).toEqual(contents.slice(0, transferLimits.transfersAtOnce).map(sha256));
    const last = contents.at(-1);
    if (last === undefined) expect.unreachable();
    await simulation.settled(a.transfer.drop(sha256(last)));

    const ends: string[] = [];
    for (const download of downloads) ends.push(await simulation.ended(download));
    expect(ends).toEqual([...Array(transferLimits.transfersAtOnce + 1).fill('COMPLETED'), 'UNAVAILABLE']);
  });

  it('can drop its partial content, while it runs and after it stopped', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 50 });
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');
    const sizeOfPartial = async () => {
      await using partial = await a.blobs.openPartial(hash);
      return partial.size;
    };

    const download = a.transfer.download(hash, content.length);
    await simulation.until(() => (download?.progress.downloaded ?? 0) > 0);
    await simulation.settled(a.transfer.drop(hash));
    expect([download?.progress.status, await sizeOfPartial()]).toEqual(['UNAVAILABLE', 0]);

    {
      await using partial = await a.blobs.openPartial(hash);
      await partial.append(new Uint8Array(10));
    }
    await simulation.settled(a.transfer.drop(hash));
    expect(await sizeOfPartial()).toBe(0);
  });

  it('counts and drops malformed messages, and chunks that were not requested', async () => {
    const simulation = new Simulation(1);
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');

    const download = a.transfer.download(hash, content.length);
    simulation.deliver('a', Uint8Array.of(1, 9, 1, 65));
    simulation.deliver('a', Uint8Array.of(2));
    say(simulation, 'a', { kind: 'chunk', from: 'b', sha256: hash, offset: 3, bytes: new Uint8Array(7) });
    say(simulation, 'a', {
      kind: 'chunk',
      from: 'b',
      sha256: sha256(Uint8Array.of(1)),
      offset: 0,
      bytes: new Uint8Array(7),
    });

    expect(await simulation.ended(download)).toBe('COMPLETED');
    expect(a.transfer.counters).toMatchObject({ malformedMessages: 2, bytesFetched: content.length });
    expect(a.warnings).toEqual(['dropped a malformed message about attachments']);
  });

  it('T7: ends with the right bytes whatever is lost, repeated or reordered, as long as a holder lives', async () => {
    await fc.assert(
      fc.property(
        fc.integer(),
        fc.record({
          loss: fc.double({ min: 0, max: 0.1, noNaN: true }),
          repetition: fc.double({ min: 0, max: 0.3, noNaN: true }),
          delayMilliseconds: fc.integer({ min: 1, max: 400 }),
        }),
        fc.integer({ min: 0, max: chunks(12) }),
        fc.nat(chunks(12)),
        async (seed, faults, size, silentAt) => {
          const simulation = new Simulation(seed, faults);
          const bytes = content.subarray(0, size);
          await simulation.replica('b', [bytes]);
          await simulation.replica('c', [bytes]);
          const a = await simulation.replica('a');

          const download = a.transfer.download(sha256(bytes), size);
          await simulation.until(
            () =>
              (download?.progress.downloaded ?? 0) >= Math.min(silentAt, size) ||
              download?.progress.status !== 'PROGRESS',
          );
          simulation.silent.add('b');
          let status = await simulation.ended(download);
          // The channel may lose all first requests. The user then has to fetch again.
          if (status === 'UNAVAILABLE') status = await simulation.ended(a.transfer.download(sha256(bytes), size));

          expect(status).toBe('COMPLETED');
          expect(await hashAt(a, sha256(bytes))).toBe(sha256(bytes));
        },
      ),
      { numRuns: scaled(40) },
    );
  });
});

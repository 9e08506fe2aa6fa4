import { describe, expect, it } from 'vitest';
import { transferLimits } from '../../../common/limits/transfers.ts';
import { sha256 } from '../blobs/contract.ts';
import { patterned } from '../fixtures.ts';
import { Simulation } from './simulation.ts';

const content = patterned(2_000);
const hash = sha256(content);

describe('the location of a content', () => {
  it('is asked of all peers, in one message for all questions of a moment, and each answer goes to the asker alone', async () => {
    const simulation = new Simulation(1);
    const b = await simulation.replica('b', [content]);
    const a = await simulation.replica('a');
    await simulation.replica('c');
    const other = sha256(Uint8Array.of(1));

    const answers = await simulation.settled(
      Promise.all([a.transfer.isElsewhere(hash), a.transfer.isElsewhere(other), a.transfer.isElsewhere(hash)]),
    );

    expect(answers).toEqual([true, false, true]);
    expect(simulation.sentOf('question')).toEqual([{ kind: 'question', from: 'a', contents: [hash, other] }]);
    expect(simulation.sent.filter(({ to }) => to === 'a').map(({ message }) => message)).toEqual(
      expect.arrayContaining([
        {
          kind: 'answer',
          from: b.id,
          holdings: [
            { sha256: hash, size: content.length },
            { sha256: other, size: undefined },
          ],
        },
        {
          kind: 'answer',
          from: 'c',
          holdings: [
            { sha256: hash, size: undefined },
            { sha256: other, size: undefined },
          ],
        },
      ]),
    );
    expect(simulation.sent).toHaveLength(3);
  });

  it('is asked in several messages if there are too many contents for one', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');
    await simulation.replica('b');
    const many = Array.from({ length: transferLimits.locateContents + 1 }, (_, index) =>
      sha256(Buffer.from(`${index}`)),
    );

    await simulation.settled(Promise.all(many.map((one) => a.transfer.isElsewhere(one))));

    expect(simulation.sentOf('question').map(({ contents }) => contents.length)).toEqual([
      transferLimits.locateContents,
      1,
    ]);
  });

  it('is unknown at once if there are no peers', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');

    expect(await a.transfer.isElsewhere(hash)).toBe(false);
    expect(simulation.sent).toEqual([]);
  });

  it('is unknown as soon as every live peer has answered, or after the time limit if one is silent', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');
    await simulation.replica('b');
    await simulation.replica('c');

    const before = simulation.now;
    expect(await simulation.settled(a.transfer.isElsewhere(hash))).toBe(false);
    expect(simulation.now - before).toBeLessThan(20);

    simulation.silent.add('c');
    const then = simulation.now;
    expect(await simulation.settled(a.transfer.isElsewhere(hash))).toBe(false);
    expect(simulation.now - then).toBe(transferLimits.locateMilliseconds);
  });

  it('is cached for a moment if a peer has the content, and then asked again', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');
    const b = await simulation.replica('b', [content]);

    expect(await simulation.settled(a.transfer.isElsewhere(hash))).toBe(true);
    await b.blobs.delete(hash);
    expect(await simulation.settled(a.transfer.isElsewhere(hash))).toBe(true);
    const { now } = simulation;
    await simulation.settled(
      new Promise<void>((resolve) => void simulation.timers.after(transferLimits.locatedMilliseconds, resolve)),
    );
    expect(simulation.now).toBeGreaterThan(now);

    expect(await simulation.settled(a.transfer.isElsewhere(hash))).toBe(false);
    expect(simulation.sentOf('question')).toHaveLength(2);
  });

  it('is known to have changed within a second after the only holder vanished', async () => {
    const simulation = new Simulation(1);
    const a = await simulation.replica('a');
    await simulation.replica('b', [content]);
    const isElsewhere = () => simulation.settled(a.transfer.isElsewhere(hash));
    const pause = () => simulation.settled(new Promise<void>((resolve) => void simulation.timers.after(10, resolve)));

    expect(await isElsewhere()).toBe(true);
    simulation.silent.add('b');
    const vanishedAt = simulation.now;
    while (await isElsewhere()) await pause();

    expect(simulation.now - vanishedAt).toBeLessThanOrEqual(1_000);
  });
});

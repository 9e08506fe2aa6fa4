import { describe, expect, it } from 'vitest';
import { transferLimits } from '../../../common/limits/transfers.ts';
import { sha256 } from '../blobs/contract.ts';
import { patterned } from '../fixtures.ts';
import { chunks, Simulation } from './simulation.ts';

const content = patterned(chunks(20) + 1_000);
const hash = sha256(content);

describe('what fetches request at once', () => {
  it('requests no more than the window before the next byte is written', async () => {
    const simulation = new Simulation(1);
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');

    const download = a.transfer.download(hash, content.length);
    await simulation.until(() => simulation.sentOf('request').length > 0);

    expect(simulation.sentOf('request').map(({ offset }) => offset / transferLimits.transferChunkBytes)).toEqual([
      0, 1, 2, 3, 4, 5, 6, 7,
    ]);
    expect(await simulation.ended(download)).toBe('COMPLETED');
    expect(simulation.sentOf('request')).toHaveLength(21);
  });

  it('shares the window with the other fetches', async () => {
    const simulation = new Simulation(1, { delayMilliseconds: 50 });
    const contents = [1, 2, 3, 4].map((seed) => patterned(chunks(20), seed));
    await simulation.replica('b', contents);
    const a = await simulation.replica('a');

    const downloads = contents.map((one) => a.transfer.download(sha256(one), one.length));
    await simulation.until(() => simulation.sentOf('request').length > 0);
    const received = () => simulation.sentOf('chunk').length;
    await simulation.until(() => {
      expect(simulation.sentOf('request').length - received()).toBeLessThanOrEqual(transferLimits.transferWindow);
      return downloads.every((download) => download?.progress.status === 'COMPLETED');
    });
  });

  it.each([1, 4])('pauses between the chunks of %i fetches together while others write to the site', async (count) => {
    const simulation = new Simulation(1);
    const contents = Array.from({ length: count }, (_, seed) => patterned(chunks(20), seed));
    await simulation.replica('b', contents);
    const a = await simulation.replica('a');
    const begun = simulation.now;
    simulation.lastWriteAt = begun;

    for (const one of contents) a.transfer.download(sha256(one), one.length);
    await simulation.until(() => simulation.sentOf('chunk').length >= count + 12);
    expect(simulation.now - begun).toBeGreaterThanOrEqual(12 * transferLimits.transferPauseMilliseconds);
  });

  it('requests one chunk at a time while others write to the site, and a whole window a second later', async () => {
    const simulation = new Simulation(1);
    await simulation.replica('b', [content]);
    const a = await simulation.replica('a');
    const underWay = () => simulation.sentOf('request').length - simulation.sentOf('chunk').length;
    simulation.lastWriteAt = simulation.now;

    const download = a.transfer.download(hash, content.length);
    await simulation.until(() => {
      expect(underWay()).toBeLessThanOrEqual(1);
      return simulation.sentOf('chunk').length === 5;
    });
    simulation.lastWriteAt = simulation.now - transferLimits.quietMilliseconds;
    await simulation.until(() => underWay() === transferLimits.transferWindow);
    expect(await simulation.ended(download)).toBe('COMPLETED');
  });
});

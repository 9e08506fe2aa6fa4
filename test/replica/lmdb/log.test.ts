/** What the embedded log does beyond the contract: trimming, damage. */
import { describe, expect, it } from 'vitest';
import { LogReplacedError, LogUnavailableError, MalformedBytesError } from '../../../common/errors.ts';
import { batch, transaction, transactions } from '../../../replica/contracts/transactions.ts';
import type { Head } from '../../../replica/crdt/version.ts';
import { markAtStart } from '../../../replica/log/entry.ts';
import type { Log } from '../../../replica/log/log.ts';
import { damage, newPath, openEmbedded } from './folders.ts';

const start: Head = { log: 'log', position: 0, mark: markAtStart('log') };

describe('the embedded log', () => {
  it('keeps the format that it was raised to', async () => {
    const path = await newPath();
    const { log, close } = await openEmbedded(path);
    const head = await log.create('log', 0, 2);
    expect(log.format).toBe(2);
    await log.raiseFormat(head.log, 6);
    await close();
    expect((await openEmbedded(path)).log.format).toBe(6);
  });

  it('keeps the newest entries that fit, and all that the table lacks', async () => {
    const path = await newPath();
    const options = { embeddedLogBytes: 10_000 };
    const { log, tables, close } = await openEmbedded(path, options);
    await log.create('log');
    const table = tables.begin();
    const write = async () => {
      const whole = { head: await headOf(log), closedLogs: [], skipped: [], keptFrom: 0 };
      await table.write({ documents: [], origins: new Map(), runs: [], whole });
    };
    const append = async (number: number) =>
      await log.append(batch(transaction('a.x', number, { frame: Buffer.alloc(3_000) })), await headOf(log), 's');
    for (const number of [1, 2, 3, 4]) await append(number);
    expect((await log.read('log', 0, 10)).map(({ last }) => last)).toEqual([1, 2, 3, 4]);
    await write();
    await append(5);

    await expect(log.read('log', 0, 10)).rejects.toThrow(LogReplacedError);
    await expect(log.read('log', 1, 10)).rejects.toThrow(LogReplacedError);
    expect((await log.read('log', 2, 10)).map(({ last }) => last)).toEqual([3, 4, 5]);
    await write();
    await close();
    const reopened = await openEmbedded(path, options);
    const large = transaction('a.x', 6, { frame: Buffer.alloc(20_000) });
    await reopened.log.append(batch(large), await headOf(reopened.log), 's');
    expect((await reopened.log.read('log', 5, 10)).map(({ last }) => last)).toEqual([6]);
    await expect(reopened.log.read('log', 4, 10)).rejects.toThrow(LogReplacedError);
    expect(await reopened.log.origins()).toEqual(new Map([['a.x', 6]]));
  });

  it('P2: stops a reader exactly at a damaged entry', async () => {
    const path = await newPath();
    const folder = await openEmbedded(path);
    await folder.log.create('log');
    for (const number of [1, 2, 3]) {
      await folder.log.append(batch(transaction('a.x', number)), await headOf(folder.log), 's');
    }
    await folder.close();
    await damage(path, 'log', (value) => (value.includes('delta 2') ? Buffer.from('what is this?') : value));
    const { log } = await openEmbedded(path);

    expect((await log.read('log', 0, 10)).map(({ last }) => last)).toEqual([1]);
    await expect(log.read('log', 1, 10)).rejects.toThrow(/ends at 2 of log log does not decode/);
    expect((await log.read('log', 2, 10)).map(({ last }) => last)).toEqual([3]);
    const stands = { log: 'log', position: 1, mark: markAtStart('log') };
    await expect(log.append(batch(transaction('a.x', 4)), stands, 's')).rejects.toThrow(LogUnavailableError);
  });

  it('refuses to open with a damaged head', async () => {
    const path = await newPath();
    const folder = await openEmbedded(path);
    await folder.log.create('log');
    await folder.close();
    await damage(path, 'meta', (value) => (value.toString().startsWith('log\n') ? Buffer.from('log\nmany') : value));

    await expect(openEmbedded(path)).rejects.toThrow(MalformedBytesError);
    await damage(path, 'meta', (value) => value);
  });

  it('is always connected', async () => {
    const { log } = await openEmbedded(await newPath());
    const reported: boolean[] = [];

    using _ = log.watchConnection((connected) => reported.push(connected));

    expect(reported).toEqual([true]);
  });

  it('appends simultaneous batches in order', async () => {
    const { log } = await openEmbedded(await newPath());
    await log.create('log');

    await Promise.all(
      [1, 3, 5, 7].map((number) => log.append(batch(...transactions('a.x', number, number + 1)), start, 's')),
    );

    expect((await log.read('log', 0, 10)).map(({ last }) => last)).toEqual([2, 4, 6, 8]);
  });
});

async function headOf(log: Log): Promise<Head> {
  const head = await log.head();
  if (head === undefined) throw new Error('no log');
  return head;
}

describe('a read during an append', () => {
  it('returns nothing beyond the reported head', async () => {
    const { log } = await openEmbedded(await newPath());
    await log.create('log');
    let head = start;
    for (let number = 1; number <= 60; number += 1) {
      let isAppended = false;
      const appended = log.append(batch(transaction('a.x', number)), head, 's').finally(() => {
        isAppended = true;
      });
      while (!isAppended) {
        const entries = await log.read('log', number - 1, 10);
        for (const { last } of entries) expect(last).toBeLessThanOrEqual((await log.head())?.position ?? 0);
        // A reader can continue after each entry that it has.
        for (const { last } of entries) expect(await log.read('log', last, 10)).toEqual([]);
        await new Promise((resolve) => setImmediate(resolve));
      }
      for (const { last, mark } of await appended) head = { log: 'log', position: last, mark };
    }
  });
});

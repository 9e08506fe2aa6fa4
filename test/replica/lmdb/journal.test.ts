import { cp, rename, rm } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { MalformedBytesError, StoreUnavailableError } from '../../../common/errors.ts';
import {
  describeJournal,
  history,
  type JournalUnderTest,
  journaled,
  known,
} from '../../../replica/contracts/journal.ts';
import { identityOfFile } from '../../../replica/lmdb/file-identity.ts';
import { startChild } from '../../servers/child.ts';
import { program } from '../../servers/programs.ts';
import { damage, newPath, openEmbedded, openFolder } from './folders.ts';

describeJournal('the journal on LMDB', async () => underTest(await newPath()));

async function underTest(path: string): Promise<JournalUnderTest> {
  const folder = await openFolder(path);
  return {
    journal: folder.journal,
    async reopen() {
      await folder.close();
      return underTest(path);
    },
    [Symbol.asyncDispose]: () => folder.close(),
  };
}

describe('the journal', () => {
  it('refuses transactions beyond its limit, and accepts them once there is room, also after a restart', async () => {
    const path = await newPath();
    const options = { journalBytes: 10_000 };
    const folder = await openFolder(path, options);
    const bytes = Buffer.alloc(4_000);
    await folder.journal.add([journaled('a.x', 1, { bytes }), journaled('a.x', 2, { bytes })], history());
    await folder.close();
    const { journal } = await openFolder(path, options);

    const refused = journal.add([journaled('a.x', 3, { bytes })], history());
    await expect(refused).rejects.toThrow(StoreUnavailableError);
    expect(await journal.load()).toHaveLength(2);
    await journal.removeUpTo('a.x', 1);
    await journal.add([journaled('a.x', 3, { bytes })], history());

    expect((await journal.load()).map(({ number }) => number)).toEqual([2, 3]);
  });

  it('reports a damaged record by name', async () => {
    const path = await newPath();
    const folder = await openFolder(path);
    await folder.journal.add([journaled('a.x', 12)], history(known(7)));
    await folder.close();
    await damage(path, 'journal', (value) =>
      Buffer.from(value.map((byte, at) => (at === value.length - 1 ? byte ^ 1 : byte))),
    );
    await damage(path, 'known', () => Buffer.from('?'));
    const { journal } = await openFolder(path);

    await expect(journal.load()).rejects.toThrow(MalformedBytesError);
    await expect(journal.load()).rejects.toThrow('transaction 12 of a.x');
    await expect(journal.known()).rejects.toThrow('known entry that ends at 7');
  });

  it('and the log refuse writes on a full disk, keep their data, and continue once there is room', async () => {
    const path = await newPath();
    const file = fileURLToPath(new URL('full-child.ts', import.meta.url));
    const limited = ['-c', 'ulimit -f 2048; exec "$@"', '--', process.execPath, file, path];
    await using child = startChild(program('bash'), limited);
    let output = '';
    child.process.stdout?.on('data', (chunk: Buffer) => {
      output += chunk;
    });

    await child.said('closed');

    const [, journalCount, logCount] =
      /journal (\d) then STORE_UNAVAILABLE\nlog (\d) then LOG_UNAVAILABLE/.exec(output) ?? [];
    expect(Number(journalCount)).toBeGreaterThan(2);
    expect(output).not.toContain('unhandled');
    const { log, journal } = await openEmbedded(path);
    expect(await journal.load()).toEqual([]);
    expect(await log.origins()).toEqual(
      new Map([...(logCount === '0' ? [] : [['b.x', Number(logCount)] as const]), ['c.x', 1]]),
    );
  });
});

describe('the clean mark', () => {
  const mark = { origin: 'a.x', number: 12, secret: 'abc' };

  async function closedCleanly(): Promise<string> {
    const path = await newPath();
    const folder = await openFolder(path);
    await folder.journal.leaveCleanMark(mark);
    await folder.close();
    return path;
  }

  const markIn = async (path: string) => await (await openFolder(path)).journal.takeCleanMark();

  it('counts in its own folder, and not in a copy', async () => {
    const [original, copy] = [await closedCleanly(), await newPath()];
    await cp(original, copy, { recursive: true });

    expect([await markIn(copy), await markIn(original)]).toEqual([undefined, mark]);
  });

  it('does not count in a copy that has taken the place of the folder', async () => {
    const [original, backup] = [await closedCleanly(), await newPath()];
    await cp(original, backup, { recursive: true });
    await rm(original, { recursive: true });
    await cp(backup, original, { recursive: true });

    expect(await markIn(original)).toBeUndefined();
  });

  it('counts in a folder that was renamed', async () => {
    const [before, after] = [await closedCleanly(), await newPath()];
    await rename(before, after);

    expect(await markIn(after)).toEqual(mark);
  });

  it('does not count if another machine has left it on this disk', async () => {
    const path = await closedCleanly();
    const [bootId = ''] = (await identityOfFile(path)).split(' ');
    await damage(path, 'meta', (value) => Buffer.from(value.toString('latin1').replace(bootId, 'other'), 'latin1'));

    expect(await markIn(path)).toBeUndefined();
  });
});

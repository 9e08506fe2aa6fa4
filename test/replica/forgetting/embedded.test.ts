/** An embedded site forgets. */

import { cpSync, existsSync } from 'node:fs';
import { readFile, stat, statfs, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { copyStore } from '../../../replica/lmdb/copy.ts';
import { Store } from '../../../replica/lmdb/store.ts';
import { TooLateFile } from '../../../replica/lmdb/too-late.ts';
import { tracesOf } from '../../servers/traces.ts';
import { eventually } from '../../servers/wait.ts';
import { quiet, readAll, temporaryFolder, twoFolders } from '../replicas.ts';
import { addPeople, eraseLeavers, expectOthers, forgotten, open, secrets, writingUntil } from './people.ts';

describe('an embedded site', () => {
  it('forgets while it takes writes, in its folder and in copies of it', async () => {
    await using folder = await temporaryFolder();
    await using copies = await twoFolders();
    await using first = await open({ folder: folder.path });
    await addPeople(first, 3_000);
    await first.close();
    await using site = await open({ folder: folder.path });
    await eraseLeavers(site, 3_000);
    expect(await tracesOf(secrets, { folders: [folder.path] })).toHaveLength(4);

    const notes = await writingUntil(site, forgotten(site, await site.replica.forgetting.request()));

    await Promise.all([site.folder?.copyTo(copies.a), copyStore(folder.path, copies.b)]);
    expect(await tracesOf(secrets, { folders: [folder.path, copies.a, copies.b] })).toEqual([]);
    await expect(open({ folder: folder.path })).rejects.toMatchObject({ code: 'FOLDER_IN_USE' });
    await site.close();
    await using again = await open({ folder: folder.path });
    expectOthers(again, 3_000);
    expect(Object.keys(readAll(again, 'notes'))).toEqual(notes);
    expect([again.replica.id, again.replica.forgetting.status().isDone]).toEqual([site.replica.id, true]);
  });

  it('finishes, and loses nothing, from the files that a kill leaves after any commit', async () => {
    await using folders = await twoFolders();
    await using site = await open({ folder: folders.a });
    await addPeople(site, 40);
    await eraseLeavers(site, 40);
    const images: string[] = [];
    const { commit } = Store.prototype;
    const spy = vi.spyOn(Store.prototype, 'commit').mockImplementation(async function (this: Store, writes) {
      await commit.call(this, writes);
      if (writes.length === 0 || site.replica.forgetting.status().isDone) return;
      const image = join(folders.b, `${images.length}`);
      cpSync(folders.a, image, { recursive: true, filter: (path) => !/(\.sock|-lock)$/.test(path) });
      images.push(image);
    });
    await forgotten(site, await site.replica.forgetting.request()).finally(() => spy.mockRestore());
    expect(new Set(images.map((image) => existsSync(join(image, 'rewriting')))).size).toBe(2);

    for (const folder of images) {
      await using restarted = await open({ folder });
      await forgotten(restarted);
      expectOthers(restarted, 40);
      expect(await tracesOf(secrets, { folders: [folder] })).toEqual([]);
    }
  });

  it('serves many requests with one round, and later ones with another', async () => {
    await using folder = await temporaryFolder();
    const lines: string[] = [];
    await using site = await open({ folder: folder.path, logger: { ...quiet, info: (_, line) => lines.push(line) } });
    await forgotten(site, await site.replica.forgetting.request());

    await Promise.all(Array.from({ length: 20 }, () => site.replica.forgetting.request()));
    await forgotten(site, 21);
    await site.close();

    // The first of them may reach the log before the others.
    expect([2, 3]).toContain(lines.filter((line) => line.includes('forgotten')).length);
  });

  it.each(['linux', 'win32'])('completes the copies that are under way, by the steps for %s', async (value) => {
    await using folders = await twoFolders();
    await using site = await open({ folder: folders.a });
    const { platform } = process;
    Object.defineProperty(process, 'platform', { value });
    const restore = () => void Object.defineProperty(process, 'platform', { value: platform });
    onTestFinished(restore);
    await addPeople(site, 200);
    await eraseLeavers(site, 200);

    const writing = writingUntil(site, forgotten(site, await site.replica.forgetting.request()));
    let copies = 0;
    do await site.folder?.copyTo(join(folders.b, `${++copies}`));
    while (!site.replica.forgetting.status().isDone);
    const notes = await writing;
    await site.close();

    restore();
    expect(await tracesOf(secrets, { folders: [folders.a] })).toEqual([]);
    await using copy = await open({ folder: join(folders.b, `${copies}`) });
    expectOthers(copy, 200);
    await using again = await open({ folder: folders.a });
    expect(Object.keys(readAll(again, 'notes'))).toEqual(notes);
  });

  it('reports a disk without room for a second file, and finishes once it has room', async () => {
    await using folder = await temporaryFolder();
    await using site = await open({ folder: folder.path });
    const file = join(folder.path, 'replica.mdb');
    const [{ size }, { blocks, bsize }] = [await stat(file), await statfs(file)];
    // The added part of the file takes no room.
    await truncate(file, blocks * bsize);

    await site.replica.forgetting.request();
    await eventually('a problem', () => /make room/.test(site.replica.forgetting.status().replicas[0]?.problem ?? ''));
    await truncate(file, size + 10_000_000);

    await forgotten(site);
  });

  it('drops only the operations of erased documents from too-late.ndjson, also in a torn line', async () => {
    await using folder = await temporaryFolder();
    const file = join(folder.path, 'too-late.ndjson');
    const operations = [{ set: 'name', value: ['a"]\\', []] }];
    const lineWith = (erased: readonly object[]) =>
      JSON.stringify({
        changes: [
          { collection: 'people', id: 'go"ne', operations: erased },
          { collection: 'people', id: 'stays', operations },
        ],
      });
    await writeFile(file, `${lineWith(operations)}\na remark\n${lineWith(operations).slice(0, 90)}`);

    await new TooLateFile(folder.path).forget((_, id) => id === 'go"ne');

    expect((await readFile(file, 'utf8')).split('\n')).toEqual([
      lineWith([]),
      'a remark',
      lineWith([]).replace(/(?<=\[\]).*/, ''),
      '',
    ]);
  });
});

/** An embedded site forgets. docs/internals/forgetting.md. */
import { describe, expect, it } from 'vitest';
import { copyStore } from '../../../replica/lmdb/copy.ts';
import { tracesOf } from '../../servers/traces.ts';
import { readAll, temporaryFolder, twoFolders } from '../replicas.ts';
import { addPeople, expectOthers, forgotten, open, removeLeavers, secrets, writingUntil } from './people.ts';

describe('an embedded site', () => {
  it('X20, X25: forgets while it takes writes, in its folder and in copies of it', async () => {
    await using folder = await temporaryFolder();
    await using copies = await twoFolders();
    await using first = await open({ folder: folder.path });
    await addPeople(first, 3_000);
    await first.close();
    await using site = await open({ folder: folder.path });
    await removeLeavers(site, 3_000);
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
});

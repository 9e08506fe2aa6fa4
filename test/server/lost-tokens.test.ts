/** A data folder is set back to a copy, and its server restarts after it has passed the positions that were lost. */
import { cp } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../replica/replicas.ts';
import { openServer } from '../servers/tideline.ts';

/** Starts a server, writes each title to its document, and stops. @returns the token of the first write */
async function written(folder: string, titlesById: Readonly<Record<string, string>>) {
  await using server = await openServer({ DATA_DIR: folder });
  const upsert = 'mutation ($note: JSON!) { upsert(collection: "notes", document: $note) { __typename } }';
  const tokens = [];
  for (const [_id, title] of Object.entries(titlesById))
    tokens.push((await server.ask(upsert, { note: { _id, title } })).token);
  return tokens[0];
}

it('P100: ifUnchangedSince tells a token of a lost history from one that stayed, after a restart', async () => {
  await using original = await temporaryFolder();
  await using copy = await temporaryFolder();
  await written(original.path, { note: 'new' });
  await cp(original.path, copy.path, { recursive: true });
  const lost = await written(original.path, { other: 'lost' });
  const stayed = await written(copy.path, { note: 'unseen', other: 'later' });
  await using server = await openServer({ DATA_DIR: copy.path });

  const remove =
    'mutation ($token: CausalToken) { remove(collection: "notes", id: "note", ifUnchangedSince: $token) { ids } }';

  await expect(server.run(remove, { token: lost })).rejects.toThrow('TOKEN_UNREACHABLE');
  expect(await server.run(remove, { token: stayed })).toEqual({ remove: { ids: ['note'] } });
});

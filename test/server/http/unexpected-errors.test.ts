/** An unexpected error is logged, and no answer shows its message, its stack or a path of the server. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createYoga } from 'graphql-yoga';
import { expect, it, vi } from 'vitest';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { openServer } from '../../servers/tideline.ts';

async function openLogged() {
  const error = vi.fn();
  const server = await openServer({}, { logger: { ...silentLogger, error } });
  return { ...server, error };
}

it('masks and logs an error outside of the hooks of Yoga', async () => {
  allowAnswer(500, '/graphql');
  allowLoggedError('/srv/app');
  await using server = await openLogged();
  const err = new Error('no request can be made in /srv/app');
  const failing = vi.spyOn(createYoga({}).fetchAPI.Request.prototype, 'url', 'get').mockImplementation(() => {
    throw err;
  });

  const response = await fetch(`${server.url}/graphql?query={__typename}`).finally(() => failing.mockRestore());

  expect(response.status).toBe(500);
  expect(await response.text()).toBe(
    '{"errors":[{"message":"Unexpected error","extensions":{"code":"INTERNAL_SERVER_ERROR","retry":"same"}}]}',
  );
  expect(server.error).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ err }), expect.any(String));
});

it('masks and logs an error of a backup whose answer has begun, and names its code', async () => {
  allowLoggedError('EEXIST');
  await using server = await openLogged();
  const folder = join(server.dataFolder, 'outgoing-backups');
  // The server's start deletes that path in the background, so the first file may go.
  const backUp = async () => {
    await rm(folder, { recursive: true, force: true });
    await writeFile(folder, 'a file in the place of the folder');
    const response = await fetch(`${server.url}/backup`, { method: 'POST' });
    return (await response.text()).trim();
  };

  await expect.poll(backUp).toBe(`{"problem":"Unexpected error (EEXIST): see the server's log"}`);

  expect(server.error).toHaveBeenCalledOnce();
});

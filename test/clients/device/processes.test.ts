/** Real processes that share the folder of a device, over real sockets. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeEach, expect, it } from 'vitest';
import { fileStorage } from '../../../clients/client/node.ts';
import { startTypeScript } from '../../servers/child.ts';
import { openServer } from '../../servers/tideline.ts';
import type { Member } from '../adapters/members.ts';
import { addBoard, boardsSite, Device, newMember, votesAt, votesOn } from './site.ts';
import { vote } from './site-app.ts';

const server = await openServer(boardsSite);
const folders = mkdtempSync(join(tmpdir(), 'tideline-devices-'));
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  rmSync(folders, { recursive: true });
});

let ann: Member;
let card: string;
let device: Device;
beforeEach(async () => {
  ann = await newMember('ann');
  ({ card } = await addBoard(server, ann));
  device = await Device.open(ann, server);
  device.storage = fileStorage(join(folders, ann.name));
});
afterEach(() => device[Symbol.asyncDispose]());

/** @returns the signal or the code with which the process ended */
async function voteInProcess(end: 'kill' | 'close'): Promise<unknown> {
  const args = [join(folders, ann.name), `http://${device.http.host}/graphql`, ann.token, card, end];
  await using child = startTypeScript('test/clients/device/unsent-process.ts', args);
  const [code, signal] = await once(child.process, 'close');
  expect(child.lastWords).toBe('');
  return signal ?? code;
}

it('shows and sends the write of a killed process', async () => {
  await (await device.syncedTab()).close();
  device.goOffline();

  expect(await voteInProcess('kill')).toBe('SIGKILL');
  const client = device.tab();
  expect(await votesOn(client)).toEqual({ [card]: 1 });
  device.goOnline();
  await client.synced();

  expect([await votesOn(client), await votesAt(server, card)]).toEqual([{ [card]: 1 }, 1]);
});

it('counts each write once if two processes use one folder', async () => {
  const client = await device.syncedTab();
  await client.execute(vote, { card, weight: 2 });

  expect(await voteInProcess('close')).toBe(0);
  await client.execute(vote, { card, weight: 4 });
  await client.synced();
  expect([await votesOn(client), await votesAt(server, card)]).toEqual([{ [card]: 7 }, 7]);
  await client.close();
  device.goOffline();

  expect(await votesOn(device.tab())).toEqual({ [card]: 7 });
});

it('does not end by itself while only its memory has a write', async () => {
  const args = [`http://${device.http.host}/graphql`, ann.token, card];
  await using child = startTypeScript('test/clients/device/unstored-process.ts', args);
  const closed = once(child.process, 'close');
  await child.said('synced');
  device.goOffline();
  await child.said('queued');

  device.goOnline();

  expect(await closed).toEqual([0, null]);
  expect(await votesAt(server, card)).toBe(1);
});

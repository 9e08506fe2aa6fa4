/** Node warns of more than ten listeners on one signal, which a program's user would take for a leak. */
import { expect, it, onTestFinished } from 'vitest';
import { openServer } from '../../servers/tideline.ts';
import { addBoard, boardsSite, Device, newMember } from './site.ts';
import { allVotes, vote } from './site-app.ts';

it.each([{}, { autoSync: true }])('a client with the options %j causes no warning of Node', async (options) => {
  const warnings: string[] = [];
  const note = ({ stack = '' }: Error) => warnings.push(stack);
  process.on('warning', note);
  onTestFinished(() => void process.off('warning', note));
  await using server = await openServer(boardsSite);
  const ann = await newMember('ann');
  const { card } = await addBoard(server, ann);
  await using device = await Device.open(ann, server);
  const client = device.tab(options);
  const twenty = Array.from({ length: 20 }, (_, place) => place);

  for (const _ of twenty) client.watch(allVotes, {}, () => {});
  await Promise.all(twenty.map(() => client.preload(allVotes)));
  await Promise.all(twenty.map(() => client.execute(vote, { card })));
  await client.files.add(new Uint8Array([1]));
  await client.synced();
  device.token = undefined;
  await client.checkUser();
  await client.synced();
  await client.close();

  expect(warnings).toEqual([]);
});

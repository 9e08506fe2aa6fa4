/** `tideline undo` as the guide shows it, in a process of its own, at real linked sites. */
import { isDeepStrictEqual } from 'node:util';
import { expect, it, vi } from 'vitest';
import { command } from '../../../cli/commands/undo.ts';
import { runCommand, startCommand } from '../../cli/start-script.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { openHub } from '../../servers/sites.ts';
import { person } from '../../uploads/people.ts';
import { billing, finding, guide, sale, tip, undoing } from './sales.ts';
import { type People, settings, withPeople } from './site.ts';

it('a mistake at a spoke is mended at the hub by the guide, with lines, tip, file and cascades, and a sink counts no sale twice', async () => {
  vi.stubEnv('ADMIN_SECRET', adminSecret);
  const system = { processorTime: () => 0 };
  await using hub = await withPeople(await openHub({ environment: settings, system }));
  await using spoke = await withPeople(await hub.openSpoke('store-7', { system }));
  const shared = ({ admin }: People) => admin.all('orders', 'lines');
  const inSync = () => expect.poll(async () => isDeepStrictEqual(await shared(spoke), await shared(hub))).toBe(true);
  const everything = () => hub.admin.all('orders', 'lines', 'invoices', 'letters');
  const receipt = await (await person(spoke, 'ann')).uploaded('paid');
  for (let sold = 0; sold < 10; sold++)
    await spoke.ann.did(sale(`o${sold}`, sold === 0 ? `receipt: "${receipt}"` : ''));
  await spoke.ann.did(tip('o1', 50));
  await inSync();
  for (const { admin } of [hub, spoke]) await admin.did(billing('o2'));
  const before = await everything();
  const mistake = await spoke.bob.did('removeMany(collection: "orders", where: {}, all: true) { __typename }');
  await expect.poll(() => hub.admin.read('letters', 'l')).toBeUndefined();

  const { stdout: list } = await runCommand(command, ...finding, '--url', hub.url);
  const [, found = ''] = /^(\w+) .* bob +lines: 10 removed; orders: 10 removed$/m.exec(list) ?? [];
  const answering = (answer: string) => {
    const { child, ended } = startCommand('undo', ...undoing.with(0, found), '--url', hub.url);
    child.stdin.end(answer);
    return ended;
  };
  expect(await answering('')).toMatchObject({ code: 1, stderr: expect.stringContaining('Nothing was changed') });
  const { code, stdout } = await answering('y\n');

  expect([code, found, stdout.split('\n')[0]]).toEqual([0, mistake, guide('text')[1]?.split('\n')[0]]);
  expect(await everything()).toEqual(before);
  await inSync();
  // Only the spoke had its own invoice and letter.
  expect(await spoke.admin.undo(mistake)).toEqual([2]);
  const file = async () =>
    (await hub.ann.post('graphql', { query: '{ order(id: "o0") { receipt { base64 } } }' })).data;
  await expect.poll(file).toEqual({ order: { receipt: { base64: btoa('paid') } } });
  const feed = await (await fetch(`${hub.url}/events/sales`, { headers: hub.admin.headers })).text();
  const events = feed
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(events.filter(({ changes }) => changes[0]?.kind === 'created').map(({ undoes }) => undoes)).toEqual([
    ...Array(10),
    mistake,
  ]);
});

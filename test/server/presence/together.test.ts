/** Presence beside the rest of a server: its log, budgets, audit log, slow readers, names and trusted documents. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { RoomEvent } from '../../../replica/presence/room.ts';
import { Runner } from '../../../server/execution/runner.ts';
import { openWorld, settled } from '../../world/present.ts';
import { admin, user } from '../sinks/site.ts';
import { addIssue, definitions, onlyChanges, Page, presence, setPresence, wholeRoom, write } from './page.ts';
import { metric, openInWorld } from './site.ts';

beforeEach(openWorld);

it('moves store nothing, cost nothing and leave no line in the audit log', async () => {
  let AUDIT_LOG = '';
  await using server = await openInWorld(definitions, (folder) => {
    AUDIT_LOG = join(folder, 'audit.log');
    return { AUDIT_LOG, CLIENT_COST_PER_MINUTE: '600' };
  });
  await addIssue(server, 'i', 'ann');
  const stored = async () => [server.tideline.replica.token, await readFile(AUDIT_LOG, 'utf8')];
  const before = await stored();
  await using ann = new Page(server, await user('ann'));

  await Promise.all(Array.from({ length: 100 }, (_, x) => ann.set('i', { x })));

  expect(await stored()).toEqual(before);
  expect(await metric(server, 'tideline_operation_seconds_count{kind="presence",code="ok"}')).toBe(100);
  await write(server, 'updateIssue(id: "i", set: { title: "new" }) { __typename }', await user('ann'));
});

it('executes an event once for readers with different rights', async () => {
  await using server = await openInWorld(definitions);
  await addIssue(server, 'i', 'ann', 'bob');
  await using ann = new Page(server, await user('ann'));
  await using bob = new Page(server, await user('bob'));
  const readings = [ann.read('i'), bob.read('i')];
  const shown = () => readings.map((reading) => reading.shown());
  await settled();
  expect(shown()).toEqual([[], []]);
  using execute = vi.spyOn(Runner.prototype, 'execute');

  await ann.set('i', 1);

  await settled();
  expect(shown()).toEqual([['ann: 1'], ['ann: 1']]);
  expect(execute.mock.calls.filter(([, , , root]) => root instanceof RoomEvent)).toHaveLength(1);
});

it('gives a reader that has fallen behind only the newest values, as an initial event', async () => {
  await using server = await openInWorld(definitions);
  await addIssue(server, 'i', 'ann', 'bob');
  await write(server, `updateIssue(id: "i", set: { title: "${'x'.repeat(50_000)}" }) { __typename }`);
  await using ann = new Page(server, await user('ann'));
  await using bob = new Page(server, await user('bob'));
  const [anns, bobs] = [ann.read('i'), bob.read('i', onlyChanges)];
  await settled();
  expect(bobs.events.length).toBe(1);

  // More than a connection buffers.
  const titles = Array.from({ length: 400 }, (_, index) => `t${index}: title`).join(' ');
  const queries = () => metric(server, 'tideline_operation_seconds_count{kind="query",code="ok"}');
  bob.socket?.pause();
  const large = bob.ask({ query: `{ issue(id: "i") { ${titles} } }` });
  await settled();
  expect(await queries()).toBe(1);
  for (const value of [1, 2, 3]) {
    await ann.set('i', value);
    await settled();
    expect(anns.shown()).toEqual([`ann: ${value}`]);
  }
  bob.socket?.resume();
  await large;

  await settled();
  expect(bobs.events.slice(1)).toMatchObject([{ initial: true, changed: [{ value: 3 }] }]);
});

it('leaves its names to definitions that have them, and still serves its own operations', async () => {
  await using server = await openInWorld(`
    import { collection, defineCollections, string } from 'tideline';
    export default defineCollections({ presences: collection('Presence', { place: string() }) });`);
  await write(server, 'upsert(collection: "presences", document: { _id: "p", place: "home" }) { __typename }');
  await using page = new Page(server, admin, 'presences');
  await page.set('p', 1);

  const reading = page.read('p');
  await settled();
  expect(reading.shown()).toEqual(['null: 1']);
  expect((await page.ask({ query: '{ presence(id: "p") { __typename place } }' })).data).toEqual({
    presence: { __typename: 'Presence', place: 'home' },
  });
});

it('runs as trusted documents, and not otherwise on a server that takes only these', async () => {
  await using server = await openInWorld(definitions, async (folder) => {
    const TRUSTED_DOCUMENTS = join(folder, 'documents.json');
    await writeFile(TRUSTED_DOCUMENTS, JSON.stringify({ set: setPresence, read: presence(wholeRoom) }));
    return { TRUSTED_DOCUMENTS, TRUSTED_DOCUMENTS_ONLY: 'true' };
  });
  await addIssue(server, 'i', 'ann');
  await using ann = new Page(server, await user('ann'));
  const byId = (documentId: string) => ({
    query: '',
    documentId,
    variables: { collection: 'issues', id: 'i', value: 1 },
  });
  await ann.ask(byId('set'));

  const reading = ann.subscribe(byId('read'));
  await settled();
  expect(reading.shown()).toEqual(['ann: 1']);
  const { errors } = ann.read('i', 'left');
  await settled();
  expect(errors).toMatchObject([{ extensions: { code: 'UNTRUSTED_DOCUMENT' } }]);
});

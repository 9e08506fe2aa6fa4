/** `tideline refused` at the head office of the team app. */
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { command } from '../../../cli/commands/refused.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { documentValue } from '../../../replica/crdt/document.ts';
import { isRemnant } from '../../../replica/crdt/unsettled.ts';
import { refusedPartsCollection } from '../../../replica/hub-records/refused-writes.ts';
import type { DocumentWriter } from '../../../replica/transaction.ts';
import { refusedCollection } from '../../../replica/values/collections.ts';
import { runCommand } from '../../cli/start-script.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { countAt } from '../../server/sites/files.ts';
import { run } from '../../server/sites/watched.ts';
import type { FirstReplica } from '../../world/hub.ts';
import { openWorld, settled } from '../../world/present.ts';
import { edit, openHeadOffice, task, team, withPeople } from './shops.ts';

beforeEach(openWorld);

beforeAll(() => void vi.stubEnv('ADMIN_SECRET', adminSecret));
afterAll(() => void vi.unstubAllEnvs());

const refused = ({ url }: FirstReplica, ...args: string[]) => runCommand(command, ...args, '--url', `${url}/graphql`);

function stateAt({ tideline }: FirstReplica, collection: string, id: string) {
  using view = tideline.replica.read();
  return view.get(collection, id)?.state;
}

function valueAt(site: FirstReplica, collection: string, id: string) {
  const state = stateAt(site, collection, id);
  return state && documentValue(state);
}

async function commit({ tideline: { replica } }: FirstReplica, write: (writer: DocumentWriter) => void): Promise<void> {
  const transaction = replica.begin();
  transaction.request((writer) => {
    write(writer);
    return [];
  });
  await replica.commit(transaction);
  transaction.close();
}

/** Stores a record as release 0.1.0 does. All have the same times. */
function storeReleased(hub: FirstReplica, spoke: string, number: number, writes: readonly object[] | null) {
  const times = { writtenAt: Date.UTC(2026, 0), refusedAt: Date.UTC(2026, 0) };
  const fields = {
    spoke,
    reason: 'it was outside',
    subject: 'ann',
    ...times,
    writes: writes && JSON.stringify(writes),
  };
  const id = `${spoke}.spoke.a.00000000:${number}`;
  return commit(hub, (writer) => writer.upsert(refusedCollection, id, fields, 'MERGE', () => false));
}

const toNote = (...operations: object[]) => [{ collection: 'notes', id: 'n', operations }];
const comment = (id: string, store: string, task: string) =>
  `${id}: upsertComment(comment: { _id: "${id}", store: "${store}", task: "${task}" }) { __typename }`;

it('gives both sites what a member had written, and keeps what was written later', async () => {
  const hub = await openHeadOffice();
  await hub.admin.write(`${team('red', 'east')} ${task('t', 'title: "t", labels: ["old", "kept"], text: "x"')} ${task('gone')}
    ${comment('taken', 'west', 't')} ${comment('far', 'west', 'gone')}`);
  const spoke = await withPeople(await hub.openSpoke('east'));
  spoke.line.cut();
  await spoke.ann.write(`${comment('taken', 'east', 't')} ${task('sale', 'title: "sale", labels: ["a.b"]')}
    ${edit('t', 'set: { title: "early" }, increment: { votes: -3 }, add: { labels: ["new"] }, discard: { labels: ["old"] }')}
    removeTask(id: "gone") { __typename }`);
  const sale = valueAt(spoke, 'tasks', 'sale');
  spoke.line.heal();
  await settled();
  expect(await spoke.admin.refused()).toHaveLength(1);
  await hub.bob.write(edit('t', 'set: { title: "late" }, increment: { votes: 10 }'));

  expect((await refused(hub)).stdout).toMatch(
    /^id +written +by +reason\neast\.spoke\.\S+ +\S+Z +ann +document "taken"/,
  );
  const { id } = JSON.parse((await refused(hub, 'list', '--json')).stdout);
  expect((await refused(spoke, 'apply', id)).stderr).toContain('send it to the hub');
  const byMember = await hub.ann.post('graphql', {
    query: `mutation { applyRefusedWrites(ids: "${id}") { applied } }`,
  });
  expect(byMember.errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
  expect(await refused(hub, 'apply', id)).toMatchObject({ code: 0, stdout: 'Applied 1 refused write.\n' });
  expect(await refused(hub, 'apply', id)).toMatchObject({ code: 1, stdout: 'Applied 0 refused writes.\n' });

  await settled();
  expect(await spoke.admin.refused()).toEqual([]);
  expect(sale).toMatchObject({ number: 3, createdBy: 'ann' });
  for (const site of [hub, spoke]) {
    expect(valueAt(site, 'tasks', 'sale')).toEqual(sale);
    expect(await site.ann.query('{ task(id: "t") { title votes labels } tasks { totalCount } }')).toEqual({
      task: { title: 'late', votes: 7, labels: ['kept', 'new'] },
      tasks: { totalCount: 2 },
    });
  }
  expect(valueAt(hub, 'comments', 'far')).toBeUndefined();
  expect(await hub.ann.history('sale')).toMatchObject([[expect.any(String), 'ann', expect.any(String)]]);
});

it('applies the records of release 0.1.0 in their order, and each once, at two replicas at a time', async () => {
  const hub = await openHeadOffice({ replicas: 2 });
  const longKey = 'k'.repeat(documentLimits.keypathCharacters + 1);
  await storeReleased(
    hub,
    'east',
    1,
    toNote(
      { kind: 'makeMap', path: '' },
      { kind: 'makeCounter', path: 'count', value: 100 },
      { kind: 'assign', path: '["a.b"]', value: [{ $uint64: '18446744073709551615' }] },
      { kind: 'assign', path: longKey, value: { $int64: '-9007199254740993' } },
      { kind: 'assign', path: 'text', value: 'x' },
    ),
  );
  for (let number = 2; number <= 12; number += 1) {
    const last = { kind: 'assign', path: 'last', value: number };
    await storeReleased(
      hub,
      'east',
      number,
      toNote(last, { kind: 'increment', path: 'count', by: 1 }, { kind: 'remove', path: 'text' }),
    );
  }
  await settled();

  const mutation = 'mutation { it: applyRefusedWrites(until: "2026-01-01T00:00:00Z") { applied problem } }';
  const answers = await Promise.all(hub.replicas.map((at) => run<{ it: { applied: number } }>(at, mutation)));

  expect(answers).toMatchObject([{ it: { problem: null } }, { it: { problem: null } }]);
  expect(answers.reduce((sum, { it }) => sum + it.applied, 0)).toBe(12);
  expect(valueAt(hub, 'notes', 'n')).toEqual({
    count: 111,
    last: 12,
    'a.b': [2n ** 64n - 1n],
    [longKey]: -(2n ** 53n) - 1n,
  });
});

it('stops at a write that cannot be applied, and keeps it with those after it', async () => {
  const hub = await openHeadOffice();
  const count = toNote({ kind: 'increment', path: 'count', by: 1 });
  const forged = [{ collection: '__endedSessions', id: 'bob', operations: [{ kind: 'makeMap', path: '' }] }];
  for (const [number, writes] of [count, null, forged, count].entries())
    await storeReleased(hub, 'east', number, writes);
  await storeReleased(hub, 'west', 1, count);

  expect((await refused(hub, 'apply')).stderr).toContain('give --spoke or --all');
  expect((await refused(hub, 'apply', '--all')).stderr).toMatch(
    /^1 applied, 4 waiting\n\S+:1 cannot be applied: .*earlier release/,
  );
  await refused(hub, 'dismiss', 'east.spoke.a.00000000:1');
  expect((await refused(hub, 'apply', '--all')).stderr).toMatch(/:2 cannot be applied: .*no client can write/);
  expect((await refused(hub, 'apply', '--spoke', 'west')).stdout).toBe('Applied 1 refused write.\n');
  expect((await refused(hub, 'dismiss', '--all')).stdout).toBe('Dismissed 2 refused writes.\n');

  expect(await refused(hub, 'apply', '--all')).toMatchObject({ code: 0 });
  const note = stateAt(hub, 'notes', 'n');
  expect(note && [documentValue(note), isRemnant(note)]).toEqual([{ count: 2 }, true]);
});

it('S7: keeps all of a large write until it is applied or dismissed', async () => {
  const hub = await openHeadOffice();
  await hub.admin.write(comment('taken', 'west', 't'));
  const spoke = await hub.openSpoke('east');
  // JSON spells each of these characters with six.
  const text = '\u0001'.repeat(documentLimits.documentBytes / 8);
  for (const round of ['a', 'b'])
    await commit(spoke, (writer) => {
      writer.upsert('comments', 'taken', { store: 'east' }, 'MERGE', () => false);
      for (const id of [`${round}1`, `${round}2`])
        writer.upsert('notes', id, { text: text + id }, 'MERGE', () => false);
    });
  await settled();
  expect(countAt(spoke, refusedCollection)).toBe(2);

  const [newest = ''] = (await refused(hub, 'list', '--json')).stdout.split('\n');
  await refused(hub, 'apply', JSON.parse(newest).id);
  await refused(hub, 'dismiss', '--all');

  expect(['a1', 'b1', 'b2'].map((id) => valueAt(hub, 'notes', id)?.text === text + id)).toEqual([false, true, true]);
  expect(countAt(hub, refusedPartsCollection)).toBe(0);
});

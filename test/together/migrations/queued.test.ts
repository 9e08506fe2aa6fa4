/** Old devices queue writes offline, while two replicas restart with the second release. */

import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { command } from '../../../cli/commands/migrate.ts';
import type { Client } from '../../../clients/client/api/types.ts';
import { collectionDocuments } from '../../../clients/connection/collection-documents.ts';
import { runCommand } from '../../cli/start-script.ts';
import { asAdmin, closedSite, type Member, upsert } from '../../clients/adapters/members.ts';
import { Device, newMember } from '../../clients/device/site.ts';
import { adminSecret, bearer } from '../../server/identity/tokens.ts';
import { forgetShapes } from '../../server/upgrades/shapeless-site.ts';
import { freePort } from '../../servers/free-port.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { type EmbeddedServer, openServer } from '../../servers/tideline.ts';

const update = 'mutation ($id: ID!, $set: JobInput!) { updateJob(id: $id, set: $set) { job { _id } } }';
const stored = { company: 'c', title: ' Pump ', notes: 'old', contact: 'Ann Old', floor: '2', duration: '30' };
const migrated = { title: 'Pump', remarks: 'old', first: 'Ann', last: 'Old', floor: 2, minutes: 30, site: 'unknown' };

/** Each edit is made to a job of its own, by a device and by a push. */
const edits = {
  renamed: [{ notes: 'new' }, { remarks: 'new' }],
  split: [{ contact: 'Bea New' }, { first: 'Bea', last: 'New' }],
  'converted into a new field': [
    { duration: '45', notes: 'new' },
    { minutes: 45, remarks: 'new' },
  ],
  'converted in its place': [
    { floor: '3', notes: 'new' },
    { floor: 3, remarks: 'new' },
  ],
  tidied: [{ title: 'Valve ' }, { title: 'Valve' }],
} as const;
const others = ['removed', 'without title', 'literal', 'variable', 'repeated'];

/** With `command`, `tideline migrate` has run when the writes arrive. */
describe.each(['command', 'no command', 'a start that migrates'])('after a deploy and %s', (way) => {
  const opened: AsyncDisposable[] = [];
  let [a, b]: EmbeddedServer[] = [];
  let ann: Member;
  let client: Client;
  let basedOn: string | undefined;
  let writtenAt: number;

  const replica = (one: EmbeddedServer | undefined) => one ?? expect.unreachable();
  const replicated = async () => {
    for (const from of [a, b])
      for (const to of [a, b]) await replica(to).tideline.replica.waitFor(replica(from).tideline.replica.token, 60_000);
  };

  const repeated = (at: EmbeddedServer) =>
    at.ask(update, { id: 'repeated', set: { floor: '9' } }, { ...bearer(ann.token), 'idempotency-key': 'once' });

  beforeAll(async () => {
    const redis = await startRedisWithLog();
    opened.push(redis);
    const ports = [await freePort(), await freePort()];
    const open = (at: number, release: string) =>
      openServer({
        ...{ ...closedSite, COLLECTIONS: join(import.meta.dirname, release) },
        ...{ REDIS_URL: redis.url, REPLICA_ID: `${release.split('-')[0]}${at}`, PORT: `${ports[at]}` },
      });
    [a, b] = [await open(0, 'first-release.ts'), await open(1, 'first-release.ts')];
    ann = await newMember('ann');
    await upsert(a, 'companies', { _id: 'c' });
    await upsert(a, 'memberships', { company: 'c', user: ann.name });
    for (const name of [...Object.keys(edits), ...others])
      for (const _id of [name, `pushed ${name}`]) {
        await upsert(a, 'jobs', { _id, ...stored });
        await upsert(a, 'checks', { _id, job: _id });
      }
    await repeated(a);
    await replicated();
    basedOn = (await a.ask('{ jobs { totalCount } }', {}, bearer(ann.token))).token;
    const device = await Device.open(ann, a, b);
    opened.push(device);
    client = await device.syncedTab({ sync: [{ collection: 'jobs' }, { collection: 'checks' }], optimistic: {} });

    device.goOffline();
    const queue = async (document: string, variables = {}) =>
      expect((await client.execute(document, variables)).errors).toBeUndefined();
    for (const [id, [set]] of Object.entries(edits)) await queue(update, { id, set });
    await queue('mutation { updateJob(id: "literal", set: { floor: "4", notes: "new" }) { job { floor } } }');
    await queue('mutation ($f: String) { updateJob(id: "variable", set: { floor: $f }) { __typename } }', { f: '5' });
    await queue('mutation { removeJob(id: "removed") { ids } }');
    await queue('mutation { updateJob(id: "without title", remove: [title]) { __typename } }');
    await queue('mutation ($job: JobInput!) { upsertJob(job: $job) { job { _id } } }', {
      job: { _id: 'created', ...stored },
    });
    await queue('mutation { upsertCheck(check: { _id: "created", job: "created" }) { __typename } }');
    writtenAt = Date.now();

    if (way !== 'a start that migrates') await forgetShapes(a.tideline.replica);
    await a[Symbol.asyncDispose]();
    a = await open(0, 'second-release.ts');
    await b[Symbol.asyncDispose]();
    b = await open(1, 'second-release.ts');
    opened.push(a, b);
    if (way === 'command') {
      vi.stubEnv('ADMIN_SECRET', adminSecret);
      const { code, stdout } = await runCommand(command, '--url', a.url).finally(() => vi.unstubAllEnvs());
      expect([code, stdout]).toEqual([0, expect.stringMatching(/^20 of 20 .*\n20 of 20 /)]);
      await replicated();
    }
    device.goOnline(1);
    await client.synced();
  });
  afterAll(async () => {
    for (const one of opened.reverse()) await one[Symbol.asyncDispose]();
  });

  /** As both replicas have it. */
  async function job(id: string): Promise<unknown> {
    await replicated();
    const query = `query ($id: ID!) { job(id: $id) { ${Object.keys(migrated).join(' ')} conflicts { path } } }`;
    const [one, other] = [await asAdmin(replica(a), query, { id }), await asAdmin(replica(b), query, { id })];
    expect(one).toEqual(other);
    return Object(one).job;
  }

  async function push(row: object): Promise<void> {
    const response = await fetch(`${replica(b).url}/api/v1/replication/jobs/push`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...bearer(ann.token) },
      body: JSON.stringify({ rows: [row], causality: { basedOn, writtenAt, client: 'adapter' } }),
    });
    expect(await response.json()).toMatchObject({ conflicts: [] });
  }

  it('no write of the device is refused', () => {
    expect(client.status.get().refused.map(({ error }) => error.message)).toEqual([]);
  });

  it.each(Object.entries(edits))('the edit of a field that is %s is kept', async (id, [set, expected]) => {
    const before = { _id: `pushed ${id}`, ...stored };

    await push({ assumedMasterState: before, newDocumentState: { ...before, ...set } });

    for (const one of [id, before._id]) expect(await job(one)).toEqual({ ...migrated, ...expected, conflicts: [] });
  });

  it('a value of the former kind arrives as a literal, and in a variable of its type', async () => {
    expect(await job('literal')).toMatchObject({ floor: 4, remarks: 'new' });
    expect(await job('variable')).toMatchObject({ floor: 5 });
  });

  it('such a write counts once, if its answer was lost before the deploy', async () => {
    await upsert(replica(a), 'jobs', { _id: 'repeated', floor: 10 });

    expect((await repeated(replica(a))).errors).toEqual([]);
    expect(await job('repeated')).toMatchObject({ floor: 10 });
  });

  it('a removal takes the job, its dependents, and what was filled in', async () => {
    const before = { _id: 'pushed removed', ...stored };

    await push({ assumedMasterState: before, newDocumentState: { ...before, _deleted: true } });

    for (const id of ['removed', before._id]) {
      expect(await job(id)).toBeNull();
      expect(await asAdmin(replica(a), `{ check(id: "${id}") { _id } }`)).toEqual({ check: null });
    }
  });

  it('a removed field stays removed', async () => {
    expect(await job('without title')).toEqual({ ...migrated, title: null, conflicts: [] });
  });

  it('a new job gets its required field, and one that its creator may neither read nor write', async () => {
    await push({ newDocumentState: { _id: 'pushed created', ...stored } });

    for (const id of ['created', 'pushed created']) expect(await job(id)).toEqual({ ...migrated, conflicts: [] });
    expect(await asAdmin(replica(a), '{ job(id: "created") { tariff } check(id: "created") { state } }')).toEqual({
      job: { tariff: 'usual' },
      check: { state: 'open' },
    });
    const seen = await replica(a).ask(collectionDocuments.changes, { collection: 'jobs' }, bearer(ann.token));
    expect(JSON.stringify(seen.data)).toContain('"_id":"created"');
    expect(JSON.stringify(seen.data)).not.toContain('tariff');
  });

  it('the old app goes on creating jobs without the required field', async () => {
    const { errors } = await client.execute(
      'mutation { upsertJob(job: { _id: "later", company: "c" }) { __typename } }',
    );
    await client.synced();

    expect([errors, await job('later')]).toMatchObject([undefined, { site: 'unknown' }]);
  });
});

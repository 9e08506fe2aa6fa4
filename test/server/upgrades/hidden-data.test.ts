/** New definitions must not take stored documents or values out of results. Data alone never stops a start. */
import { writeFile } from 'node:fs/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { command as check } from '../../../cli/commands/check.ts';
import { runCommand } from '../../cli/start-script.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { type Environment, listenServer, openServer } from '../../servers/tideline.ts';
import { asAdmin, newPath, newSite } from '../../together/upgrades/posts.ts';
import { adminSecret } from '../identity/tokens.ts';

allowLoggedError('would hide stored');
afterEach(() => vi.unstubAllEnvs());

interface App {
  readonly fields: string;
  readonly options?: string;
  readonly api?: string;
}

async function settingsOf(site: Environment, app?: App) {
  if (app === undefined) return { ADMIN_SECRET: adminSecret, ...site };
  const COLLECTIONS = `${newPath()}.ts`;
  const source = `import * as t from 'tideline';
    const invoices = t.collection('Invoice', { ${app.fields} }, { ${app.options ?? ''} });
    export default t.defineCollections({ invoices }, { api: { ${app.api ?? ''} } });`;
  await writeFile(COLLECTIONS, source);
  return { ADMIN_SECRET: adminSecret, COLLECTIONS, ...site };
}

const upsert = 'mutation ($all: [JSON!]!) { upsertMany(collection: "invoices", documents: $all) { __typename } }';

async function siteWith(app: App | undefined, ...all: readonly object[]) {
  const site = newSite();
  await using server = await openServer(await settingsOf(site, app));
  await asAdmin(server, upsert, { all });
  return site;
}

async function invoicesAt(site: Environment, app: App, selection = '_id'): Promise<Record<string, unknown>[]> {
  await using server = await openServer(await settingsOf(site, app));
  const { invoices } = Object(await asAdmin(server, `{ invoices { nodes { ${selection} } } }`));
  return invoices.nodes;
}

async function refusalAt(site: Environment, app: App): Promise<string> {
  await using server = await listenServer(await settingsOf(site, app));
  const error = await server.tideline.ready.catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'CONFIGURATION' });
  expect((await server.ask('{ invoices { totalCount } }')).errors).toMatchObject([
    { extensions: { code: 'STORE_UNAVAILABLE' } },
  ]);
  return Object(error).message;
}

const total = 'total: t.int()';
const first = { fields: total };
const two = [
  { _id: 'a', total: 1 },
  { _id: 'b', total: 2 },
];
const withPayer = `${total}, payer: t.string({ required: true })`;
const fillsPayer = "migrate: ({ payer }) => (payer === null ? { payer: 'unknown' } : undefined)";

describe('definitions that would hide documents', () => {
  it('stop each start, and leave the site as it was', async () => {
    const site = await siteWith(first, ...two);

    const refusal = await refusalAt(site, { fields: withPayer });

    expect(refusal).toBe(`These definitions would hide stored documents or values:
  invoices.payer is required, but has no value in 2 documents: "a", "b". Do one of these:
    Take away required.
    Give it a default: { required: true, default: … }
    Fill it, in the options of the collection: migrate: (stored) => (stored.payer === null ? { payer: … } : undefined)`);
    expect(await refusalAt(site, { fields: withPayer })).toBe(refusal);
    expect(await invoicesAt(site, first, '_id total')).toEqual(two);
  });

  it('are all listed at once, with a likely rename', async () => {
    const site = await siteWith(
      { fields: `${total}, address: t.map({ city: t.string() })` },
      { total: 1, address: {} },
    );

    const refusal = await refusalAt(site, {
      fields: 'sum: t.int({ required: true }), address: t.map({ city: t.string({ required: true }) })',
    });

    expect(refusal).toMatch(/invoices\.sum is required.*\n.*new name of the stored total, .* was: 'total'/);
    expect(refusal).toContain('invoices.address.city is required, but has no value in 1 document');
  });

  it('include a default that is taken away, a read rule that is taken away, and api.nonNull', async () => {
    const defaulted = await siteWith(first, ...two);
    await invoicesAt(defaulted, { fields: `${total}, payer: t.string({ required: true, default: 'we' })` });
    const guarded = await siteWith(first, ...two);
    await invoicesAt(guarded, { fields: `${total}, payer: t.string({ required: true, read: [] })` });
    const nullable = await siteWith(first, ...two);
    await invoicesAt(nullable, { fields: withPayer, api: 'nonNull: false' });

    for (const site of [defaulted, guarded, nullable])
      expect(await refusalAt(site, { fields: withPayer })).toContain('has no value in 2 documents');
  });

  it('include the first definition of a collection that has documents', async () => {
    const site = await siteWith(undefined, ...two);

    expect(await refusalAt(site, { fields: withPayer })).toContain('has no value in 2 documents');
  });

  it('stop a start again after a deploy in which the field was optional', async () => {
    const site = await siteWith({ fields: withPayer }, { _id: 'a', payer: 'Ada' });
    {
      await using server = await openServer(await settingsOf(site, { fields: `${total}, payer: t.string()` }));
      await asAdmin(server, upsert, { all: [{ _id: 'b' }] });
    }

    expect(await refusalAt(site, { fields: withPayer })).toContain('has no value in 1 document: "b"');
  });
});

describe('definitions that would show null for stored values', () => {
  it('stop the start if a field has another kind', async () => {
    const site = await siteWith(first, ...two, { _id: 'c' });

    expect(await refusalAt(site, { fields: 'total: t.string()' })).toContain(`
  invoices.total is a string, but has other values in 2 documents: "a", "b". Do one of these:
    Keep it as an int, and add a new field.
    Convert it, in the options of the collection: migrate: (stored) => (typeof stored.total === 'number' ? { total: … } : undefined)`);
  });

  it('stop the start if an enumeration loses a value that is in use', async () => {
    const state = (...values: string[]) => ({ fields: `state: t.enumeration('State', ${JSON.stringify(values)})` });
    const site = await siteWith(state('OPEN', 'PAID', 'VOID'), { _id: 'a', state: 'PAID' });

    expect(await invoicesAt(site, state('OPEN', 'PAID'), 'state')).toEqual([{ state: 'PAID' }]);
    const refusal = await refusalAt(site, state('OPEN'));
    expect(refusal).toContain("Keep 'PAID' among its values.");
    expect(refusal).toContain("migrate: (stored) => (stored.state === 'PAID' ? { state: … } : undefined)");
  });
});

describe('a start follows', () => {
  it.for<[string, string, unknown[]]>([
    [`${total}, payer: t.string({ required: true, default: 'we' })`, 'payer', ['we', 'we']],
    ["sum: t.int({ required: true, was: 'total' })", 'sum', [1, 2]],
    ['total: t.float({ required: true })', 'total', [1, 2]],
  ])('%s', async ([fields, name, values]) => {
    const invoices = await invoicesAt(await siteWith(first, ...two), { fields }, name);

    expect(invoices.map((invoice) => invoice[name])).toEqual(values);
  });

  it('once it has run migrate over the documents that would be hidden', async () => {
    const many = Array.from({ length: 1_200 }, (_, index) => ({ total: index }));
    const site = await siteWith(first, ...many);

    const invoices = await invoicesAt(site, { fields: withPayer, options: fillsPayer }, 'payer');

    expect(invoices).toEqual(many.map(() => ({ payer: 'unknown' })));
  });

  it('once it has converted values of the former kind', async () => {
    const options = "migrate: ({ total }) => (typeof total === 'number' ? { total: String(total) } : undefined)";

    const invoices = await invoicesAt(await siteWith(first, ...two), { fields: 'total: t.string()', options }, 'total');

    expect(invoices).toEqual([{ total: '1' }, { total: '2' }]);
  });
});

describe('a migrate that leaves documents hidden', () => {
  it('stops the start before it has changed any', async () => {
    const site = await siteWith(first, ...two);
    const options = "migrate({ total }) { if (total === 2) throw new Error('no payer'); return { payer: 'Ada' }; }";

    expect(await refusalAt(site, { fields: withPayer, options })).toMatch(
      /1 document: "b".*\n.*fails for "b": no payer/,
    );
    expect(await invoicesAt(site, { fields: `${total}, payer: t.string()` }, 'payer')).toEqual([
      { payer: null },
      { payer: null },
    ]);
  });

  it('stops the start if its writes are refused', async () => {
    const site = await siteWith(first, ...two);
    const fields = `${total}, payer: t.string({ required: true, unique: true })`;

    expect(await refusalAt(site, { fields, options: fillsPayer })).toMatch(/migrate.*invoices[\s\S]*payer/);
  });
});

describe('tideline check', () => {
  async function checked(app: App) {
    await using server = await openServer(await settingsOf(await siteWith(first, ...two), first));
    for (const [name, value] of Object.entries(await settingsOf({}, app))) vi.stubEnv(name, value);
    return await runCommand(check, '--url', server.url);
  }

  it.for([withPayer, 'total: t.string()'])('foresees the refusal of %s', async (fields) => {
    const refusal = await refusalAt(await siteWith(first, ...two), { fields });

    expect(await checked({ fields })).toMatchObject({ code: 1, stdout: expect.stringContaining(refusal) });
  });

  it('tries migrate on the documents', async () => {
    const fillsOne = "migrate: ({ total }) => (total === 1 ? { payer: 'Ada' } : undefined)";

    expect(await checked({ fields: withPayer, options: fillsPayer })).toMatchObject({ code: 0 });
    expect((await checked({ fields: withPayer, options: fillsOne })).stdout).toContain('in 1 document: "b"');
  });
});

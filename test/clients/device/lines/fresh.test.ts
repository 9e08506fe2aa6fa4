/** First answers that wait for a catch-up. */
import { describe, expect, it } from 'vitest';
import type { Client, OperationOptions, Result } from '../../../../clients/client/api/types.ts';
import { upsert } from '../../adapters/members.ts';
import { openQueuingField } from './field.ts';

type Read = (client: Client, query: string, options?: OperationOptions) => Promise<Result>;

const reads: [string, Read][] = [
  ['execute', (client, query, options) => client.execute(query, {}, options)],
  ['watch', (client, query, options) => new Promise((resolve) => client.watch(query, {}, resolve, options))],
];

const one = '{ note(id: "x") { _id } }';
const all = '{ notes { nodes { _id } } }';
const fresh = { fresh: true };

async function openOutdated() {
  const field = await openQueuingField();
  await field.tab.close();
  await upsert(field.site.at(0), 'notes', { _id: 'x', job: 'roof' });
  await field.world.settled();
  field.line.delay(200);
  return field;
}

describe.each(reads)('the first answer of %s', (_, read) => {
  it('has the document that the first catch-up brings, while a list shows at once', async () => {
    const { world, openTab } = await openOutdated();
    const { client } = openTab();

    expect((await world.within(100, read(client, all))).data).toEqual({ notes: { nodes: [] } });
    expect((await read(client, one)).data).toEqual({ note: { _id: 'x' } });
    expect((await world.within(10, read(client, '{ note(id: "y") { _id } }'))).data).toEqual({ note: null });
  });

  it('is fresh at a start, also on a slow line', async () => {
    const { openTab, slowDown } = await openOutdated();
    slowDown();

    expect((await read(openTab().client, all, fresh)).data).toEqual({ notes: { nodes: [{ _id: 'x' }] } });
  });

  it.each(['leads', 'follows'])('is fresh in a running tab that %s', async (role) => {
    const { site, line, client, openTab } = await openQueuingField();
    if (role === 'follows') await openTab().client.synced();
    line.delay(200);
    await upsert(site.at(0), 'notes', { _id: 'x', job: 'roof' });

    expect((await read(client, all, fresh)).data).toEqual({ notes: { nodes: [{ _id: 'x' }] } });
  });

  it.each([
    ['cut', 500],
    ['freeze', 2_200],
  ] as const)('comes from the stored rows after a %s of the line, within %i ms', async (fault, limit) => {
    const { world, line, openTab } = await openOutdated();
    line.heal();
    line[fault]();
    const { client } = openTab();

    expect((await world.within(limit, read(client, one))).data).toEqual({ note: null });
    expect((await world.within(10, read(client, one))).data).toEqual({ note: null });
    expect((await world.within(limit, read(client, all, fresh))).data).toEqual({ notes: { nodes: [] } });
  });

  it('comes within 3 seconds if the line has just gone silent', async () => {
    const { world, line, client } = await openQueuingField();
    line.freeze();

    expect((await world.within(3_000, read(client, all, fresh))).data).toEqual({ notes: { nodes: [] } });
  });
});

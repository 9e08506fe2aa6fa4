/** W36. A replica that is cut off from the log takes a fence, although another replica may have used its key. */
import { describe, expect, it } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { upsert } from '../../adapters/members.ts';
import { openQueuingField } from '../lines/field.ts';
import { codeOf } from '../shop.ts';
import { refusalsOf } from './clinic.ts';

const addToCellar = `mutation {
  createNote(note: { job: "cellar" }) { __typename }
  updateJob(id: "roof", increment: { visits: 1 }) { __typename }
}`;

/** `committed` reaches the other replica and loses its answer. `lost` reaches none. */
type FirstAttempt = 'committed' | 'lost' | 'answered';

/** The device reaches only a replica that is cut off, and that has not heard that Ann may write to the cellar. */
async function openCutOff(first: FirstAttempt, isInCrew = true) {
  let hasTried = first === 'answered';
  const fetch: ClientOptions['fetch'] = async (address, init) => {
    if (hasTried || !String(init.body).includes('cellar')) return await globalThis.fetch(address, init);
    hasTried = true;
    if (first === 'committed') await globalThis.fetch(`${attached.url}/graphql`, init);
    throw new TypeError('Failed to fetch');
  };
  const field = await openQueuingField({ fetch });
  const { world, site, proxy, line, client } = field;
  const attached = site.at(0);
  const cutOff = site.at(1);
  proxy.upstream.leadTo(cutOff);
  line.reset();
  await world.settled();
  cutOff.cutFromRedis();
  await upsert(attached, 'jobs', { _id: 'cellar' });
  if (isInCrew) await upsert(attached, 'crews', { job: 'cellar', user: 'ann' });
  await world.pass(1_000);
  return {
    ...field,
    add: () => client.execute(addToCellar),
    visits: async () => (await field.stored()).visits,
    async attachAfter(milliseconds: number) {
      await world.pass(milliseconds);
      cutOff.healRedis();
      await world.pass(60_000);
    },
  };
}

describe('a mutation from memory', () => {
  async function openBlocked(first: FirstAttempt, isInCrew?: boolean) {
    const field = await openCutOff(first, isInCrew);
    field.device.disk.fail('is blocked');
    return field;
  }

  it('may have been committed, as long as the replica that refuses its repetition is cut off', async () => {
    const { add, visits } = await openBlocked('committed');

    expect(codeOf(await add())).toBe('OUTCOME_UNKNOWN');
    expect(await visits()).toBe(1);
  });

  it('gets the result of its committed attempt once the replica has the log again', async () => {
    const { add, visits, attachAfter } = await openBlocked('committed');
    const [result] = await Promise.all([add(), attachAfter(2_000)]);

    expect(result.errors).toBeUndefined();
    expect(result.data).toHaveProperty('createNote');
    expect(await visits()).toBe(1);
  });

  it('gets its refusal once the log has the fence', async () => {
    const { add, visits, attachAfter } = await openBlocked('lost');
    const [result] = await Promise.all([add(), attachAfter(2_000)]);

    expect([codeOf(result), await visits()]).toEqual(['FORBIDDEN', 0]);
  });

  it('gets the refusal of its only attempt at once', async () => {
    const { world, add } = await openBlocked('answered');

    expect(codeOf(await world.within(1_000, add()))).toBe('FORBIDDEN');
  });
});

describe('a queued mutation', () => {
  it('is not refused by a replica that lacks its committed attempt, and counts once', async () => {
    const { world, client, add, visits, attachAfter } = await openCutOff('committed');
    await add();
    await world.pass(60_000);
    expect(client.status.get()).toMatchObject({ waiting: 1, refused: [], error: { code: 'STORE_UNAVAILABLE' } });
    expect(await visits()).toBe(1);

    await attachAfter(0);
    expect(client.status.get()).toMatchObject({ waiting: 0, refused: [], error: undefined });
    expect(await visits()).toBe(1);
  });

  it('is refused once the log has the fence', async () => {
    const { client, add, visits, attachAfter } = await openCutOff('lost', false);
    await add();
    await attachAfter(20_000);

    expect([refusalsOf(client), await visits()]).toEqual([['FORBIDDEN'], 0]);
  });

  it('is refused at once after its only attempt', async () => {
    const { world, client, add } = await openCutOff('answered');
    await add();
    await world.pass(1_000);

    expect(refusalsOf(client)).toEqual(['FORBIDDEN']);
  });

  it.each([
    ['committed', false, 1],
    ['lost', true, 0],
  ] as const)('is cancelled only by a fence in the log, if an attempt was %s', async (first, isCancelled, count) => {
    const { world, proxy, client, add, visits, attachAfter } = await openCutOff(first);
    proxy.behaviour = { firewall: { blocks: (body) => body.includes('cellar'), answer: 503 } };
    await add();
    await world.pass(1_000);
    const [result] = await Promise.all([client.status.get().unsent?.[0]?.cancel(), attachAfter(20_000)]);

    expect([result, await visits()]).toEqual([isCancelled, count]);
    expect(client.status.get()).toMatchObject({ waiting: 0, refused: [], error: undefined });
  });
});

/** W36. A mutation that only the server can run is sent twice if its first attempt fails. */
import { describe, expect, it } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { upsert } from '../../adapters/members.ts';
import { openQueuingField } from '../lines/field.ts';
import { codeOf } from '../shop.ts';

const visit = 'mutation { visitSlowly }';
const visitCellar = 'mutation { createNote(note: { job: "cellar" }) { __typename } visitSlowly }';

/** What the network does with a request. */
type Fate = (send: () => Promise<Response>) => Promise<Response>;

const delivered: Fate = (send) => send();
const lost = () => Promise.reject(new TypeError('Failed to fetch'));
const answerLost: Fate = (send) => send().then(lost);

function refusedAs(code: string, retry = 'never'): Fate {
  return async () => Response.json({ data: null, errors: [{ message: code, extensions: { code, retry } }] });
}

/** @param fates of the attempts and fences, in their order; later ones are delivered */
async function open(...fates: readonly Fate[]) {
  const requests: string[] = [];
  const fetch: ClientOptions['fetch'] = (address, init) => {
    const [name] = /visitSlowly|TidelineFence/.exec(String(init.body)) ?? [];
    if (name === undefined) return globalThis.fetch(address, init);
    const fate = fates[requests.length] ?? delivered;
    requests.push(name === 'visitSlowly' ? 'attempt' : 'fence');
    return fate(() => globalThis.fetch(address, { ...init, signal: null }));
  };
  const field = await openQueuingField({ fetch });
  return { ...field, requests, visits: async () => (await field.stored()).visits };
}

describe('after an attempt that may have arrived, a direct mutation', () => {
  it('is not committed after its refusal', async () => {
    const delayed: (() => Promise<Response>)[] = [];
    const { world, site, client, visits } = await open((send) => {
      delayed.push(send);
      return lost();
    });

    expect(codeOf(await client.execute(visitCellar))).toBe('FORBIDDEN');
    await upsert(site.at(0), 'jobs', { _id: 'cellar' });
    await upsert(site.at(0), 'crews', { job: 'cellar', user: 'ann' });
    await world.pass(1_000);
    const late = await delayed[0]?.();
    expect(await late?.text()).toContain('IDEMPOTENCY_MISMATCH');
    expect(await visits()).toBe(0);
  });

  it('gets the result of that attempt, although a replica has refused the repetition', async () => {
    const { client, visits } = await open(answerLost, refusedAs('DOCUMENT_NOT_FOUND'));

    expect((await client.execute(visit)).data).toEqual({ visitSlowly: true });
    expect(await visits()).toBe(1);
  });

  it('has an unknown outcome if its fence is turned away too', async () => {
    const expired: Fate = async () => new Response(null, { status: 401 });
    const { client, visits } = await open(answerLost, expired, expired);

    expect(codeOf(await client.execute(visit))).toBe('OUTCOME_UNKNOWN');
    expect(await visits()).toBe(1);
  });

  it("takes a proxy's timeout for a lost answer", async () => {
    const timedOut: Fate = (send) => send().then(() => new Response(null, { status: 504 }));
    const { client, visits } = await open(timedOut, refusedAs('DOCUMENT_NOT_FOUND'));

    expect((await client.execute(visit)).data).toEqual({ visitSlowly: true });
    expect(await visits()).toBe(1);
  });
});

describe('a direct mutation needs no fence', () => {
  it('for the refusal of its only attempt', async () => {
    const { client, requests } = await open();

    expect(codeOf(await client.execute(visitCellar))).toBe('FORBIDDEN');
    expect(requests).toEqual(['attempt']);
  });

  it('if its repetition succeeds', async () => {
    const { client, requests, visits } = await open(answerLost);

    expect((await client.execute(visit)).data).toEqual({ visitSlowly: true });
    expect([requests, await visits()]).toEqual([['attempt', 'attempt'], 1]);
  });

  it.each(['RATE_LIMITED', 'REPLICA_BEHIND', 'STORE_UNAVAILABLE', 'OUTCOME_UNKNOWN'])(
    'if the server answers both attempts with %s',
    async (code) => {
      const { client, requests } = await open(refusedAs(code, 'same'), refusedAs(code, 'same'));
      const result = await client.execute(visit);

      expect([codeOf(result), result.extensions.source]).toEqual([code, 'server']);
      expect(requests).toEqual(['attempt', 'attempt']);
    },
  );
});

/** What devices share is invisible. `npm run soak -- access` runs more scenarios. */
import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import type { Principal } from '../../../access/principal.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { syncLimits } from '../../../common/limits/devices.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { type Api, type Asking, openApi } from '../../schema/api.ts';
import { scaled, seed } from '../../seed.ts';
import { there } from '../../servers/there.ts';
import { Random } from '../../simulation/random.ts';
import { clubs, names, scenarioOf, type Write } from '../crowds/scenario.ts';
import { operator } from '../rights.ts';
import { type Scope, TestDevice } from './test-device.ts';

const literal = (value: unknown) => JSON.stringify(value).replace(/"(\w+)":/g, '$1:');

const plainScopes: readonly Scope[] = [
  ...names.map((collection) => ({ key: collection, collection })),
  { key: 'low', collection: 'trips', where: { n: { lt: 2 } } },
  { key: 'moored', collection: 'boats', where: { clubId: { eq: 'c0' } } },
];
const each = (field: string, values: readonly string[]) => ({ $each: { path: [field, 'eq'], values } });
const derivedScopes: readonly Scope[] = [
  { key: 'ids', collection: 'sailors', where: each('_id', ['ann', 'bob', 'cy']) },
  { key: 'parents', collection: 'trips', where: each('boatId', ['b0', 'b1', 'b2']) },
  { key: 'windows', collection: 'boats', where: each('clubId', ['c0', 'c1']), orderBy: [{ n: 'ASC' }], first: 2 },
];

/** By queries, which share nothing. */
async function rowsAlone(asking: Asking, { collection, where = {}, first }: Scope): Promise<Record<string, unknown>> {
  const { path, values } = Object(where).$each ?? {};
  const filters: object[] = values?.map((value: string) => ({ [path[0]]: { eq: value } })) ?? [where];
  const size = first ? `orderBy: [{ n: ASC }] first: ${first}` : 'first: 1000';
  const lists = filters.map(
    (filter, place) =>
      `r${place}: ${collection}(where: ${literal(filter)} ${size}) { nodes { _id document { value } } }`,
  );
  const data = Object(await asking.run(`{ ${lists.join(' ')} }`));
  const nodes = Object.keys(data).flatMap((name) => data[name].nodes);
  return Object.fromEntries(nodes.map(({ _id, document }) => [_id, document.value]));
}

function write(api: Api, writes: readonly Write[], causality: object) {
  const fields = writes.map(([name, _id, given], n) => {
    const field = given ? `upsert(document: ${literal({ _id, ...given })}` : `remove(id: "${_id}"`;
    return `w${n}: ${field} collection: "${name}") { __typename }`;
  });
  return api.as(operator, causality).run(`mutation { ${fields.join(' ')} }`);
}

/** Brings a device to the present version. @param isExact whether it may get only what it lacks */
async function check(asking: Asking, device: TestDevice, isExact: boolean): Promise<void> {
  const before = device.scopes.map(({ key }) => device.rowsOf(key));
  await device.sync();
  for (const [place, scope] of device.scopes.entries()) {
    const [had, has] = [there(before[place], 'rows'), await rowsAlone(asking, scope)];
    expect(device.rowsOf(scope.key), scope.key).toEqual(has);
    if (!isExact) continue;
    const changes = device.changes.filter((change) => change.scope === scope.key);
    const whole = changes.flatMap(({ rows = [] }) => rows.map(({ value }) => value._id));
    const removed = changes.flatMap((change) => change.removed ?? []);
    const patched = changes.flatMap(({ patches = [] }) => patches.filter(({ patch }) => patch.length > 0));
    const differing = Object.keys(has).filter((id) => id in had && !isDeepStrictEqual(had[id], has[id]));
    expect(whole.sort()).toEqual(
      Object.keys(has)
        .filter((id) => !(id in had))
        .sort(),
    );
    expect(removed.sort()).toEqual(
      Object.keys(had)
        .filter((id) => !(id in has))
        .sort(),
    );
    expect(patched.map(({ _id }) => _id).sort()).toEqual(differing.sort());
  }
}

let rightsOf = rightsByRules(clubs());
let calm: Api;
let rushed: Api;
beforeAll(async () => {
  const options = {
    rightsOf: (one: Principal) => rightsOf(one),
    parentFolder: existsSync('/dev/shm') ? '/dev/shm' : undefined,
  };
  calm = await openApi(clubs(), { ...options, turnMilliseconds: Number.POSITIVE_INFINITY });
  rushed = await openApi(clubs(), { ...options, turnMilliseconds: 0 });
});
afterAll(() => Promise.all([calm, rushed].map((api) => api[Symbol.asyncDispose]())));
afterEach(() => void vi.restoreAllMocks());

const limit = (limits: object, name: string, value: number) =>
  vi.spyOn(limits as Record<string, number>, name, 'get').mockReturnValue(value);

type Act = (device: TestDevice, asking: Asking, random: Random) => Promise<void>;

/** Lets some device act after each step of a scenario. */
async function play(api: Api, one: number, act: Act): Promise<void> {
  const { definitions, readers, steps } = scenarioOf(one, one % 2 === 0);
  const random = new Random(one);
  // A few rows fill a run and an event.
  limit(syncLimits, 'firstEventBytes', 200);
  rightsOf = rightsByRules(definitions);
  const removals = names.map(
    (name) => `${name}: removeMany(collection: "${name}", where: {}, all: true) { __typename }`,
  );
  await api.as(operator).run(`mutation { ${removals.join(' ')} }`);
  const basedOn = api.replica.token;
  const all = readers.slice(0, 5).map(({ principal }) => {
    const asking = api.as(principal);
    return { asking, device: new TestDevice(asking, [...plainScopes, ...derivedScopes]) };
  });
  try {
    for (const step of steps) {
      if (step.kind === 'write') await write(api, step.writes, step.isBlind ? { basedOn, writtenAt: 1e12 } : {});
      const { device, asking } = random.pick(all);
      await act(device, asking, random);
    }
    for (const { device, asking } of all) await check(asking, device, false);
  } finally {
    for (const { device } of all) device.close();
  }
  expect(api.replica.watches).toHaveProperty('sizes', []);
}

const seeds = Array.from({ length: scaled(6) }, (_, n) => seed + n);

it.each(seeds)('a first load and a return bring just the rows that the user lacks (seed %i)', (one) =>
  play(calm, one, async (device, asking, random) => {
    const staysOnline = random.chance(0.5);
    if (device.isOpen) await check(asking, device, false);
    else {
      if (random.chance(0.4)) device.forget();
      await check(asking, device, true);
    }
    if (!staysOnline) device.close();
  }),
);

it.each(seeds)('a return from before recent history ends with the right rows (seed %i)', (one) => {
  limit(logLimits.recentHistory, 'records', 1 + (one % 4));
  return play(calm, one, async (device, asking, random) => {
    await check(asking, device, false);
    if (random.chance(0.7)) device.close();
  });
});

it.each(seeds)('so do loads that writes overtake, or that are cut (seed %i)', (one) =>
  play(one % 3 === 0 ? rushed : calm, one, async (device, asking, random) => {
    if (random.chance(0.25)) device.forget();
    else if (random.chance(0.3)) device.close();
    await device.open();
    for (let events = random.below(12); events > 0; events -= 1) await device.readOne();
    if (random.chance(0.15)) await check(asking, device, false);
  }),
);

/** All merge rules together: random histories of one to three sites, compared with the model after every step. */
import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { scaled } from '../../seed.ts';
import { requests } from './arbitraries.ts';
import { World } from './sites.ts';
import { type Happenings, histories, settle } from './steps.ts';

const worlds = [
  { name: 'one site with keys', sizes: [[2], [3], [5]], hasBridges: false, rollsBack: false, hasKeys: true },
  {
    name: 'one site with keys whose log is rolled back',
    sizes: [[2], [3], [4]],
    hasBridges: false,
    rollsBack: true,
    hasKeys: true,
  },
  { name: 'one site', sizes: [[2], [3], [5]], hasBridges: false, rollsBack: false, hasKeys: false },
  {
    name: 'one site whose log is rolled back',
    sizes: [[2], [3], [4]],
    hasBridges: false,
    rollsBack: true,
    hasKeys: false,
  },
  {
    name: 'one site with earlier writes whose log is rolled back',
    sizes: [[1], [2], [3]],
    hasBridges: false,
    rollsBack: true,
    hasKeys: false,
    hasClients: true,
  },
  {
    name: 'two sites with earlier writes',
    sizes: [[1, 1]],
    hasBridges: true,
    rollsBack: false,
    hasKeys: false,
    hasClients: true,
  },
  {
    name: 'two sites',
    sizes: [
      [1, 1],
      [2, 1],
      [2, 2],
      [3, 2],
    ],
    hasBridges: true,
    rollsBack: false,
    hasKeys: false,
  },
  {
    name: 'three sites whose logs are rolled back',
    sizes: [
      [1, 1, 1],
      [2, 1, 1],
      [2, 2, 1],
    ],
    hasBridges: true,
    rollsBack: true,
    hasKeys: false,
  },
];

describe.each([
  ['all kinds of writes', requests.ofAllKinds],
  ['counters', requests.onCounters],
] as const)('replicas, %s:', (_kind, request) => {
  it.each(worlds.map((world) => [world.name, world] as const))(
    'M23: in %s show the same as the model after each step, and converge',
    async (_name, world) => {
      const happenings: Happenings = { ...world, request };
      const property = fc.property(fc.constantFrom(...world.sizes), histories(happenings), (sizes, commands) => {
        const real = new World(sizes);
        fc.modelRun(() => ({ model: real, real }), commands);
        settle(real);
      });
      await fc.assert(property, { numRuns: scaled(40) });
    },
  );
});

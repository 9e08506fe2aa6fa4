/** `npm run soak -- NAME` runs randomised tests many times, from a new seed. Further arguments go to Vitest. */
import { chosenFrom, runNode } from './named-run.ts';

const soaks = {
  access: {
    times: 100,
    tests: [
      'test/access/non-interference.test.ts',
      'test/access/crowds/alone.test.ts',
      'test/access/merged-worlds.test.ts',
      'test/world/members.test.ts',
      'test/world/through/through.test.ts',
      'test/access/sight-histories.test.ts',
    ],
  },
  live: {
    times: 667,
    tests: ['test/replica/query/live-histories.test.ts', 'test/resolvers/reference-histories.test.ts'],
  },
  attachments: { times: 250, tests: ['test/simulation/attachments.test.ts'] },
  rxdb: { times: 67, tests: ['test/clients/adapters/rxdb-schedules.test.ts'] },
  tanstack: { times: 67, tests: ['test/clients/adapters/tanstack-schedules.test.ts'] },
  outbox: { times: 200, tests: ['test/clients/outbox/simulation.test.ts'] },
  device: { times: 100, tests: ['test/clients/device/files/schedules.test.ts'] },
  world: { times: 100, tests: ['test/world/schedules/schedules.test.ts'] },
  text: {
    times: 40,
    tests: ['test/clients/adapters/together/schedules.test.ts', 'test/clients/adapters/together/updates.test.ts'],
  },
  query: { times: 20, tests: ['test/replica/query'] },
  sites: {
    times: 100,
    tests: [
      'test/simulation/sites/schedules.test.ts',
      'test/simulation/sites/nonsense.test.ts',
      'test/simulation/sites/hub-marks.test.ts',
    ],
  },
  undo: { times: 15, tests: ['test/together/undo/property.test.ts', 'test/together/undo/concurrent-removals.test.ts'] },
  crdt: { times: 250, tests: ['test/replica/crdt/convergence.test.ts'] },
};

const { row, args } = chosenFrom('soak', soaks);
process.env.TEST_SEED ||= 'random';
process.env.TEST_TIMES ||= `${row.times}`;
runNode('node_modules/vitest/vitest.mjs', 'run', ...row.tests, ...args);

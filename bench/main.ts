/** `npm run bench -- NAME` installs what bench/NAME needs, and runs it with the further arguments. */
import { fromSource } from '../test/servers/child.ts';
import { chosenFrom, runNode } from '../test/suites/named-run.ts';

interface Needs {
  readonly programs?: readonly string[];
  /** Folders with packages of their own, besides bench/. */
  readonly folders?: readonly string[];
  readonly build?: string;
}

const benches: Readonly<Record<string, Needs>> = {
  access: {},
  app: { folders: ['bench/app/postgraphile'] },
  attachments: { programs: ['redis-server', 'nginx', 'weed'] },
  compare: {},
  console: { programs: ['chromium'], folders: ['console'], build: 'console' },
  crdt: {},
  crowd: {},
  dev: { programs: ['chromium'], folders: ['test/clients'], build: 'server' },
  device: { programs: ['chromium', 'redis-server'], folders: ['test/clients'] },
  drift: {},
  history: { programs: ['redis-server'] },
  live: {},
  next: { folders: ['test/clients'] },
  plans: {},
  presence: {},
  requests: {},
  scale: {},
  seed: { programs: ['redis-server'] },
  site: {},
  sites: {},
  tracing: {},
};

const { name, row, args } = chosenFrom('bench', benches);
const { programs, folders = [], build } = row;
if (programs !== undefined) runNode('test/suites/install.ts', ...programs);
runNode('scripts/require-packages.js', 'bench', ...folders);
if (build !== undefined) runNode('scripts/build.js', build);
runNode(fromSource, `bench/${name}/main.ts`, ...args);

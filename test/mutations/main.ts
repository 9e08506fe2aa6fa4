/**
 * `npm run test:mutations` breaks each rule in one place of a copy of the code, and expects a test to fail. It writes
 * a page for each suite, such as test/mutations/merge.md. `--suite merge|sync|sites|world|checks` runs one.
 * `--only TEXT` runs the mutations whose rule or sentence contains the text, and writes no file.
 */
import { spawn } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { markdownTable } from '../../bench/table.ts';
import { projectFiles } from '../tidy/source-files.ts';
import { ofChecks } from './checks.ts';
import type { Mutation } from './mutation.ts';
import { mergeMutations, syncMutations } from './mutations.ts';
import { ofSites } from './sites.ts';
import { ofWorld } from './world.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const copied = projectFiles().map(({ path }) => path);

/** Tests that run longer than this have noticed the mutation: it keeps them from ending. */
const longestMilliseconds = 240_000;

interface Suite {
  readonly name: string;
  readonly mutations: readonly Mutation[];
  /** The title of its page in this folder. */
  readonly title: string;
  readonly introduction: readonly string[];
  /** The tests for a mutated file, in stages. Tests of single rules come first: they fail faster, and name the rule. */
  stages(file: string, rule: string): readonly (readonly string[])[];
}

const mergeTests = ['document', 'writes', 'version', 'clock', 'tree', 'rules', 'voided', 'counting'];
const syncTests = ['test/replica/sync', 'test/replica/readers/feed.test.ts', 'test/replica/transactions'];
/** They need Redis. */
const bucketTests = 'test/replica/bucket-snapshots.test.ts';
const suites: readonly Suite[] = [
  {
    name: 'merge',
    mutations: mergeMutations,
    title: 'Each merge rule, broken',
    introduction: [
      'Each mutation breaks a rule of [merging](../../docs/internals/invariants.md#merging) in one place of `replica/crdt/`, and a test must fail. The table',
      'names the first test that did.',
    ],
    stages: () => [
      mergeTests.map((name) => `test/replica/crdt/${name}.test.ts`),
      ['test/simulation/earlier-writes.test.ts'],
      ['test/replica/crdt/convergence.test.ts'],
    ],
  },
  {
    name: 'sync',
    mutations: syncMutations,
    title: 'Each rule of replication, broken',
    introduction: [
      'Each mutation breaks a guarantee of [the log and its snapshots](../../docs/internals/invariants.md#the-log), or the promise of a',
      'part, in one place of `replica/sync/`. A test other than the simulation must fail. The table names the first test that did.',
    ],
    stages: (file) => {
      const own = `test/${file.replace(/\.ts$/, '.test.ts')}`;
      return [existsSync(join(root, own)) && file !== '' ? [own] : [], syncTests, [bucketTests]];
    },
  },
  {
    name: 'sites',
    mutations: ofSites,
    title: 'Each rule of linked sites, broken',
    introduction: [
      'Each mutation leaves out one part of a guarantee of [linked sites](../../docs/internals/invariants.md#linked-sites). A test of one scenario must fail, without the',
      'random schedules. The table names the first test that did.',
    ],
    stages: () => [
      ['sites', 'refreshes', 'comparison', 'going-back', 'nonsense', 'merging', 'restored-hub', 'unseen-removals'].map(
        (name) => `test/simulation/sites/${name}.test.ts`,
      ),
    ],
  },
  {
    name: 'world',
    mutations: ofWorld,
    title: 'Faults between features, put back',
    introduction: [
      'Each mutation puts back a fault that the product has had, or breaks a promise about a failing storage. The judge of',
      '[the world](../../docs/internals/testing.md#the-world) must notice it in a part of a random schedule. The table names that seed.',
    ],
    stages: (_, rule) => [['test/world/schedules/stories.test.ts', '-t', `${rule}:`]],
  },
  {
    name: 'checks',
    mutations: ofChecks,
    title: 'Each guard of checked mutations, left out',
    introduction: [
      'Each mutation leaves out one guard of [checks](../../docs/internals/invariants.md#conditions). The judge that replays the log of a',
      'story or a random schedule must notice it, or else a test of a large collection. The table names the first test that did.',
    ],
    stages: () => [['test/world/checks/checks.test.ts', '-t', 'C11|C60'], ['test/together/checks/large.test.ts']],
  },
];

const { values: options } = parseArgs({ options: { only: { type: 'string' }, suite: { type: 'string' } } });

class Copy implements Disposable {
  readonly path = mkdtempSync(join(tmpdir(), 'tideline-mutations-'));

  constructor() {
    for (const name of copied) cpSync(join(root, name), join(this.path, name));
    symlinkSync(join(root, 'node_modules'), join(this.path, 'node_modules'));
  }

  /** @returns the name of the first test that fails; undefined if none does */
  async firstFailure(stages: readonly (readonly string[])[]): Promise<string | undefined> {
    for (const tests of stages) {
      if (tests.length === 0) continue;
      const failed = await this.#run(tests);
      if (failed !== undefined) return failed;
    }
    return undefined;
  }

  async #run(tests: readonly string[]): Promise<string | undefined> {
    const report = join(this.path, 'report.json');
    const vitest = join(this.path, 'node_modules/vitest/vitest.mjs');
    const code = await new Promise<number | null>((resolve) => {
      const running = ['--bail=1', '--pool=threads', '--isolate=false', '--maxWorkers=1'];
      const reporting = ['--reporter=json', `--outputFile=${report}`];
      spawn(process.execPath, [vitest, 'run', ...running, ...reporting, ...tests], {
        cwd: this.path,
        stdio: 'ignore',
        timeout: longestMilliseconds,
        killSignal: 'SIGKILL',
        env: { ...process.env, TEST_TIMES: '2.5' },
      }).on('exit', resolve);
    });
    if (code === 0) return undefined;
    if (code === null) return `none ends within ${longestMilliseconds / 60_000} minutes`;
    return firstFailureIn(JSON.parse(readFileSync(report, 'utf8')));
  }

  async with<Result>({ file, find, replacement }: Mutation, work: () => Promise<Result>): Promise<Result> {
    const path = join(this.path, file);
    const text = readFileSync(path, 'utf8');
    writeFileSync(
      path,
      text.replace(find, () => replacement),
    );
    try {
      return await work();
    } finally {
      writeFileSync(path, text);
    }
  }

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}

/** @param report the JSON report of vitest */
function firstFailureIn(report: unknown): string {
  const failed = findFailed(report);
  if (failed === undefined) throw new Error(`no test failed, and vitest did: ${JSON.stringify(report).slice(0, 2000)}`);
  return failed;
}

function findFailed(value: unknown): string | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  if ('status' in value && value.status === 'failed' && 'fullName' in value) return String(value.fullName).trim();
  for (const member of Object.values(value)) {
    const found = findFailed(member);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Runs the mutations of a suite. @returns how many of them no test noticed */
async function run({ mutations, name, title, introduction, stages }: Suite): Promise<number> {
  const chosen = mutations.filter(
    ({ rule, what }) => options.only === undefined || `${rule} ${what}`.includes(options.only),
  );
  if (chosen.length === 0) return 0;
  const timesIn = ({ file, find }: Mutation) => readFileSync(file, 'utf8').split(find).length - 1;
  const stale = chosen.filter((mutation) => timesIn(mutation) !== 1).map(({ file, find }) => `${file}: ${find}`);
  if (stale.length > 0)
    throw new Error(`each of these texts must occur once, so update its mutation:\n${stale.join('\n')}`);
  const failures = new Map<Mutation, string | undefined>();
  const left = [...chosen];

  /** Tests one mutation after the other in its own copy of the code. */
  async function work(): Promise<void> {
    using copy = new Copy();
    for (let mutation = left.shift(); mutation !== undefined; mutation = left.shift()) {
      const { file, rule, what } = mutation;
      const failed = await copy.with(mutation, () => copy.firstFailure(stages(file, rule)));
      failures.set(mutation, failed);
      console.log(`${failed === undefined ? 'SURVIVED' : 'noticed '} ${rule} ${what} – ${failed ?? ''}`);
    }
  }

  {
    using copy = new Copy();
    const sound = await copy.firstFailure(stages('', ''));
    if (sound !== undefined) throw new Error(`without any mutation this fails: ${sound}`);
  }
  await Promise.all([work(), work()]);
  const survivors = chosen.filter((mutation) => failures.get(mutation) === undefined);
  const rows = chosen.map((mutation) => {
    const { rule, what, file } = mutation;
    return [what, rule, `\`${file}\``, failures.get(mutation) ?? 'none: write one'];
  });
  const text = [
    `# ${title}`,
    '',
    ...introduction,
    `Tests noticed ${chosen.length - survivors.length} of ${chosen.length} mutations. \`npm run test:mutations\` writes this page, from the mutations in this folder.`,
    '',
    markdownTable([['mutation', 'rule', 'in', 'the test that fails'], ...rows], 'TEXT'),
  ].join('\n');
  if (options.only === undefined) writeFileSync(join(root, `test/mutations/${name}.md`), text);
  console.log(`${name}: ${chosen.length - survivors.length} of ${chosen.length} were noticed`);
  return survivors.length;
}

let unnoticed = 0;
for (const suite of suites)
  if (options.suite === undefined || options.suite === suite.name) unnoticed += await run(suite);
if (unnoticed > 0) process.exitCode = 1;

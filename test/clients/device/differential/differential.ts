/** Runs seeded stories under a plain library and under the device client: docs/internals/testing.md. */
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { scaled, seed } from '../../../seed.ts';
import { root } from '../../../tidy/source-files.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import type { App, Setup } from './app.ts';
import { faultsOf } from './judge.ts';
import { type Program, play, type Scene } from './run.ts';
import { describeStep, drawStory, type Repertoire, type Step, withFailingStorage } from './story.ts';

export interface Driver extends Repertoire {
  /** A file of this folder that exports `start(setup: Setup): App`. */
  readonly app: string;
  /** Packages of test/clients that replace others, for another version. */
  readonly alias?: Record<string, string>;
  /** Makes `setup.options`. */
  readonly options?: () => unknown;
  /** How many seeds run by default. */
  readonly seeds?: number;
  /** Run beside the seeds, by their titles. */
  readonly stories?: Readonly<Record<string, readonly Step[]>>;
}

const clients: Readonly<Record<string, Partial<ClientOptions>>> = {
  'a scope': { sync: [{ collection: 'chats' }, { collection: 'messages' }] },
  'no scope': { sync: [] },
  autoSync: {},
};

/** A plain list that has failed loads no page, so only the other app would take this step. */
function isOffered(step: Step, before: Scene | undefined): boolean {
  return step.kind !== 'more' || before?.late.get(step.view)?.at(-1)?.error === undefined;
}

export async function programOf({ app, alias, options }: Pick<Driver, 'app' | 'alias' | 'options'>): Promise<Program> {
  // StrictMode and the libraries' warnings need the development build.
  const define = { 'process.env.NODE_ENV': '"development"' };
  const build = { define, alias, absWorkingDir: join(root, 'test/clients') };
  const load = await bundle<{ start(setup: Setup): App }>(
    `./test/clients/device/differential/${app}`,
    undefined,
    build,
  );
  return { load, options: await options?.() };
}

export function describeDifferences(title: string, driver: Driver): void {
  describe(title, () => {
    let program: Program;
    beforeAll(async () => {
      program = await programOf(driver);
    });

    const seeds = Array.from({ length: scaled(driver.seeds ?? 3) }, (_, at) => seed + at);
    const drawn = seeds.map((seed) => {
      const story = drawStory(seed, driver);
      return [`seed ${seed}`, seed % 2 === 0 ? withFailingStorage(story, seed) : story] as const;
    });

    it.each([...Object.entries(driver.stories ?? {}), ...drawn])('%s', async (name, given) => {
      const tried = await play(given, program);
      const story = driver.stories?.[name] ?? given.filter((step, at) => isOffered(step, tried[at - 1]));
      const plain = story.length === given.length ? tried : await play(story, program);
      const errors = plain.flatMap(({ late }) => [...late.values()].flat()).flatMap(({ error }) => error ?? []);
      expect(
        errors.filter((error) => error !== 'OFFLINE'),
        'the plain app is broken',
      ).toEqual([]);

      const reports: string[] = [];
      for (const [name, options] of Object.entries(clients)) {
        const ours = await play(story, program, options);
        const faults = ours.map((scene, at) => [...faultsOf(driver, plain[at] ?? scene, scene)]);
        const first = faults.findIndex(({ length }) => length > 0);
        const steps = story.slice(0, first + 1).map(describeStep);
        if (first >= 0) reports.push(`With ${name}, after: ${steps.join(', ')}`, ...(faults[first] ?? []));
      }
      if (reports.length > 0) expect.fail(reports.join('\n'));
    });
  });
}

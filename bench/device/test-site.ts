/** How long `createTestSite` takes. The aim is 300 ms for each site of a process but the first. */
import collections from '../../create-tideline/template/collections.ts';
import { median } from '../results.ts';

/** The entry's own types need those of the DOM, which the benches lack. */
interface Testing {
  createTestSite(options: { collections: object }): Promise<AsyncDisposable>;
}

const entry: string = '../../testing/testing.ts';

export interface TestSiteFigures {
  /** Without loading the modules. */
  readonly firstMilliseconds: number;
  readonly medianMilliseconds: number;
  readonly longestMilliseconds: number;
}

/** Starts and closes sites of the template's definitions, one after the other. @param sites beside the first */
export async function measureTestSite(sites = 20): Promise<TestSiteFigures> {
  const { createTestSite }: Testing = await import(entry);
  async function timeOfStart(): Promise<number> {
    const began = performance.now();
    await using _ = await createTestSite({ collections });
    return performance.now() - began;
  }
  const firstMilliseconds = await timeOfStart();
  const later: number[] = [];
  while (later.length < sites) later.push(await timeOfStart());
  return { firstMilliseconds, medianMilliseconds: median(later), longestMilliseconds: Math.max(...later) };
}

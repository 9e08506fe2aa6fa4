/** Measures how long `tideline migrate` keeps the requests of a user waiting. It needs the build in dist/. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { adminSecret, root, Tideline, withoutBudget } from '../app/tideline.ts';
import type { Compiled } from '../children.ts';

/** In milliseconds. */
export interface Waits {
  readonly requests: number;
  readonly median: number;
  readonly p99: number;
  readonly longest: number;
}

export interface MigrationFigures {
  readonly documents: number;
  readonly seconds: number;
  /** Reads by id while the command runs. */
  readonly reads: Waits;
  /** Updates while it runs. Each also waits for the disk. */
  readonly writes: Waits;
  /** The same on the idle server. */
  readonly idle: { readonly reads: Waits; readonly writes: Waits };
}

const read = 'query ($id: ID!) { job(id: $id) { title } }';
const write = 'mutation ($id: ID!, $title: String) { updateJob(id: $id, set: { title: $title }) { __typename } }';

/** @param folder for the server's data; it must not exist yet, and the caller deletes it */
export async function measureMigration(
  compiled: Compiled,
  folder: string,
  documents: number,
): Promise<MigrationFigures> {
  const settings = { ...withoutBudget, COLLECTIONS: join(root, 'bench/device/migration-collections.ts') };
  {
    await using former = await Tideline.start(compiled, folder, settings);
    await former.load({
      *jobs() {
        for (let at = 0; at < documents; at++)
          yield { _id: `job${at}`, title: `Pump ${at}`, contact: `Ann Number${at}` };
      },
    });
  }
  await using server = await Tideline.start(compiled, folder, { ...settings, MIGRATE: '1' });
  const during = async (work: Promise<unknown>) => {
    const [reads, writes] = await Promise.all([
      waits(server, read, documents, work),
      waits(server, write, documents, work),
      work,
    ]);
    return { reads, writes };
  };
  // The first requests are compiled.
  await during(sleep(1_000));
  const idle = await during(sleep(3_000));
  const command = [join(root, 'dist/cli/main.js'), 'migrate', '--url', server.url];
  const begun = performance.now();
  const busy = await during(
    promisify(execFile)(process.execPath, command, { env: { ...process.env, ADMIN_SECRET: adminSecret } }),
  );
  const seconds = (performance.now() - begun) / 1_000;
  const left = await server.request('admin', '{ jobs(where: { first: { exists: false } }) { totalCount } }', {});
  if (Object(left).jobs.totalCount !== 0) throw new Error(`documents were left out: ${JSON.stringify(left)}`);
  return { documents, seconds, ...busy, idle };
}

/** Sends one request after the other, until the work ends. The pause is far shorter than any block worth finding. */
async function waits(server: Tideline, query: string, documents: number, work: Promise<unknown>): Promise<Waits> {
  let isWorking = true;
  const end = () => (isWorking = false);
  work.then(end, end);
  const times: number[] = [];
  while (isWorking) {
    const begun = performance.now();
    await server.request('member', query, { id: `job${Math.floor(Math.random() * documents)}`, title: `${begun}` });
    times.push(performance.now() - begun);
    await sleep(5);
  }
  times.sort((a, b) => a - b);
  const at = (share: number) => times[Math.floor(share * (times.length - 1))] ?? Number.NaN;
  return { requests: times.length, median: at(0.5), p99: at(0.99), longest: at(1) };
}

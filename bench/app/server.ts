/** What the benchmark needs of each of the two servers. */
import { execFileSync } from 'node:child_process';
import { createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Row } from './data.ts';

export type User = 'member' | 'admin';

/** @returns the `data` of the answer; for a subscription, of its first event */
export type Ask = (query: string, variables: object) => Promise<unknown>;

export interface Server {
  readonly kind: 'tideline' | 'postgres';
  /** The processor time of all its processes until now, in seconds. */
  seconds(): Promise<number>;
  /** @returns the `data` of the answer; for a subscription, of its first event */
  request(user: User, query: string, variables: object): Promise<unknown>;
  /** Makes the requests of a user, who keeps one token and one socket. */
  signIn(subject: string): Promise<Ask>;
}

/** The cost of loading rows, until all indexes are whole. */
export interface Load {
  readonly rows: number;
  readonly seconds: number;
  readonly processorSeconds: number;
}

export const post = (url: string, token: string, query: string, variables: object): Promise<Response> =>
  fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
    body: JSON.stringify({ query, variables }),
  });

/** @throws {Error} the result has errors */
export function dataOf(result: unknown): unknown {
  if (typeof result === 'object' && result !== null && 'data' in result && !('errors' in result)) return result.data;
  throw new Error(`a request failed: ${JSON.stringify(result)}`);
}

/** Waits until a server has done the work that it put off, such as checkpoints. */
export async function idle(server: Pick<Server, 'seconds'>, idleSeconds = 0.05): Promise<void> {
  for (let before = Number.NEGATIVE_INFINITY, now = await server.seconds(); now - before > idleSeconds;) {
    await sleep(1_200);
    [before, now] = [now, await server.seconds()];
  }
}

/** @returns the number of rows */
export async function writeRows(path: string, rows: Iterable<Row>, lineOf: (row: Row) => string): Promise<number> {
  let count = 0;
  function* chunks(): Generator<string> {
    let chunk = '';
    for (const row of rows) {
      chunk += `${lineOf(row)}\n`;
      count += 1;
      if (count % 1_000 > 0) continue;
      yield chunk;
      chunk = '';
    }
    yield chunk;
  }
  await pipeline(chunks(), createWriteStream(path));
  return count;
}

/** The blocks that a folder takes on the disk. */
export const bytesOf = (folder: string): number =>
  1_024 * Number.parseInt(execFileSync('du', ['-sk', folder], { encoding: 'utf8' }), 10);

/** What one write costs the server while members watch, beside a write that nobody watches and a bare server's sends. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import type { Compiled } from '../children.ts';
import { Child } from '../site/child.ts';
import type { Member } from './member.ts';
import type { Site } from './site.ts';
import { type Kind, kinds, type Team } from './teams.ts';

export interface Cost {
  readonly kind: Kind;
  readonly milliseconds: number;
  /** What one member got for the last write. */
  readonly messages: readonly string[];
}

export const rounds = { warmUp: 2, measured: 5, writes: 10 };

export const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;

async function untilQuiet(members: readonly Member[]): Promise<void> {
  const count = () => members.reduce((sum, { messages }) => sum + messages.length, 0);
  for (let before = -1; before !== count(); await sleep(5 + members.length / 100)) before = count();
}

/** One write at a time. @param watching the members of the team who are online */
export async function costsOfWrites(site: Site, team: Team, watching: readonly Member[]): Promise<readonly Cost[]> {
  const heard = watching.at(-1)?.messages ?? [];
  const costs = kinds.map((kind) => ({ kind, times: [] as number[], messages: heard }));
  for (let round = -rounds.warmUp; round < rounds.measured; round += 1)
    for (const cost of costs) {
      const time = await site.timeOf(async () => {
        for (let n = 0; n < rounds.writes; n += 1) {
          const before = heard.length;
          await site.write(cost.kind, team);
          await untilQuiet(watching);
          cost.messages = heard.slice(before);
        }
      });
      if (round >= 0) cost.times.push(time / rounds.writes);
    }
  return costs.map(({ kind, times, messages }) => ({ kind, milliseconds: median(times), messages }));
}

/** The processor time in which ws sends the messages of each write to so many sockets, in milliseconds. */
export async function costsOfSends(compiled: Compiled, count: number, costs: readonly Cost[]): Promise<number[]> {
  const child = new Child(compiled.start('bench/crowd/bare-server', []));
  try {
    const url = `ws://127.0.0.1:${await child.askNumber('port')}`;
    for (let n = 0; n < count; n += 1) await once(new WebSocket(url), 'open');
    const times = costs.map((): number[] => []);
    for (let round = 0; round < 3 * rounds.writes; round += 1)
      for (const [place, { messages }] of costs.entries()) {
        times[place]?.push(Number(await child.ask('send', messages)) / 1_000);
        await sleep(5 + count / 100);
      }
    return times.map(median);
  } finally {
    await child.end('SIGTERM');
  }
}

/** Steady writes into all teams, and how long their events take. */
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Site } from './site.ts';
import type { Team } from './teams.ts';

/** Where the writes go, and how many there are. */
export interface Traffic {
  readonly teams: readonly Team[];
  readonly writesPerSecond: number;
}

export interface Load {
  readonly seconds: number;
  readonly cores: number;
  readonly writes: number;
  readonly failedWrites: number;
  /** The 99th percentiles from the time at which a write was due, in milliseconds. */
  readonly untilAnswer: number;
  readonly untilEvent: number;
  readonly longestUntilAnswer: number;
}

interface Written {
  readonly position: number;
  readonly due: number;
}

/** An overloaded server sends the events of one load during the next, so a site's writes outlast their load. */
const writesBySite = new WeakMap<Site, ReadonlyMap<Team, Written[]>>();

const positionOf = (token: string) => decodeToken(token, 'token').position;
const p99 = (values: number[]) => values.sort((a, b) => a - b)[Math.floor(values.length * 0.99)] ?? 0;
const mix = ['title', 'comment', 'title', 'comment', 'title', 'comment', 'issue'] as const;

/** Writes on a schedule, whatever the server answers, until some other work is done. */
export async function underLoad(site: Site, traffic: Traffic, work: () => Promise<unknown>): Promise<Load> {
  const { teams, writesPerSecond } = traffic;
  const arrivals: (readonly [team: Team, message: string, time: number])[] = [];
  for (const member of site.online)
    member.heard = (message) => arrivals.push([member.team, message, performance.now()]);
  const written = writesBySite.get(site) ?? new Map(teams.map((team): [Team, Written[]] => [team, []]));
  writesBySite.set(site, written);
  const answers: Promise<number | undefined>[] = [];
  const write = async (number: number, due: number) => {
    const [team, kind] = [teams[(number * 37) % teams.length], mix[number % mix.length]];
    if (team && kind) written.get(team)?.push({ position: positionOf(await site.write(kind, team)), due });
    return performance.now() - due;
  };
  const begun = performance.now();
  const nextDue = () => begun + (1_000 * answers.length) / writesPerSecond;
  const timer = setInterval(() => {
    while (nextDue() <= performance.now()) answers.push(write(answers.length, nextDue()).catch(() => undefined));
  }, 2);
  const time = await site.timeOf(work).finally(() => clearInterval(timer));
  const milliseconds = performance.now() - begun;
  const waits = (await Promise.all(answers)).filter((wait) => wait !== undefined);
  await sleep(1_000);
  for (const member of site.online) member.heard = () => {};
  // The token of a late event is that of a later write, of any team. That of a device begins with it.
  const delays = arrivals.map(([team, text, at]) => {
    const shown = positionOf(/"token":"(.+?)["~!]/.exec(text)?.[1] ?? '');
    return at - (written.get(team)?.findLast(({ position }) => position <= shown)?.due ?? begun);
  });
  return {
    ...{ seconds: milliseconds / 1_000, cores: time / milliseconds },
    ...{ writes: answers.length, failedWrites: answers.length - waits.length },
    ...{ untilAnswer: p99(waits), untilEvent: p99(delays) },
    longestUntilAnswer: waits.reduce((longest, wait) => Math.max(longest, wait), 0),
  };
}

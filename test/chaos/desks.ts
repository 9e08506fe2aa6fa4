/**
 * The desks: writers that draw numbered tickets, and writers that take a few unique badges from each other. Every other
 * ticket has an idempotency key, and is sent again to any replica until it is answered.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { Random } from '../simulation/random.ts';
import type { Outcome } from './bank.ts';
import { type Loss, readAll } from './checks.ts';
import type { AskOptions, ReplicaProcess } from './site.ts';

interface Ticket {
  readonly id: string;
  readonly outcome: Outcome;
  /** As the answer had it. */
  readonly number: number | undefined;
  readonly settledAt: number;
}

export interface DesksReport {
  readonly tickets: number;
  /** Answered tickets that a lost log has undone, or given another number. */
  readonly undone: number;
  /** Writes that were refused with NOT_UNIQUE. */
  readonly duplicates: number;
}

const desks = ['north', 'south'];
const clerks = ['c0', 'c1', 'c2', 'c3', 'c4', 'c5'];
const badges = ['red', 'green', 'blue', 'white'];
const pauseMilliseconds = [30, 120] as const;
const keyedMilliseconds = [30, 3_000] as const;

/** How long before the end of a fault the lost part of a log may begin. */
const lossMilliseconds = 20_000;

const draw = 'mutation ($ticket: TicketInput!) { upsertTicket(ticket: $ticket) { ticket { number } } }';
const drawn = z.object({ upsertTicket: z.object({ ticket: z.object({ number: z.number() }) }) });

export class Desks {
  readonly #tickets: Ticket[] = [];
  readonly #replicas: readonly ReplicaProcess[];
  readonly #now: () => number;
  readonly #working: Promise<unknown>;
  #isOpen = true;
  #duplicates = 0;

  /** @param now milliseconds since the chaos began */
  constructor(replicas: readonly ReplicaProcess[], seed: number, now: () => number) {
    this.#replicas = replicas;
    this.#now = now;
    const work = async (writer: number) => {
      const random = new Random(seed * 100 + 50 + writer);
      for (let count = 1; this.#isOpen; count += 1) {
        await (writer < 4 ? this.#draw(`t${writer}-${count}`, writer % 2 === 0, random) : this.#changeClerk(random));
        await sleep(random.within(pauseMilliseconds));
      }
    };
    this.#working = Promise.all([0, 1, 2, 3, 4, 5].map(work));
  }

  /** Stops the writers. Resolves once every write has an outcome. */
  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#working;
  }

  async #draw(id: string, isKeyed: boolean, random: Random): Promise<void> {
    const ticket = { _id: id, desk: random.pick(desks) };
    for (;;) {
      const milliseconds = this.#isOpen ? Math.round(random.within(keyedMilliseconds)) : undefined;
      const options: AskOptions = isKeyed ? { idempotencyKey: id, milliseconds } : {};
      const answer = await random
        .pick(this.#replicas)
        .ask(draw, { ticket }, options)
        .catch(() => undefined);
      const number = drawn.safeParse(answer?.data).data?.upsertTicket.ticket.number;
      if (number === undefined && isKeyed && this.#isOpen) {
        await sleep(random.within(pauseMilliseconds));
        continue;
      }
      const isOpen = isKeyed || answer === undefined || answer.errors[0]?.extensions.code === 'OUTCOME_UNKNOWN';
      const outcome = number !== undefined ? 'answered' : isOpen ? 'unknown' : 'refused';
      this.#tickets.push({ id, outcome, number, settledAt: this.#now() });
      return;
    }
  }

  /** Removals, nulls and unchanged badges are ordinary writes, which a replica takes while it is cut off. */
  async #changeClerk(random: Random): Promise<void> {
    const id = random.pick(clerks);
    const badge = random.chance(0.15) ? null : random.pick(badges);
    const field = random.chance(0.15)
      ? `removeClerk(id: "${id}")`
      : `upsertClerk(clerk: { _id: "${id}", badge: ${JSON.stringify(badge)}, note: "${this.#now()}" })`;
    const answer = await random
      .pick(this.#replicas)
      .ask(`mutation { ${field} { __typename } }`)
      .catch(() => undefined);
    if (answer?.errors[0]?.extensions.code === 'NOT_UNIQUE') this.#duplicates += 1;
  }

  /** Compares the tickets of the replicas with each other, and with the answers to the writers. */
  async audit(replicas: readonly ReplicaProcess[], losses: readonly Loss[], problems: string[]): Promise<DesksReport> {
    const [shown, ...others] = await Promise.all(replicas.map((replica) => readAll(replica, 'tickets')));
    if (shown === undefined) throw new Error('a site has replicas');
    if (others.some((other) => !isDeepStrictEqual(other, shown))) problems.push('the replicas have other tickets');
    problems.push(...(await sharedBadges(replicas)));
    for (const desk of desks) {
      const numbers = [...shown.values()].flatMap((ticket) => (ticket.desk === desk ? Number(ticket.number) : []));
      const wrong = numbers.sort((a, b) => a - b).findIndex((number, place) => number !== place + 1);
      if (wrong >= 0) problems.push(`ticket ${wrong + 1} of ${desk} has the number ${numbers[wrong]}`);
    }
    let undone = 0;
    for (const { id, outcome, number, settledAt } of this.#tickets) {
      if (outcome === 'refused' && shown.has(id)) problems.push(`${id} is there, and was refused`);
      if (outcome !== 'answered' || shown.get(id)?.number === number) continue;
      if (losses.some(({ at, healedAt }) => at - lossMilliseconds <= settledAt && settledAt <= healedAt)) undone += 1;
      else problems.push(`${id} got ${number} after ${settledAt.toFixed(0)} ms, and has ${shown.get(id)?.number}`);
    }
    return { tickets: shown.size, undone, duplicates: this.#duplicates };
  }
}

/** Badges change all the time, so each replica is asked after each fault. @returns a line for each duplicate */
export async function sharedBadges(replicas: readonly ReplicaProcess[]): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const replica of replicas) {
    const worn = [...(await readAll(replica, 'clerks')).values()].flatMap(({ badge }) => badge ?? []);
    if (new Set(worn).size < worn.length) problems.push(`${replica.name} has a badge twice: ${worn.join(', ')}`);
  }
  return problems;
}

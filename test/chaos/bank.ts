/**
 * The bank: writers that send mutations by HTTP, one at a time, and the ledger of their answers. Each write is
 * one operation. It also writes a document of its own, its *event*, in the same transaction: a reader that sees
 * the event must see the rest. Some writers give each write an idempotency key, and send it again to any replica
 * until it is answered.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Answer } from '../servers/tideline.ts';
import { Random } from '../simulation/random.ts';
import type { AskOptions, ReplicaProcess } from './site.ts';

/** `unknown`: there was no answer, or the answer left the outcome open. */
export type Outcome = 'answered' | 'refused' | 'unknown';

export interface Write {
  readonly event: string;
  readonly writer: string;
  readonly sequence: number;
  readonly account: string;
  readonly by: number;
  /**
   * Whether it is sent again until it is answered. It counts once, or its account shows more than its events add up to.
   */
  readonly isKeyed: boolean;
  /** The name of a field or document that the write creates. `removes` names one that it removes. */
  readonly makes: string | undefined;
  readonly removes: string | undefined;
  /** The one that it was sent to first. */
  readonly replica: string;
  outcome: Outcome | undefined;
  /** The time of the answer, in milliseconds since the chaos began. */
  settledAt: number;
  /** Whether the replica had the field or document that the write removes. */
  sawRemoved: boolean;
  problem: string | undefined;
}

export const accounts = Array.from({ length: 12 }, (_, index) => `account-${index}`);
export const writers = ['w0', 'w1', 'w2', 'w3', 'w4', 'w5'];
const keyedWriters: ReadonlySet<string> = new Set(['w3', 'w4', 'w5']);

const pauseMilliseconds = [15, 60] as const;
/** Clients of keyed writes lose their patience so early that many of their requests are still on the way. */
const keyedMilliseconds = [30, 3_000] as const;

/** Creates the accounts and writers, or writes them again. */
export async function openBank(replica: ReplicaProcess): Promise<void> {
  const made = await replica.ask(
    `mutation ($accounts: [JSON!]!, $writers: [JSON!]!) {
      accounts: upsertMany(collection: "accounts", documents: $accounts) { documents { _id } }
      writers: upsertMany(collection: "writers", documents: $writers) { documents { _id } }
    }`,
    {
      accounts: accounts.map((_id, place) => ({ _id, place })),
      writers: writers.map((_id) => ({ _id, fields: {} })),
    },
  );
  if (made.errors.length > 0) throw new Error(JSON.stringify(made.errors));
}

/** Whether all writers exist. They are never removed or evicted. */
export async function isBankThere(replica: ReplicaProcess): Promise<boolean> {
  const { data } = await replica.ask('{ documents(collection: "writers") { totalCount } }');
  return (data as { documents: { totalCount: number } }).documents.totalCount === writers.length;
}

export class Bank {
  readonly writes: Write[] = [];
  readonly #replicas: readonly ReplicaProcess[];
  readonly #now: () => number;
  #isOpen = true;
  readonly #working: Promise<unknown>;

  /** @param now milliseconds since the chaos began */
  constructor(replicas: readonly ReplicaProcess[], seed: number, now: () => number) {
    this.#replicas = replicas;
    this.#now = now;
    this.#working = Promise.all(writers.map((writer, index) => this.#work(writer, new Random(seed * 100 + index))));
  }

  /** Stops the writers. Resolves once every write has an outcome. */
  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#working;
  }

  async #work(writer: string, random: Random): Promise<void> {
    let replica = random.pick(this.#replicas);
    /** Fields and documents that this writer created and may remove. */
    const made: string[] = [];
    for (let sequence = 1; this.#isOpen; sequence += 1) {
      if (random.chance(0.1)) replica = random.pick(this.#replicas);
      const makes = random.chance(0.3) ? `${random.pick(['field', 'document'])}_${writer}_${sequence}` : undefined;
      const removes = made.length > 3 ? made.shift() : undefined;
      const write: Write = {
        event: `${writer}-${sequence}`,
        writer,
        sequence,
        account: random.pick(accounts),
        by: 1 + random.below(9),
        isKeyed: keyedWriters.has(writer),
        makes,
        removes,
        replica: replica.name,
        outcome: undefined,
        settledAt: 0,
        sawRemoved: false,
        problem: undefined,
      };
      this.writes.push(write);
      const attempts = write.isKeyed ? await this.#writeUntilAnswered(write, replica, random) : 1;
      if (!write.isKeyed) await this.#write(write, replica);
      // A cut-off replica answers an attempt although another one may be first in the log. The one that counts may then
      // have seen less, and a removal may not have seen what it made: add wins.
      if (attempts > 1) write.sawRemoved = false;
      else if (write.outcome === 'answered' && makes !== undefined) made.push(makes);
      if (write.outcome === 'answered' && random.chance(0.03)) await evict(replica, random.pick(accounts));
      if (write.outcome !== 'answered') replica = random.pick(this.#replicas);
      await sleep(random.within(pauseMilliseconds));
    }
  }

  /**
   * Gives up only if the replica refuses it once all faults are over: it may not have an account that
   * was evicted there.
   * @returns how often it was sent
   */
  async #writeUntilAnswered(write: Write, first: ReplicaProcess, random: Random): Promise<number> {
    let replica = first;
    let attempts = 0;
    do {
      attempts += 1;
      const milliseconds = this.#isOpen ? Math.round(random.within(keyedMilliseconds)) : undefined;
      await this.#write(write, replica, { idempotencyKey: write.event, milliseconds });
      if (write.outcome !== 'answered') await sleep(random.within(pauseMilliseconds));
      replica = random.pick(this.#replicas);
    } while (write.outcome === 'unknown' || (write.outcome === 'refused' && this.#isOpen));
    // An attempt before the refused one may have counted.
    if (write.outcome === 'refused') write.outcome = 'unknown';
    return attempts;
  }

  async #write(write: Write, replica: ReplicaProcess, options: AskOptions = {}): Promise<void> {
    try {
      const event = { _id: write.event, account: write.account, by: write.by };
      const answer = await replica.ask(operationOf(write), { event }, options);
      const [error] = answer.errors;
      const code = error?.extensions.code;
      write.outcome = error === undefined ? 'answered' : code === 'OUTCOME_UNKNOWN' ? 'unknown' : 'refused';
      write.problem = error === undefined ? undefined : `${code}: ${error.message}`;
      write.sawRemoved = error === undefined && sawRemoved(answer);
    } catch (error) {
      write.outcome = 'unknown';
      write.problem = String(error);
    }
    write.settledAt = this.#now();
  }
}

const isField = (name: string): boolean => name.startsWith('field');

function operationOf({ writer, sequence, account, by, makes, removes }: Write): string {
  const fields = [
    'event: upsert(collection: "events", document: $event) { document { _id } }',
    `counted: update(collection: "accounts", id: "${account}", operations: [{ increment: { path: "total", by: ${by} } }]) { document { _id } }`,
  ];
  const operations = [`{ set: { path: "last", value: ${sequence} } }`];
  if (makes !== undefined && isField(makes))
    operations.push(`{ set: { path: "fields.${makes}", value: ${sequence} } }`);
  const saw = removes !== undefined && isField(removes) ? `saw: at(path: "fields.${removes}")` : '';
  fields.push(
    `register: update(collection: "writers", id: "${writer}", operations: [${operations.join(' ')}]) { document { _id ${saw} } }`,
  );
  if (makes !== undefined && !isField(makes))
    fields.push(
      `made: upsert(collection: "temporary", document: { _id: "${makes}", by: "${writer}" }) { document { _id } }`,
    );
  if (removes !== undefined && isField(removes))
    fields.push(
      `dropped: update(collection: "writers", id: "${writer}", operations: [{ remove: { path: "fields.${removes}" } }]) { document { _id } }`,
    );
  if (removes !== undefined && !isField(removes))
    fields.push(`removed: remove(collection: "temporary", id: "${removes}") { ids }`);
  return `mutation ($event: JSON!) { ${fields.join('\n')} }`;
}

function sawRemoved({ data }: Answer): boolean {
  const { register, removed } = data as { register: { document: { saw?: unknown } }; removed?: { ids: unknown[] } };
  return (register.document.saw ?? null) !== null || (removed?.ids.length ?? 0) > 0;
}

/** Hides an account at one replica, until somebody writes it again. */
async function evict(replica: ReplicaProcess, account: string): Promise<void> {
  await replica
    .ask('mutation ($id: ID!) { evict(collection: "accounts", id: $id) { ids } }', { id: account })
    .catch(() => undefined);
}

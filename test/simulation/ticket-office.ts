/**
 * The clients of a schedule that make conditional writes, and ordinary ones beside them. Whatever fails, no replica ever
 * shows a number or a code twice, a gap, or a count that includes a void transaction.
 */
import { TidelineError } from '../../common/errors.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { IdempotencyKey } from '../../replica/replica.ts';
import type { DocumentWriter, Request, Transaction } from '../../replica/transaction.ts';
import type { Machine, Running } from './machine.ts';
import { CodeTakenError, coding, numbering, problemOfTickets, valuesIn } from './tickets.ts';
import { count, writeEvent } from './workload.ts';
import type { World } from './world.ts';

/** The request for a new ticket, however often it is sent. */
interface Order {
  readonly id: string;
  readonly key: IdempotencyKey | undefined;
  readonly request: Request<StoredDocument>;
  /** Whether every attempt was answered with the news that it wrote nothing. */
  isRefused: boolean;
  answer: { readonly number: unknown; readonly by: Running } | undefined;
}

const noCounters = () => false;
const passing = ['STORE_UNAVAILABLE', 'OUTCOME_UNKNOWN', 'TRANSACTION_CONFLICT', 'HISTORY_UNAVAILABLE'];

export class TicketOffice {
  readonly #world: World;
  readonly #orders: Order[] = [];
  /** The numbers that ordinary transactions have read, by ticket. */
  readonly #read: (readonly [ticket: string, number: unknown])[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Does one thing at a replica that serves. */
  async act(machine: Machine): Promise<void> {
    const { random } = this.#world;
    // The slowest simulated replicas would never catch up with more.
    if (this.#orders.length >= 150) return;
    const choice = random.fraction();
    const recent = this.#orders.at(-1 - random.below(3))?.id ?? 'none';
    if (choice < 0.6) await this.#order(machine);
    else if (choice < 0.8) await this.#send(machine, coding(recent, `c${random.below(6)}`));
    else await this.#note(machine, recent);
    this.#check(machine);
  }

  #check({ name, running }: Machine): void {
    if (!running?.isReady) return;
    using view = running.replica.read();
    const problem = problemOfTickets(view) ?? problemOfTally(view);
    if (problem !== undefined) this.#world.violation(name, problem);
  }

  checkAtRest(): void {
    const { machines, wasRolledBack, reportedLate } = this.#world;
    for (const machine of machines) this.#check(machine);
    const fault = (problem: string) => this.#world.violation('tickets', problem);
    using view = machines.find(({ serving }) => serving)?.serving?.replica.read();
    const tickets = view ? valuesIn(view, 'tickets') : new Map();
    for (const { id, key, answer, isRefused } of this.#orders) {
      const number = tickets.get(id)?.number;
      // C11. A replica that has lived through the loss must have reported it.
      const mayBeLost = wasRolledBack && (reportedLate.has(`tickets ${id}`) || !answer?.by.process.isAlive || key);
      if (answer && number !== answer.number && !mayBeLost) fault(`${id} got ${answer.number}, and has ${number}`);
      if (isRefused && number !== undefined && !wasRolledBack) fault(`${id} was refused, and has ${number}`);
    }
    for (const [id, number] of wasRolledBack ? [] : this.#read)
      if (tickets.get(id)?.number !== number) fault(`an ordinary write saw ${id} with ${number}`);
  }

  async #order(first: Machine): Promise<void> {
    const { random, machines, scheduler } = this.#world;
    const id = `t${this.#orders.length}`;
    const sequence = random.pick(['main', 'main', 'other']);
    const code = random.chance(0.3) ? `c${random.below(30)}` : undefined;
    const isTallied = random.chance(0.3);
    const request = (writer: DocumentWriter) => {
      if (code !== undefined) coding(id, code)(writer);
      if (isTallied) tally(writer, 'tickets', id);
      return numbering(id, sequence)(writer);
    };
    const key = random.chance(0.4) ? { key: id.slice(1).padStart(32, 'f'), fingerprint: '00000000' } : undefined;
    const order: Order = { id, key, request, isRefused: false, answer: undefined };
    this.#orders.push(order);
    if (key === undefined) return this.#attempt(first, order);
    // The attempts overlap, as those of a client that does not wait for long.
    for (let machine = first, left = 3; left > 0 && this.#world.hasClients; machine = random.pick(machines), left -= 1)
      await Promise.race([
        this.#attempt(machine, order),
        new Promise<void>((resolve) => scheduler.after(random.pick([0, 5, 500]), resolve)),
      ]);
  }

  async #attempt(machine: Machine, order: Order): Promise<void> {
    const by = machine.serving;
    const outcome = await this.#send(machine, order.request, order.key);
    if (outcome === 'refused') order.isRefused = order.key === undefined;
    if (typeof outcome === 'string' || !by) return;
    const { number } = documentValue(outcome.state);
    if (order.answer && order.answer.number !== number && !this.#world.wasRolledBack)
      this.#world.violation(machine.name, `${order.id} got ${order.answer.number}, and then ${number}`);
    order.answer = { number, by };
  }

  /** An ordinary write that reads a ticket, writes to it, and counts where conditional ones count. */
  async #note(machine: Machine, ticket: string): Promise<void> {
    const { ledger } = this.#world;
    const operation = ledger.begin(machine.name);
    operation.outcome = 'committing';
    const outcome = await this.#send(machine, (writer) => {
      const seen = writer.get('tickets', ticket);
      const { number = null } = seen ? documentValue(seen.state) : {};
      if (number !== null) this.#read.push([ticket, number]);
      if (seen) writer.upsert('tickets', ticket, { note: operation.id }, 'MERGE', noCounters);
      writeEvent(writer, operation.id, { counter: 'c0', by: 1 }, 0);
      count(writer, 'c0', 1);
      return tally(writer, 'notes', operation.id);
    });
    ledger.settle(operation, typeof outcome === 'string' ? outcome : 'answered');
  }

  async #send(machine: Machine, request: Request<StoredDocument>, key?: IdempotencyKey) {
    const running = machine.serving;
    if (!running) return 'refused';
    const { replica, process } = running;
    let transaction: Transaction | undefined;
    try {
      const begun = key ? await replica.beginOnce(key) : replica.begin();
      transaction = 'token' in begun ? undefined : begun;
      const first = transaction?.request(request);
      const { again, replay } = 'token' in begun ? begun : await replica.commit(begun);
      const [recorded] = replay?.results?.flatMap((result) => (result.kind === 'IDS' ? [] : result.documents)) ?? [];
      const result = recorded ? replay?.view.get(recorded.collection, recorded.id) : (again?.request(request) ?? first);
      again?.close();
      replay?.view.close();
      return (process.isAlive && result) || 'unknown';
    } catch (error) {
      const code = error instanceof TidelineError ? error.code : '';
      if (process.isAlive && !passing.includes(code) && !(error instanceof CodeTakenError)) throw error;
      return code === 'OUTCOME_UNKNOWN' || !process.isAlive ? 'unknown' : 'refused';
    } finally {
      transaction?.close();
    }
  }
}

/** Counts a document in a counter that no condition names. */
function tally(writer: DocumentWriter, collection: string, id: string): StoredDocument {
  writer.upsert('tallies', 'all', {}, 'MERGE', noCounters);
  writer.update('tallies', 'all', [{ kind: 'increment', path: ['n'], by: 1 }], noCounters);
  return writer.upsert(collection, id, { isTallied: true }, 'MERGE', noCounters);
}

function problemOfTally(reader: DocumentReader): string | undefined {
  const documents = ['tickets', 'notes'].flatMap((collection) => [...valuesIn(reader, collection).values()]);
  const tallied = documents.filter(({ isTallied }) => isTallied).length;
  const shown = valuesIn(reader, 'tallies').get('all')?.n ?? 0;
  return shown === tallied ? undefined : `the tally is ${shown}, and ${tallied} documents are counted in it`;
}

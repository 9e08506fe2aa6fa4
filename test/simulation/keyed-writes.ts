/**
 * Clients that send a request with an idempotency key again after every failure, to any replica, until it is answered;
 * and sometimes once more. Its event, and the counter that it raises, tell whether it counted twice or was lost.
 */
import {
  OutcomeUnknownError,
  StoreUnavailableError,
  TidelineError,
  TransactionConflictError,
  TypeMismatchError,
} from '../../common/errors.ts';
import type { RecordedResult } from '../../replica/crdt/delta.ts';
import type { IdempotencyKey } from '../../replica/replica.ts';
import type { EarlierWrite, Request, RequestResult, Transaction } from '../../replica/transaction.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import type { Operation } from './ledger.ts';
import type { Machine, Running } from './machine.ts';
import { checkAnswered, count, writeEvent } from './workload.ts';
import type { World } from './world.ts';

/** One request, however often it is sent. */
interface Keyed {
  readonly operation: Operation;
  readonly key: IdempotencyKey;
  readonly requests: readonly Request<RequestResult>[];
  readonly earlier?: EarlierWrite | undefined;
  /** The names of the documents in the first answer. Every other one must have the same. */
  answer: string | undefined;
}

const noCounters = () => false;

/** @param first the machine to which it is sent first */
export const writeUntilAnswered = (world: World, first: Machine): Promise<void> =>
  sendUntilAnswered(world, first, keyedWrite(world));

export const keyOf = ({ id }: Operation): IdempotencyKey => ({
  key: id.slice(1).padStart(32, '0'),
  fingerprint: '00000000',
});

export async function sendUntilAnswered(world: World, first: Machine, keyed: Keyed): Promise<void> {
  const { random, scheduler } = world;
  const pause = (milliseconds: number) =>
    new Promise<'late'>((resolve) => scheduler.after(milliseconds, () => resolve('late')));
  let machine = first;
  for (let left = random.chance(0.3) ? 2 : 1; left > 0 && world.hasClients; machine = random.pick(world.machines)) {
    const running = machine.serving;
    const sent = running ? send(world, machine, running, keyed) : 'failed';
    const outcome = await Promise.race([sent, pause(random.pick([20, 300, 3_000]))]);
    if (outcome === 'answered') left -= 1;
    await pause(random.within([0, 300]));
  }
}

function keyedWrite({ random, ledger }: World): Keyed {
  const operation = ledger.begin('any', true);
  const counter = `c${random.below(2)}`;
  const by = random.pick([1, 2, -3]);
  const salt = random.below(1_000);
  const order = objectFromJson({ of: operation.id }, 'order');
  return {
    operation,
    key: keyOf(operation),
    requests: [
      (writer) => writeEvent(writer, operation.id, { counter, by }, salt),
      (writer) => count(writer, counter, by),
      (writer, newId) => writer.upsert('orders', newId(), order, 'MERGE', noCounters),
    ],
    answer: undefined,
  };
}

async function send(world: World, machine: Machine, running: Running, keyed: Keyed): Promise<'answered' | 'failed'> {
  const { process, replica } = running;
  const { random, ledger, trace } = world;
  const { operation, key, requests } = keyed;
  let transaction: Transaction | undefined;
  try {
    const begun = await replica.beginOnce(key, keyed.earlier);
    let results: readonly RequestResult[] = [];
    let committed = 'token' in begun ? begun : undefined;
    if (!('token' in begun)) {
      transaction = begun;
      for (const request of requests) {
        results = [...results, transaction.request(request)];
        if (random.chance(0.2)) await process.sleep(random.within([0, 30]));
      }
      if (operation.outcome === 'open') operation.outcome = 'committing';
      committed = await replica.commit(transaction);
    }
    if (!process.isAlive || committed === undefined) return 'failed';
    const { again, token, replay } = committed;
    if (again) results = requests.map((request) => again.request(request));
    again?.close();
    replay?.view.close();
    trace.add(machine.name, () => `answers ${operation.id}${replay ? ', which counted before' : ', by its key'}`);
    ledger.settle(operation, 'answered');
    checkAnswered(world, machine, running, operation);
    ledger.tokens.push({ token, events: [operation.id] });
    const names = replay ? (replay.results ?? []).flatMap(recordedNames) : results.flatMap(namesOf);
    const answer = names.join(', ');
    keyed.answer ??= answer;
    if (answer !== keyed.answer)
      world.violation(machine.name, `answered ${operation.id} with ${answer}, and before with ${keyed.answer}`);
    return 'answered';
  } catch (error) {
    if (process.isAlive && !isExpected(error, machine))
      world.violation(machine.name, `answered ${operation.id} with ${error instanceof Error ? error.stack : error}`);
    trace.add(machine.name, () => `fails ${operation.id}: ${error instanceof Error ? error.message : error}`);
    return 'failed';
  } finally {
    if (process.isAlive) transaction?.close();
  }
}

const namesOf = (result: RequestResult): readonly string[] =>
  [result].flat().map((one) => (typeof one === 'object' && 'collection' in one ? `${one.collection} ${one.id}` : ''));

const recordedNames = (result: RecordedResult): readonly string[] =>
  result.kind === 'IDS' ? result.ids : result.documents.map(({ collection, id }) => `${collection} ${id}`);

/** After each of these the client may send the request again with the same key. */
const isExpected = (error: unknown, { clock }: Machine): boolean =>
  error instanceof StoreUnavailableError ||
  error instanceof OutcomeUnknownError ||
  error instanceof TransactionConflictError ||
  error instanceof TypeMismatchError ||
  (error instanceof TidelineError && error.code === 'HISTORY_UNAVAILABLE' && clock.hasJumped);

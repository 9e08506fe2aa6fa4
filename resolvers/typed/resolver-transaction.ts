/** Runs an app's function in the transaction of a mutation: a shared resolver, or what was passed to `transaction`. */
import type { GuardedWriter } from '../../access/guarded-writer.ts';
import { TransactionConflictError } from '../../common/errors.ts';
import { handled } from '../../common/handled.ts';
import { invariant } from '../../common/invariant.ts';
import { done } from '../../replica/environment/turns.ts';
import type { DocumentKey } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Context } from '../context.ts';
import { type NewId, seeded } from '../device-operation.ts';
import { RequestMemory } from '../request-memory.ts';
import { checking } from './checking-reader.ts';
import { type Footprint, footprintOf, notingWrites } from './footprint.ts';
import { guardWhile } from './hidden-reads.ts';
import type { CallingContext } from './resolver-call.ts';
import { ResolverDocument } from './resolver-documents.ts';
import { shown } from './resolver-writer.ts';
import { outlineOf, valueFrom } from './result-outline.ts';
import { writeTools } from './shared-tools.ts';

export type MutationTools = ReturnType<typeof writeTools>;
type Run = (tools: MutationTools) => unknown;

/**
 * The tools of one run. They read what it has written so far, and count the memory of its own writes.
 * @param merges true: their reads are no checks
 */
export function toolsOf(
  context: CallingContext,
  writer: GuardedWriter,
  newId: NewId,
  merges: boolean,
  footprint?: Footprint,
): MutationTools {
  const { transaction, definitions, device, resolverCall } = context;
  const checks =
    transaction && !merges ? checking(() => writer.checks, transaction.grant, definitions, footprint) : undefined;
  // No device has run such a resolver, so it decides by the present state, unless `optimistic` has named the row.
  const isOwnRemoval = (row: DocumentKey) =>
    resolverCall !== undefined && device !== undefined && writer.checks.isChecked && device.showed(row) === undefined;
  const within = { ...context, ...checks, isOwnRemoval, reader: writer, memory: new RequestMemory() };
  return writeTools(within, writer, newId);
}

/** For a shared resolver. */
export function inTransaction(context: CallingContext, run: Run, merges: boolean): unknown {
  const request = (within: Context, work: Run) => requestAnyResult(within, work, merges);
  return context.resolverCall ? context.resolverCall.transaction(context, run, request) : request(context, run);
}

/** The tool `transaction` of a resolver's context. */
export function transactionOfAnyResult(context: CallingContext, work: Run): unknown {
  if (context.transaction === undefined) throw new TypeError('transaction works in mutations only: read with reader()');
  return inTransaction(context, (tools) => withoutPromise(work(tools)), context.resolverCall?.merges ?? false);
}

function withoutPromise(value: unknown): unknown {
  if (!(value instanceof Promise)) return value;
  void handled(value);
  throw new TypeError('the work of a transaction returned a promise: make it synchronous, and await before it');
}

/** The helper `transaction` of `extend`. Its idempotency key records only documents. */
export function transactionOfDocuments(context: CallingContext, run: Run): unknown {
  if (context.transaction === undefined) throw new Error('custom resolvers can write in mutations only');
  const call = context.resolverCall;
  const request = (within: Context, work: Run) => requestDocuments(within, work, call?.merges ?? false);
  return call ? call.transaction(context, run, request) : request(context, run);
}

const stored = (own: ResolverDocument): StoredDocument => ResolverDocument.typed(own).document;

function requestDocuments(context: Context, run: Run, merges: boolean): unknown {
  const result = request(context, merges, (tools) => {
    const written = run(tools);
    if (written instanceof ResolverDocument) return stored(written);
    if (Array.isArray(written)) return written.map(stored);
    throw new Error('the function of a transaction must return a document or a list of documents, and no promise');
  });
  return 'state' in result ? shown(result, context) : result.map((document) => shown(document, context));
}

/** What each run has returned, by the result of its request. An execution after the commit finds the value here. */
const valuesByResult = new WeakMap<object, unknown>();

/** A request may return only documents or texts, so one request gives the documents, and a second the rest. */
function requestAnyResult(context: Context, run: Run, merges: boolean): unknown {
  const { transaction, resultSeal } = context;
  let latestText = '';
  let runs = 0;
  const documents = request(context, merges, (tools) => {
    const value = run(tools);
    const { documents: own, json } = outlineOf(value);
    runs += 1;
    // The commit compares the texts of two runs, so a value without JSON must count as changed.
    latestText = json === undefined ? `run ${runs}` : (resultSeal?.seal(json) ?? json);
    const result = own.map(stored);
    valuesByResult.set(result, value);
    return result;
  });
  const [text = ''] = transaction?.request(() => [latestText]) ?? [];
  if (valuesByResult.has(documents)) return valuesByResult.get(documents);
  const stillSeen = documents.map((document) => shown(document, context));
  return valueFrom(resultSeal?.open(text), stillSeen);
}

function request<Result extends StoredDocument | readonly StoredDocument[]>(
  context: CallingContext,
  merges: boolean,
  run: (tools: MutationTools) => Result,
): Result {
  const { transaction, device } = context;
  invariant(transaction !== undefined, 'a mutation has a transaction');
  const footprint = footprintOf(context);
  const write = (writer: GuardedWriter, newId: NewId) => {
    let isRunning = true;
    const guardOf = guardWhile(() => isRunning || (context.resolverCall?.isRunning ?? false));
    try {
      const tools = toolsOf({ ...context, guardOf }, writer, newId, merges, footprint);
      return writer.atomically(() => run(notingWrites(tools, footprint)));
    } finally {
      isRunning = false;
    }
  };
  try {
    return transaction.request(seeded(device, write));
  } catch (error) {
    // The resolver may catch this error and act on it. If the commit runs the writes again, this one must fail again.
    transaction.verify((writer) => done(expectFailure(() => write(writer, () => 'unsaved'))));
    throw error;
  }
}

function expectFailure(write: () => unknown): void {
  try {
    write();
  } catch {
    return;
  }
  throw new TransactionConflictError('the resolver has failed on a state that has changed since: send it again');
}

/** The helper `shared`, which runs a shared resolver at the server. */
import type { GraphQLFieldResolver } from 'graphql';
import type { GuardedWriter } from '../../access/guarded-writer.ts';
import { handled } from '../../common/handled.ts';
import { invariant } from '../../common/invariant.ts';
import type { Context } from '../context.ts';
import { withCounts } from '../counts.ts';
import { type NewId, seeded } from '../device-operation.ts';
import { effectCheckOf } from '../effect-check.ts';
import { RequestMemory } from '../request-memory.ts';
import { withInfo } from './resolver-info.ts';
import { shown } from './resolver-writer.ts';
import { outlineOf, valueFrom } from './result-outline.ts';
import { readTools, type SharedResolver, settledValue, writeTools } from './shared-tools.ts';
import { writeLogger } from './write-log.ts';

const sharedResolvers = new WeakMap<object, SharedResolver>();

/** The app's function, if `shared` has made the resolver. */
export const sharedFunctionOf = (resolve: unknown): SharedResolver | undefined =>
  typeof resolve === 'function' ? sharedResolvers.get(resolve) : undefined;

export const isSharedResolver = (resolve: unknown): boolean => sharedFunctionOf(resolve) !== undefined;

export function shared(resolver: SharedResolver): GraphQLFieldResolver<unknown, Context> {
  if (typeof resolver !== 'function')
    throw new TypeError(`shared got ${typeof resolver}: pass a function, such as resolvers.Query.me`);
  const resolve: GraphQLFieldResolver<unknown, Context> = (source, args, context, info) => {
    const { parentType, fieldName, schema } = info;
    const isMutation = parentType === schema.getMutationType();
    const parent = isMutation || parentType === schema.getQueryType() ? undefined : source;
    const informed = withInfo(resolver, isMutation ? 'Mutation' : parentType.name, fieldName);
    const run = (tools: object) => settledValue(informed(parent, args, tools), `${parentType.name}.${fieldName}`);
    if (!isMutation) return run(reportingTools(context, parent));
    if (context.device) effectCheckOf(context.device)?.noteShared(context.device.responseKey);
    return inTransaction(context, run);
  };
  sharedResolvers.set(resolve, resolver);
  return resolve;
}

function reportingTools(context: Context, parent: unknown): object {
  const { countReport } = context;
  const tools = readTools(context, parent);
  return countReport ? withCounts(tools, (call) => countReport.count(call)) : tools;
}

/** The `transaction` of `serverResolvers`. Its work gets the tools of a shared mutation, and may return any value. */
export function transactionOfAnyResult(context: Context, work: (tools: object) => unknown): unknown {
  if (context.transaction === undefined) throw new TypeError('transaction works in mutations only: read with reader()');
  return inTransaction(context, (tools) => {
    const value = work(tools);
    if (!(value instanceof Promise)) return value;
    void handled(value);
    throw new TypeError('the work of a transaction returned a promise: make it synchronous, and await before it');
  });
}

/** What each run has returned, by the result of its request. An execution after the commit finds the value here. */
const valuesByResult = new WeakMap<object, unknown>();

/** A request may return only documents or texts, so one request gives the documents, and a second the rest. */
function inTransaction(context: Context, run: (tools: object) => unknown): unknown {
  const { transaction, device, resultSeal } = context;
  invariant(transaction !== undefined, 'a mutation has a transaction');
  const logged = writeLogger(context);
  let latestText = '';
  let runs = 0;
  const write = (writer: GuardedWriter, newId: NewId) => {
    const tools = writeTools({ ...context, reader: writer, memory: new RequestMemory() }, writer, newId);
    const value = writer.atomically(() => run(logged(tools)));
    const { documents, json } = outlineOf(value);
    runs += 1;
    // The commit compares the texts of two runs, so a value without JSON must count as changed.
    latestText = json === undefined ? `run ${runs}` : (resultSeal?.seal(json) ?? json);
    valuesByResult.set(documents, value);
    return documents;
  };
  const documents = transaction.request(seeded(device, write));
  const [text] = transaction.request(() => [latestText] as const);
  if (valuesByResult.has(documents)) return valuesByResult.get(documents);
  const stillSeen = documents.map((document) => shown(document, context));
  return valueFrom(resultSeal?.open(text), stillSeen);
}

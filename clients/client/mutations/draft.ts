/** Runs a mutation on the device, and makes from that the record for the outbox and the device's result. */
import { syncLimits } from '../../../common/limits/devices.ts';
import { aliasPrefix } from '../../../common/operation-names.ts';
import type { EditMoment } from '../../connection/moments.ts';
import { finalErrors, RequestError } from '../../connection/request-error.ts';
import type { QueuedOperation, Trial } from '../../device/engine-types.ts';
import { sameJson } from '../../device/results.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { presentClaims } from '../../outbox/write-claims.ts';
import type { ClientRequest } from '../api/requests.ts';
import { resultFrom } from '../api/results.ts';
import { rootNodesOf } from '../api/syntax.ts';
import type { OperationOptions, Result } from '../api/types.ts';
import { patienceMilliseconds } from '../link/server-operations.ts';
import { type OperationWrite, operationIn } from '../queue/operation-queue.ts';
import type { SeenByMutation } from '../seen/seen-state.ts';
import type { MutationDefaults, MutationDevice, MutationSession } from './host.ts';
import type { Wait } from './transitions.ts';

/** One call of `execute` or `retry`. Its options are checked, and include the client's defaults. */
export interface Call extends Pick<OperationOptions, 'basedOn' | 'onShown'>, MutationDefaults {
  readonly request: ClientRequest;
  /** Names the mutation in the outbox and in `extensions.id`. */
  readonly key: string;
  /** New ids derive from it. A retry keeps it, because later mutations may name those ids. */
  readonly seed: string;
  /** The refused mutation that this one retries. */
  readonly replaced: OutboxWrite | undefined;
}

/** A mutation that the device has run, but neither shown nor stored. */
export interface Draft {
  readonly operation: ClientRequest & QueuedOperation;
  readonly trial: Trial;
  readonly seen: SeenByMutation;
  readonly moment: EditMoment;
}

const outboxFull = `the device has ${syncLimits.operations} unsent mutations, which is its limit: go online first`;

/** Whether the server refused a write because it would have replaced a change that its user had not seen. */
export const hasUnseenChanges = (write: OutboxWrite | undefined): boolean =>
  write?.state === 'refused' && write.errors?.[0]?.extensions?.code === 'PRECONDITION_FAILED';

export function seenBy({ request, replaced, basedOn }: Call, trial: Trial, { seen }: MutationSession): SeenByMutation {
  if (hasUnseenChanges(replaced)) return seen.byInsistingMutation(request, trial);
  return seen.byMutation(request, trial, basedOn);
}

/**
 * Chooses the keys of a mutation. One that the site had accepted and then lost may still arrive from a disconnected
 * replica. So an unchanged retry reuses its idempotency key, and only one of the two is committed.
 */
export function keysOf({ key, replaced, request }: Call): Pick<OutboxWrite, 'key' | 'originalKey' | 'generation'> {
  if (replaced?.acceptedAt === undefined) return { key };
  const { query, variables } = operationIn(replaced);
  if (query !== request.body.query || !sameJson(variables, request.body.variables)) return { key };
  return { key, originalKey: replaced.originalKey ?? replaced.key, generation: replaced.generation ?? 0 };
}

const needsServer = ({ waitFor }: Call, trial: Trial) => waitFor === 'server' || trial.kind !== 'answered';

/** @throws {RequestError} the outbox is full */
export function writeOf(call: Call, draft: Draft, { session, later, formerUser }: MutationDevice): OperationWrite {
  const { shown, queue } = session;
  const { operation, trial, seen } = draft;
  const { body, seed, files } = operation;
  if (shown.operationCount >= syncLimits.operations)
    throw new RequestError(finalErrors('PAYLOAD_TOO_LARGE', outboxFull));
  // A mutation that has waited for a probe is dated now, when the device is known to be connected.
  const moment = trial.result.errors ? queue.outbox.moment() : draft.moment;
  const order = queue.outbox.now();
  const awaitedUntil = needsServer(call, trial) && trial.effects ? order + patienceMilliseconds : undefined;
  // The user may see a row that the device lacks: in an answer of the server, or in a form that is still open.
  const isUnseen = (row: string) => call.replaced !== undefined || !seen.unsynced.has(row);
  const absent = call.basedOn === undefined ? trial.rows?.absent.filter(isUnseen) : [];
  const rows = trial.rows && { ...trial.rows, absent: absent ?? [] };
  const device = {
    seed,
    matched: trial.matched,
    rows,
    effects: trial.effects,
    // A form may show older values than the device has now.
    replaced: call.basedOn === undefined ? trial.replaced?.filter(({ digests }) => digests.length > 0) : undefined,
    ...(trial.numbers && { numbers: trial.numbers }),
  };
  const needsFootprint = files || later.hasUnsentFiles || session.mayMove;
  const footprint = needsFootprint ? shown.engine?.footprintOf(operation) : undefined;
  const hasNoEffect = session.mayMove && !footprint && !shown.engine?.hasEffect(operation);
  const write = queue.writeOf(
    { body: { ...body, extensions: { ...body.extensions, device } }, headers: operation.headers },
    { ...seen.basis, writtenAt: moment.date, moment, awaitedUntil },
    order,
    needsFootprint ? { files, footprint, ...(hasNoEffect && { hasNoEffect }) } : {},
  );
  const claims = presentClaims(queue.outbox.connection, session.store.copy.manifest?.manifest);
  return {
    ...write,
    claims: { ...claims },
    ...keysOf(call),
    ...(formerUser && { formerUser }),
    ...queue.creations.useOf(call.key, trial, () => shown.engine?.namedBy(operation) ?? []),
  };
}

export function waitOf(call: Call, { trial }: Draft, { store }: MutationSession): Wait {
  const { waitFor, replaced, listRefusals } = call;
  const { key, originalKey = key } = keysOf(call);
  const hasData = trial.result.errors === undefined;
  const { data, missing } = hasData ? { data: trial.result.data, missing: trial.holes } : nullsFor(call.request);
  const extensions = {
    ...trial.result.extensions,
    // The transaction has no id before its commit, so `undo` takes this alias (V31).
    ...(store.copy.manifest?.manifest.canUndo && { causality: { transaction: aliasPrefix + originalKey } }),
    ...((waitFor === 'server' || missing) && { pending: true }),
    ...(missing && { missing }),
  };
  const limit = hasData || waitFor === 'server' ? 'patience' : 'verdict';
  return {
    guess: resultFrom('device', { data, extensions }),
    until: needsServer(call, trial) ? limit : 'stored',
    // The caller may have left the page when its refusal arrives, and the client cannot tell.
    listsRefusal: replaced !== undefined || listRefusals,
  };
}

/** Stands in if the device has no result. Relay and urql throw if a result has neither data nor errors. */
function nullsFor({ document, operationName }: ClientRequest): { data: Result['data']; missing: Result['errors'] } {
  const data: Record<string, string | null> = {};
  for (const { name, alias = name } of rootNodesOf(document, operationName))
    data[alias.value] = name.value === '__typename' ? 'Mutation' : null;
  const [error] = finalErrors('NOT_SYNCED', 'the mutation is queued, and only the server has its result');
  const keys = Object.keys(data).filter((key) => data[key] === null);
  return { data, missing: error && keys.map((key) => ({ ...error, path: [key] })) };
}

/** Checks a scope of the subscription `sync`, and opens it. */
import { checkQuery } from '../../access/sight.ts';
import { shortHash, textOf } from '../../access/text.ts';
import { asError } from '../../common/as-error.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { completeFilter } from '../../definitions/non-null.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { Context } from '../context.ts';
import { prepare } from '../live.ts';
import { liveBy } from '../typed/subscriptions.ts';
import type { Absences } from './absences.ts';
import { checkedSummary } from './comparison.ts';
import { standingOf } from './device-versions.ts';
import { checkWindowSets } from './each-input.ts';
import { scopeError } from './scope-error.ts';
import type { CheckedScope, Start } from './scope-feed.ts';
import { type ScopePlan, type ScopeSchema, scopePlanOf } from './scope-plans.ts';
import type { Sights } from './scope-sight.ts';
import type { SyncSource } from './sync-source.ts';
import { decodeSyncToken, type ScopeHashes, type SyncToken, scopeHashCharacters } from './sync-token.ts';
import type { Window } from './window-edits.ts';

export type Optional<Value> = Value | null | undefined;

export interface ScopeInput {
  readonly key: string;
  readonly collection: string;
  readonly where?: unknown;
  readonly orderBy?: unknown;
  readonly first?: Optional<number>;
  readonly formerFirst?: Optional<number>;
  readonly after?: Optional<string>;
  readonly anew?: Optional<boolean>;
  readonly summary?: unknown;
}

/** What the scopes of one request have in common. */
export interface ScopeRequest {
  readonly context: Context;
  readonly schema: ScopeSchema;
  /** For a scope without a token of its own. */
  readonly after: SyncToken | undefined;
  readonly absences: Absences;
  readonly sights: Sights;
}

function checkWindow({ orderBy, first }: ScopeInput): void {
  const most = syncLimits.windowRows;
  if (first == null ? orderBy != null : first < 1 || first > most)
    throw new BadUserInputError('first', `a window has 1 to ${most} rows: give their number, or leave orderBy out too`);
}

/**
 * A deploy may give the same `orderBy` another meaning, so a window's hash has the order itself. It may also change
 * which documents are complete.
 */
function hashesOf(
  { key, collection, where }: ScopeInput,
  definition: CollectionDefinition,
  window: Window | undefined,
  sight: string,
): ScopeHashes {
  const meanings = [window, completeFilter(definition)?.index].filter((part) => part !== undefined);
  const hash = shortHash(textOf([key, collection, where, ...meanings])).slice(0, scopeHashCharacters);
  return { hash, sight: shortHash(hash + sight).slice(0, scopeHashCharacters) };
}

/** @throws {BadUserInputError} @throws {ReplicaBehindError} */
async function startOf(
  scope: ScopeInput,
  after: SyncToken | undefined,
  { isLoad }: SyncSource,
  context: Context,
): Promise<Start> {
  if (scope.summary != null) {
    if (!isLoad) throw new BadUserInputError('summary', 'only a load compares rows: pass `mode: "LOAD"`');
    return { kind: 'summary', summary: checkedSummary(scope.summary) };
  }
  const token = scope.after == null ? after : decodeSyncToken(scope.after);
  if (scope.anew || token === undefined) return { kind: 'nothing' };
  if (token !== after) await standingOf(token.version, context);
  return { kind: 'token', token };
}

/** @throws {BadUserInputError} @throws {ForbiddenError} */
function checkedDefinition({ key, collection }: ScopeInput, context: Context): CollectionDefinition {
  context.documents?.checkScope(context.principal, collection, key);
  const definition = context.definitions.get(collection);
  if (definition !== undefined && definition.api !== false) return definition;
  const name = JSON.stringify(collection.slice(0, documentLimits.collectionCharacters));
  throw new BadUserInputError('collection', `the typed API has no collection ${name}: name a defined one`);
}

/** The plan with the key of one device and the rights of its user. */
function checkedScope(input: ScopeInput, plan: ScopePlan, edits: EditSource, sights: Sights): CheckedScope {
  const { key, formerFirst } = input;
  const { definition, among, shape, window, windows } = plan;
  const { filter, openList } = edits;
  const seen = sights.of(definition, plan.queries) + (among ? textOf(among) : '');
  const hasGrown = window && formerFirst && formerFirst > 0 && formerFirst < window.first;
  const former = hasGrown
    ? { ...hashesOf(input, definition, { ...window, first: formerFirst }, seen), first: formerFirst }
    : undefined;
  const { hash, sight } = hashesOf(input, definition, shape, seen);
  return { key, hash, sight, plan, definition, filter, openList, window, windows, former };
}

/** Where the edits of a scope come from: an unordered copy with a filter, or a live list. */
interface EditSource extends Pick<CheckedScope, 'filter' | 'openList'> {
  /** Makes the list fast to open, until it is disposed. */
  readonly prepared?: Disposable;
}

/** For a single window, and for a filter that reads other documents with the user's rights. */
async function personalEdits({ key }: ScopeInput, plan: ScopePlan, context: Context): Promise<EditSource> {
  const { window } = plan;
  const query = { where: plan.where, ...(window && { orderBy: plan.orderBy, first: window.first + 1 }) };
  const live = await context.turns.run(liveBy(plan.definition, query, context, false, plan.among));
  for (const { collection } of live.sources) context.documents?.checkScope(context.principal, collection, key);
  if (window === undefined && live.sources.length === 0) return { filter: live.definition.filter, openList: undefined };
  const prepared = await prepare(context, context.replica.prepareLive(live.definition), live.sources);
  return { filter: undefined, openList: live.open, prepared };
}

/** @returns the start with what the user has missed, if the token can tell */
function* preparedCopy({ definition, filter }: CheckedScope, start: Start, request: ScopeRequest): Steps<Start> {
  const collection = definition.name;
  request.context.replica.keepRuleHistory(collection);
  if (start.kind !== 'token' || !start.token.isWhole) return start;
  const { token } = start;
  return { kind: 'token', token, missed: yield* request.absences.prepare({ collection, filter }, token.version) };
}

/** @throws {BadUserInputError} the order names a hidden field, or the sync would have too many windows */
function checkWindows({ definition, windows }: ScopePlan, source: SyncSource): void {
  if (windows === undefined) return;
  checkQuery(source.replica.rights, { collection: definition.name, filter: undefined, order: windows.order });
  checkWindowSets([windows, ...source.scopes.flatMap((other) => other.windows ?? [])]);
}

export async function addScope(source: SyncSource, input: ScopeInput, request: ScopeRequest): Promise<void> {
  const { context, schema, after, sights } = request;
  try {
    const definition = checkedDefinition(input, context);
    checkWindow(input);
    await context.turns.run(context.replica.awaitRuleIndexes(definition.name));
    const start = await startOf(input, after, source, context);
    const plan = await context.turns.run(scopePlanOf(definition, input, context, schema));
    checkWindows(plan, source);
    const edits: EditSource = plan.copied
      ? { filter: plan.copied.filter, openList: undefined }
      : await personalEdits(input, plan, context);
    using _ = edits.prepared;
    const scope = checkedScope(input, plan, edits, sights);
    await source.add(scope, scope.openList ? start : await context.turns.run(preparedCopy(scope, start, request)));
  } catch (error) {
    throw scopeError(asError(error), input.key);
  }
}

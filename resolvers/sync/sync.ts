/** Resolver of the subscription `sync`: many scopes with one token, for devices. docs/internals/device-sync.md */
import { authorOf, clientHashOf } from '../../access/author.ts';
import { storedKeyOf } from '../../access/operation-keys.ts';
import { shortHash, textOf } from '../../access/text.ts';
import { asError } from '../../common/as-error.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { completeFilter } from '../../definitions/non-null.ts';
import { each } from '../../replica/environment/turns.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Context } from '../context.ts';
import { prepare, waitForAfter } from '../live.ts';
import { PrivateSource } from '../streams.ts';
import type { TypedInput } from '../typed/filters.ts';
import { liveBy } from '../typed/subscriptions.ts';
import { scopeError } from './scope-error.ts';
import { type SyncEvent, SyncSource } from './sync-source.ts';
import { decodeSyncToken, type SyncToken, scopeHashCharacters } from './sync-token.ts';
import type { Window } from './window-edits.ts';

type Optional<Value> = Value | null | undefined;

export interface ScopeInput {
  readonly key: string;
  readonly collection: string;
  readonly where?: unknown;
  readonly orderBy?: unknown;
  readonly first?: Optional<number>;
  readonly formerFirst?: Optional<number>;
}

export interface SentOperationInput {
  readonly key: string;
  readonly since?: Optional<string>;
}

export interface SyncArguments {
  readonly scopes: readonly ScopeInput[];
  readonly after?: Optional<string>;
  readonly atLeast?: Optional<string>;
  readonly client?: Optional<string>;
  readonly sent?: Optional<readonly SentOperationInput[]>;
  readonly mutations?: Optional<readonly string[]>;
}

/** What only the schema knows. */
export interface SyncSchema {
  /** @throws {BadUserInputError} */
  typedWhere(definition: CollectionDefinition, where: unknown): TypedInput | undefined;
  /** @throws {BadUserInputError} */
  typedOrderBy(definition: CollectionDefinition, orderBy: unknown): readonly TypedInput[] | undefined;
  /** Undefined if the device has it, or does not ask. */
  manifest(): object | undefined;
}

/** A key that is found takes a fraction of a millisecond. */
const keysAtOnce = 8;

/** @throws {BadUserInputError} @throws {ReplicaBehindError} */
export async function openSync(args: SyncArguments, context: Context, schema: SyncSchema) {
  const { principal, replica, turns } = context;
  checkArguments(args);
  const after = args.after == null ? undefined : decodeSyncToken(args.after);
  await waitForAfter(replica, after?.version);
  await waitForAfter(replica, args.atLeast);
  const client = args.client == null ? undefined : clientHashOf(principal, args.client);
  const source = new SyncSource(context, client, { keySalt: authorOf(principal), manifest: schema.manifest() });
  const unlessOpened = { [Symbol.dispose]: () => void (source.isOpen || source[Symbol.dispose]()) };
  try {
    for (const scope of args.scopes) await addScope(source, scope, after, context, schema);
    const lookUp = ({ key, since }: SentOperationInput) =>
      source.lookUp(storedKeyOf(principal, key), since == null ? undefined : Number(since));
    await turns.run(each(args.sent ?? [], lookUp, keysAtOnce));
  } catch (error) {
    source[Symbol.dispose]();
    throw error;
  }
  return new PrivateSource<SyncEvent>(undefined, (listener) => source.open(listener), unlessOpened);
}

function checkArguments({ scopes, sent, mutations, atLeast }: SyncArguments): void {
  const checkLength = (name: string, list: Optional<readonly unknown[]>, most: number) => {
    if (list && list.length > most) throw new BadUserInputError(name, `may have at most ${most} members`);
  };
  checkLength('scopes', scopes, syncLimits.scopes);
  checkLength('sent', sent, syncLimits.operations);
  checkLength('mutations', mutations, syncLimits.customMutations);
  const keys = new Set(scopes.map(({ key }) => key).filter((key) => /^[\w-]{1,64}$/.test(key)));
  if (keys.size < scopes.length)
    throw new BadUserInputError('scopes', 'give each scope a key of its own, of 1 to 64 letters and digits');
  if (sent?.some(({ since }) => since != null && !/^\d{1,15}$/.test(since)))
    throw new BadUserInputError(
      'sent',
      'has a `since` that is no stamp: pass the one that the operation was sent with',
    );
  if (atLeast != null) decodeToken(atLeast, 'atLeast');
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
function hashOf(
  { key, collection, where }: ScopeInput,
  definition: CollectionDefinition,
  window: Window | undefined,
): string {
  const meanings = [window, completeFilter(definition)?.index].filter((part) => part !== undefined);
  return shortHash(textOf([key, collection, where, ...meanings])).slice(0, scopeHashCharacters);
}

async function addScope(
  source: SyncSource,
  scope: ScopeInput,
  after: SyncToken | undefined,
  context: Context,
  schema: SyncSchema,
): Promise<void> {
  const { key, collection, where, orderBy, first, formerFirst } = scope;
  const checkTrusted = (name: string) => context.documents?.checkScope(context.principal, name, key);
  try {
    checkTrusted(collection);
    const definition = context.definitions.get(collection);
    if (definition === undefined || definition.api === false) {
      const name = JSON.stringify(collection.slice(0, documentLimits.collectionCharacters));
      throw new BadUserInputError('collection', `the typed API has no collection ${name}: name a defined one`);
    }
    checkWindow(scope);
    const query = {
      where: schema.typedWhere(definition, where),
      orderBy: schema.typedOrderBy(definition, orderBy),
      first: first && first + 1,
    };
    const live = await context.turns.run(liveBy(definition, query, context, false));
    for (const followed of live.sources) checkTrusted(followed.collection);
    const window = first ? { order: live.definition.order, first } : undefined;
    const isList = window !== undefined || live.sources.length > 0;
    using _ = isList ? await prepare(context, context.replica.prepareLive(live.definition), live.sources) : undefined;
    const hasGrown = window && formerFirst && formerFirst > 0 && formerFirst < window.first;
    const former = hasGrown
      ? { hash: hashOf(scope, definition, { ...window, first: formerFirst }), first: formerFirst }
      : undefined;
    const [filter, openList] = isList ? [undefined, live.open] : [live.definition.filter, undefined];
    source.add({ key, hash: hashOf(scope, definition, window), definition, filter, openList, window, former }, after);
  } catch (error) {
    throw scopeError(asError(error), key);
  }
}

/**
 * Resolver of the subscription `sync`: many scopes with one token, for devices.
 *
 * See docs/internals/formats.md, section "The sync".
 */
import { authorOf, clientHashOf } from '../../access/author.ts';
import { storedKeyOf } from '../../access/operation-keys.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { memoized } from '../../common/memoized.ts';
import { definedFields } from '../../definitions/values.ts';
import { each } from '../../replica/environment/turns.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Context } from '../context.ts';
import { PrivateSource } from '../streams.ts';
import { Absences } from './absences.ts';
import { AwaitedTokens, type Standing, standingOf, verifiedStandingOf } from './device-versions.ts';
import type { SyncMode } from './rows.ts';
import { addScope, type Optional, type ScopeInput } from './scope-input.ts';
import type { ScopeSchema } from './scope-plans.ts';
import { Sights } from './scope-sight.ts';
import { type SyncEvent, SyncSource } from './sync-source.ts';
import { decodeSyncToken, type SyncToken } from './sync-token.ts';

export interface SentOperationInput {
  readonly key: string;
  readonly since?: Optional<string>;
}

export interface SyncArguments {
  readonly scopes: readonly ScopeInput[];
  readonly after?: Optional<string>;
  readonly atLeast?: Optional<string>;
  readonly answered?: Optional<readonly string[]>;
  readonly client?: Optional<string>;
  readonly sent?: Optional<readonly SentOperationInput[]>;
  readonly mutations?: Optional<readonly string[]>;
  readonly manifest?: Optional<string>;
  readonly mode?: Optional<string>;
  readonly name?: Optional<string>;
  readonly amends?: Optional<string>;
  readonly without?: Optional<readonly string[]>;
}

export interface SyncSchema extends ScopeSchema {
  readonly asksForManifest: boolean;
  /** Undefined if the device has the manifest for scopes of these collections. */
  manifest(collections: readonly string[]): object | undefined;
}

/** A key that is found takes a fraction of a millisecond. */
const keysAtOnce = 8;

/** The open syncs of a replica that have a name. An amendment takes its sync out while it runs. */
const namedSyncsOf = memoized((_keys: Context['replica']['keys']) => new Map<string, SyncSource>());

/** Only the same user with the same rights finds a sync again. */
const privateName = ({ principal, replica }: Context, name: string) =>
  `${clientHashOf(principal, name)} ${replica.rights.key}`;

/** @throws {BadUserInputError} @throws {ReplicaBehindError} */
export async function openSync(args: SyncArguments, context: Context, schema: SyncSchema) {
  checkArguments(args);
  const source = await (args.amends == null
    ? sourceOf(args, context, schema)
    : amend(args.amends, args, context, schema));
  const unlessOpened = { [Symbol.dispose]: () => void (source.isOpen || source[Symbol.dispose]()) };
  return new PrivateSource<SyncEvent>(undefined, (listener) => source.open(listener), unlessOpened);
}

async function sourceOf(args: SyncArguments, context: Context, schema: SyncSchema): Promise<SyncSource> {
  const { principal, replica, turns } = context;
  const mode = checkedMode(args.mode);
  const after = args.after == null ? undefined : decodeSyncToken(args.after);
  const [standing, answers] = await Promise.all([
    after && standingOf(after.version, context),
    answersOf(args, context),
  ]);
  const named = namedSyncsOf(replica.keys);
  const name = args.name == null || mode === 'LOAD' ? undefined : privateName(context, args.name);
  const manifest = schema.asksForManifest ? schema.manifest(args.scopes.map((one) => one.collection)) : undefined;
  const source = new SyncSource(context, {
    client: args.client == null ? undefined : clientHashOf(principal, args.client),
    mode,
    opening: { keySalt: authorOf(principal), manifest, unreachable: answers.lost },
    lost: standing === 'lost' && mode !== undefined ? after : undefined,
    awaited: answers.awaited.length > 0 ? new AwaitedTokens(replica.otherSites, answers.awaited) : undefined,
    disposed: name === undefined ? undefined : forgetting(named, name),
  });
  if (source.isDeferred) return source;
  try {
    await addScopes(source, args.scopes, after, context, schema);
    const lookUp = ({ key, since }: SentOperationInput) =>
      source.lookUp(storedKeyOf(principal, key), since == null ? undefined : Number(since));
    await turns.run(each(args.sent ?? [], lookUp, keysAtOnce));
  } catch (error) {
    source[Symbol.dispose]();
    throw error;
  }
  if (name !== undefined) named.set(name, source);
  return source;
}

async function addScopes(
  source: SyncSource,
  scopes: readonly ScopeInput[],
  after: SyncToken | undefined,
  context: Context,
  schema: ScopeSchema,
): Promise<void> {
  using absences = new Absences(context.replica);
  const request = { context, schema, after, absences, sights: new Sights(context) };
  for (const scope of scopes) await addScope(source, scope, request);
}

/**
 * Sorts the tokens of a device's accepted mutations by whether the site has them (V39). It waits for those that can
 * still arrive.
 * @throws {ReplicaBehindError}
 */
async function answersOf(args: SyncArguments, context: Context): Promise<Record<Standing, readonly string[]>> {
  const { atLeast } = args;
  const tokens = [...new Set(args.answered)];
  // The answered tokens are waited for below, so `atLeast` needs a wait of its own only if it is not among them.
  if (atLeast != null && !tokens.includes(atLeast)) await standingOf(atLeast, context);
  const standings = await Promise.all(tokens.map((token) => verifiedStandingOf(token, context)));
  const those = (standing: Standing) => tokens.filter((_, place) => standings[place] === standing);
  return { reached: those('reached'), awaited: those('awaited'), lost: those('lost') };
}

/** A closure within `sourceOf` would keep the whole request in memory. */
const forgetting = (named: Map<string, SyncSource>, name: string) => () => void named.delete(name);

/** Changes the scopes of an open sync. @returns a source whose only event confirms that */
async function amend(given: string, args: SyncArguments, context: Context, schema: SyncSchema): Promise<SyncSource> {
  const named = namedSyncsOf(context.replica.keys);
  const name = privateName(context, given);
  const source = named.get(name);
  const refusal = (problem: string) => new BadUserInputError('amends', `${problem}: subscribe again with all scopes`);
  if (!source?.isOpen) throw refusal('this replica has no open sync of that name, or is still amending it');
  const without = args.without ?? [];
  const kept = source.scopes.filter(({ key }) => !without.includes(key));
  const scopes = [...kept.map(({ key, definition }) => ({ key, collection: definition.name })), ...args.scopes];
  checkArguments({ scopes });
  if (args.manifest != null && schema.manifest(scopes.map(({ collection }) => collection)))
    throw refusal('these scopes need another manifest');
  // L81. Only the opening request decides whether events are compressed, and an edge has the values of its order.
  if (args.scopes.some(({ collection, orderBy }) => orderBy != null && ordersBySecret(context, collection, orderBy)))
    throw refusal('a window in the order of a guarded field cannot join');
  named.delete(name);
  source.remove(without);
  await addScopes(source, args.scopes, undefined, context, schema);
  if (!source.hasEnded) named.set(name, source);
  return new SyncSource(context, {
    client: undefined,
    mode: 'LOAD',
    opening: { keySalt: undefined, manifest: undefined },
  });
}

function ordersBySecret({ definitions }: Context, collection: string, orderBy: unknown): boolean {
  const definition = definitions.get(collection);
  const order = JSON.stringify(orderBy);
  const fields = definition ? definedFields(definition) : [];
  return fields.some(({ path, field }) => field.read !== undefined && order.includes(`"${path[0]}`));
}

function checkArguments({ scopes, sent, mutations, atLeast, answered, without }: SyncArguments): void {
  const checkLength = (name: string, list: Optional<readonly unknown[]>, most: number) => {
    if (list && list.length > most) throw new BadUserInputError(name, `may have at most ${most} members`);
  };
  checkLength('scopes', scopes, syncLimits.scopes);
  checkLength('without', without, syncLimits.scopes);
  checkLength('sent', sent, syncLimits.operations);
  checkLength('answered', answered, syncLimits.answeredTokens);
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
  for (const token of answered ?? []) decodeToken(token, 'answered');
}

function checkedMode(mode: Optional<string>): SyncMode | undefined {
  if (mode == null || mode === 'LOAD' || mode === 'LIVE' || mode === 'LOAD_LIVE') return mode ?? undefined;
  throw new BadUserInputError('mode', 'must be "LOAD", "LIVE" or "LOAD_LIVE", or be left out');
}

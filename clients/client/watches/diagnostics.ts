/** Tells a developer what the device holds, and why the server answers a query. It is loaded on demand. */
import { getOperationAST } from 'graphql';
import type { LocalAnswer, Trial, Uncovered } from '../../device/engine-types.ts';
import { entryOf } from '../../device/keyed.ts';
import { isAddressOfCount } from '../../device/values/counts.ts';
import type { ServerValues } from '../../device/values/server-values.ts';
import type { InspectedScope, InspectedWatch, Inspection } from '../api/inspection.ts';
import type { ClientRequest } from '../api/requests.ts';
import { rootFieldsOf } from '../api/syntax.ts';
import type { ReadSession } from './device.ts';

const guide = 'See docs/clients/inspect.md.';

const nameOf = ({ document, operationName }: ClientRequest): string | undefined =>
  getOperationAST(document, operationName)?.name?.value;

const anyCounts: ServerValues = { at: (address) => (isAddressOfCount(address) ? 1 : undefined) };

/** The answer without the server's values, except for counts: `autoSync` keeps the rows beside them live. */
const localAnswerTo = ({ shown, autoSync }: ReadSession, request: ClientRequest) =>
  shown.query({ ...request, values: autoSync && anyCounts });

/** Begins each of the engine's messages with the fields that it is about. */
function placedMessagesOf({ reasons, offline, merged }: Uncovered): readonly string[] {
  const placesByMessage = new Map<string, Set<string>>();
  for (const { message, path = [] } of merged?.result.errors ?? [])
    entryOf(placesByMessage, message, () => new Set()).add(path.filter((key) => typeof key === 'string').join('.'));
  const messages = reasons ?? offline.errors?.map(({ message }) => message) ?? [];
  return messages.map((message) => {
    const places = placesByMessage.get(message);
    return places ? `${[...places].join(', ')}: ${message}` : message;
  });
}

/** The engine's messages tell a user to go online. A developer gets the options that would mend the query instead. */
function reasonsOf(
  { autoSync }: ReadSession,
  request: ClientRequest,
  answer: LocalAnswer | undefined,
): readonly string[] {
  if (answer?.kind !== 'uncovered') return [];
  const keeping = autoSync ? 'autoSync keeps its last value' : 'set autoSync to keep its last value';
  const remedy =
    `${keeping}. The device runs a custom field that is in the option resolvers and has no directive, ` +
    'and a generated query once its collection has access.read';
  const reasons = placedMessagesOf(answer).map((message) => message.replace('try again online', remedy));
  const verdict = autoSync?.verdictOn(request) ?? 'synced';
  if (verdict === 'synced') return reasons;
  return [...new Set([verdict === 'loading' ? 'autoSync is still loading its rows' : verdict.message, ...reasons])];
}

export const unreadableHint = (collection: string): string =>
  `no read rule of ${collection} applies to this user, so it syncs as empty: ` +
  'sign in, or give the collection access.read';

function scopesOf({ store: { copy } }: ReadSession): readonly InspectedScope[] {
  const unreadable = copy.manifest?.manifest.unreadable ?? [];
  return copy.scopes.map(({ key, collection, where, orderBy, first, size, isDerived }) => ({
    collection,
    where,
    orderBy,
    first: size ?? first,
    isDerived: isDerived === true,
    rows: copy.sizeOf(key),
    bytes: copy.charactersOf(key),
    hint: unreadable.includes(collection) ? unreadableHint(collection) : undefined,
  }));
}

export async function inspect(session: ReadSession, requests: readonly ClientRequest[]): Promise<Inspection> {
  const watches: InspectedWatch[] = [];
  await session.store.settled();
  for (const request of requests) {
    const answer = await localAnswerTo(session, request);
    watches.push({
      operationName: nameOf(request),
      document: request.body.query,
      variables: request.variables,
      source: answer.kind === 'answered' ? 'device' : 'server',
      reasons: reasonsOf(session, request, answer),
    });
  }
  // The round trip drops undefined members, and leaves the app no object of the client.
  return JSON.parse(JSON.stringify({ scopes: scopesOf(session), watches }));
}

function warningAbout(request: ClientRequest, reasons: readonly string[], outcome = 'would fail'): string {
  const name = nameOf(request) ?? request.body.query.replace(/\s+/g, ' ').slice(0, 80);
  return [`the ${request.kind} ${name} ${outcome} offline:`, ...reasons.map((one) => `- ${one}`), guide].join('\n');
}

const staleHint =
  'these values show no offline writes, and all else stays live. autoSync loads no rows for a count, aggregate or search';

/** Checks a query once its scopes have loaded. @returns undefined if the query is live offline, or is invalid */
export async function offlineWarning(session: ReadSession, request: ClientRequest): Promise<string | undefined> {
  const { autoSync, shown, link } = session;
  const isLoaded = () =>
    shown.engine !== undefined && !link.connection.status.get().loading && autoSync?.verdictOn(request) !== 'loading';
  if (!(await link.until(isLoaded))) return undefined;
  await session.store.settled();
  const answer = await localAnswerTo(session, request);
  if (answer.kind === 'answered' || answer.offline.errors?.[0]?.extensions?.code !== 'NOT_SYNCED') return undefined;
  const isKept = answer.merged !== undefined && autoSync?.verdictOn(request) === 'synced';
  const reasons = reasonsOf(session, request, answer);
  return isKept ? warningAbout(request, [...reasons, staleHint], 'would be stale') : warningAbout(request, reasons);
}

export const unstorableWarning = (request: ClientRequest): string =>
  warningAbout(request, [
    "the device cannot store the server's values, so they last only until a restart: " +
      'return only documents that the user may read, select less, or update the server',
  ]);

interface TriedMutation {
  readonly request: ClientRequest;
  readonly trial: Trial;
  /** Whether the device's run has written a row. */
  readonly hasEffect: boolean;
}

/** These make sense only online, and no option would queue them. */
const onlineMutations: ReadonlySet<string> = new Set(['setPresence', 'uploadAttachment', 'fetchAttachment', 'undo']);

const queueHint = 'if it should work offline, share its resolver, or describe its effect in the option optimistic';
const rowsHint =
  'or preload a query that reads the same rows. A missing row proves nothing, even by a unique field. ' +
  'To look for an id in several collections, use the tool locate';
const outsideScopes = 'it writes a document that the device lacks: read that in a query first, or add a scope for it';

/** @returns undefined if the mutation shows its effect offline, or if it is too early to tell */
export function mutationWarning(
  session: ReadSession,
  { request, trial, hasEffect }: TriedMutation,
): string | undefined {
  const { errors } = trial.result;
  const causes = (errors ?? trial.holes ?? []).filter(({ extensions }) => extensions?.code === 'NOT_SYNCED');
  const reasons = [...new Set(causes.map(({ message }) => message.replace('try again online', queueHint)))];
  if (errors && causes.length === 0) return undefined;
  if (trial.kind === 'direct') return isMeantToQueue(session, request) ? warningAbout(request, reasons) : undefined;
  // The server withholds some claims of a cookie from devices, so no load can bring them.
  const lacksClaim = causes.some(({ extensions }) => extensions?.option === 'deviceClaims');
  if (!lacksClaim && isLoading(session)) return undefined;
  const hinted = reasons.map((reason) => (reason.includes('add the scope') ? `${reason}, ${rowsHint}` : reason));
  if (errors) return warningAbout(request, hinted);
  if (hasEffect) return lacksClaim ? warningAbout(request, reasons, 'would be incomplete') : undefined;
  return warningAbout(request, hinted.length > 0 ? hinted : [outsideScopes], 'would show no effect');
}

/** Until the first sync has brought the schema, the device cannot tell which mutations it could queue. */
function isMeantToQueue({ shown }: ReadSession, { document, operationName }: ClientRequest): boolean {
  if (shown.engine === undefined) return false;
  return !rootFieldsOf(document, operationName).some((name) => onlineMutations.has(name));
}

/** Whether rows that the device lacks may be on their way. */
function isLoading({ autoSync, link }: ReadSession): boolean {
  const { isConnected, loading } = link.connection.status.get();
  if (!isConnected) return false;
  if (loading) return true;
  return [...(autoSync?.queries.values() ?? [])].some(({ request }) => autoSync?.verdictOn(request) === 'loading');
}

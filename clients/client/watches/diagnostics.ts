/** Tells a developer what the device holds, and why the server answers a query. It is loaded on demand. */
import { type GraphQLFormattedError, getOperationAST } from 'graphql';
import type { LocalAnswer } from '../../device/engine-types.ts';
import type { InspectedScope, InspectedWatch, Inspection } from '../api/inspection.ts';
import type { ClientRequest } from '../api/requests.ts';
import type { ReadSession } from './device.ts';

const guide = 'See docs/clients/inspect.md.';

const nameOf = ({ document, operationName }: ClientRequest): string | undefined =>
  getOperationAST(document, operationName)?.name?.value;

/** The engine's messages tell a user to go online. A developer gets the options that would mend the query instead. */
function reasonsOf(
  { autoSync }: ReadSession,
  request: ClientRequest,
  answer: LocalAnswer | undefined,
): readonly string[] {
  if (answer?.kind !== 'uncovered') return [];
  const keeping = autoSync ? 'autoSync keeps its last value' : 'set autoSync to keep its last value';
  const remedy =
    `${keeping}. The device runs a custom field that is in the option resolvers, ` +
    'and a generated query once its collection has access.read';
  const messages = answer.reasons ?? answer.offline.errors?.map(({ message }) => message) ?? [];
  const reasons = messages.map((message) => message.replace('try again online', remedy));
  const verdict = autoSync?.verdictOn(request) ?? 'synced';
  if (verdict === 'synced') return reasons;
  return [...new Set([verdict === 'loading' ? 'autoSync is still loading its rows' : verdict.message, ...reasons])];
}

export const otherSubject =
  "the server finds another user's id in the token than this client: pass its JWT_SUBJECT_CLAIM as the option subjectClaim";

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
    const answer = await session.shown.query(request);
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

/** Checks a query once its scopes have loaded. @returns undefined if the query works offline, or is invalid */
export async function offlineWarning(session: ReadSession, request: ClientRequest): Promise<string | undefined> {
  const { autoSync, shown, link } = session;
  const isLoaded = () =>
    shown.engine !== undefined && !link.connection.status.get().loading && autoSync?.verdictOn(request) !== 'loading';
  if (!(await link.until(isLoaded))) return undefined;
  await session.store.settled();
  const answer = await shown.query(request);
  if (answer.kind === 'answered' || answer.offline.errors?.[0]?.extensions?.code !== 'NOT_SYNCED') return undefined;
  const isKept = answer.merged !== undefined && autoSync?.verdictOn(request) === 'synced';
  return isKept ? undefined : warningAbout(request, reasonsOf(session, request, answer));
}

export const unstorableWarning = (request: ClientRequest): string =>
  warningAbout(request, [
    "the device cannot store the server's values, so they last only until a restart: " +
      'return only documents that the user may read, select less, or update the server',
  ]);

export function effectWarning(request: ClientRequest, errors: readonly GraphQLFormattedError[]): string {
  const reasons = errors.map(({ message }) => message);
  return warningAbout(request, reasons, 'would be incomplete');
}

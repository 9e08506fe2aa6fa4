/** What a mutation says about when it was made, and by which client. docs/guide/syncing.md */
import { authorOf, clientHashOf } from '../../access/author.ts';
import type { FormerClaims } from '../../access/former-claims.ts';
import type { Principal } from '../../access/principal.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { decodeToken, type Token } from '../../replica/names/causality-token.ts';
import type { EarlierWrite } from '../../replica/transaction.ts';

export interface EarlierRequest {
  readonly basedOn: Token | undefined;
  /** V9. The write is not made before the replica has this version. */
  readonly after?: Token | undefined;
  readonly collections?: EarlierWrite['collections'];
  readonly lastContact?: EarlierWrite['lastContact'];
  readonly shown?: EarlierWrite['shown'];
  /** Whether the client says that it has been connected ever since the write. */
  readonly isOnline?: boolean;
  /** Set if the server believes `isOnline`. */
  readonly wasInContact?: EarlierWrite['wasInContact'];
  readonly seen?: EarlierWrite['seen'];
  /** Milliseconds since 1970. */
  readonly writtenAt: number | undefined;
  readonly client: string | undefined;
  readonly order?: EarlierWrite['order'];
  readonly isAtLinkedSite?: EarlierWrite['isAtLinkedSite'];
  readonly claims?: FormerClaims | undefined;
}

/** March 1973 in milliseconds. As seconds it is the year 5138, so it tells the two units apart. */
const leastMilliseconds = 1e11;

const orderSteps = 2_048;

/** No site has this log, so the write covers only what its own client wrote (W4). */
export const nothingSeen: Token = { log: '', position: 0, mark: '', journaled: new Map(), evicted: false };

/**
 * Undefined for an ordinary write.
 * @param argument the name of `causality` in errors
 * @throws {BadUserInputError}
 */
export function earlierIn(causality: unknown, argument: string): EarlierRequest | undefined {
  if (typeof causality !== 'object' || causality === null) return undefined;
  const given: Readonly<Record<string, unknown>> = { ...causality };
  const basedOn = given.basedOn == null ? undefined : checkedBase(given.basedOn, `${argument}.basedOn`);
  const after = given.after == null ? undefined : checkedBase(given.after, `${argument}.after`);
  const seen = given.seen == null ? undefined : checkedSeen(given.seen, `${argument}.seen`);
  const writtenAt = given.writtenAt == null ? undefined : checkedTime(given.writtenAt, `${argument}.writtenAt`);
  const client = given.client == null ? undefined : checkedClient(given.client, `${argument}.client`);
  const collections =
    given.collections == null ? undefined : checkedNames(given.collections, `${argument}.collections`);
  const lastContact = checkedContact(given, basedOn, `${argument}.lastContact`);
  const shown = given.shown == null ? undefined : checkedShown(given.shown, `${argument}.shown`);
  const isOnline = checkedFlag(given.online ?? false, `${argument}.online`);
  const order =
    given.order == null || client === undefined ? undefined : checkedOrder(given.order, `${argument}.order`);
  const claims = checkedClaims(given.claims, `${argument}.claims`);
  if (basedOn === undefined && writtenAt === undefined) return undefined;
  return { basedOn, after, collections, lastContact, shown, isOnline, seen, writtenAt, client, order, claims };
}

/** A device learns a cookie's new claims only some seconds later, so a write that has not waited takes the new ones. */
export const formerClaimsOf = ({ claims, wasInContact }: EarlierRequest, { isByCookie }: Principal) =>
  isByCookie && wasInContact ? undefined : claims;

/** Without a name, only a subject is a client. */
export function earlierWriteOf(
  {
    basedOn,
    collections,
    lastContact,
    wasInContact,
    shown,
    seen,
    writtenAt,
    client,
    order,
    isAtLinkedSite,
  }: EarlierRequest,
  principal: Principal,
  replaced?: EarlierWrite['replaced'],
): EarlierWrite {
  const author = authorOf(principal);
  const ofSubject = principal.subject === undefined || principal.isAdmin ? undefined : author;
  const hashOf = (name: string) => clientHashOf(principal, name);
  return {
    basedOn,
    collections,
    lastContact,
    wasInContact,
    shown,
    replaced,
    seen: seen && { ...seen, clients: seen.clients.map(hashOf) },
    writtenAt,
    client: client === undefined ? ofSubject : hashOf(client),
    isDefaultClient: client === undefined,
    order,
    isAtLinkedSite,
  };
}

function checkedBase(token: unknown, argument: string): Token {
  if (token === '') return nothingSeen;
  if (typeof token === 'string') return decodeToken(token, argument);
  throw new BadUserInputError(argument, 'must be a string: the token of the response or event that the user had seen');
}

/** A token that equals `basedOn` gives the same object, because the documents of one token share a record for undos. */
function checkedContact(given: Readonly<Record<string, unknown>>, basedOn: Token | undefined, argument: string) {
  const { lastContact } = given;
  if (lastContact == null) return undefined;
  const isSame = lastContact === 'basedOn' || lastContact === given.basedOn;
  return isSame ? basedOn : checkedBase(lastContact, argument);
}

function checkedTime(time: unknown, argument: string): number {
  const expected = 'must be a number of milliseconds since 1970, as Date.now() gives';
  if (typeof time !== 'number' || !Number.isFinite(time)) throw new BadUserInputError(argument, expected);
  if (time >= leastMilliseconds) return Math.floor(time);
  throw new BadUserInputError(argument, `${expected}: ${time} is before 1973. If it is seconds, multiply it by 1000`);
}

/** A device counts in milliseconds of its own clock, with fractions down to a thousandth. */
function checkedOrder(order: unknown, argument: string): number | undefined {
  if (typeof order !== 'number') throw new BadUserInputError(argument, 'must be a number that rises with each write');
  const steps = Math.round(order * orderSteps);
  // A device whose clock is wrong by a century still writes, and its times decide.
  return Number.isSafeInteger(steps) && steps > 0 ? steps : undefined;
}

function checkedClient(client: unknown, argument: string): string {
  if (typeof client === 'string' && client !== '' && client.length <= operationLimits.clientNameCharacters)
    return client;
  throw new BadUserInputError(argument, `must be a string of 1 to ${operationLimits.clientNameCharacters} characters`);
}

function checkedClaims(claims: unknown, argument: string): FormerClaims | undefined {
  if (claims == null || isRecord(claims)) return claims ?? undefined;
  throw new BadUserInputError(argument, 'must be an object with the claims that the user had, such as {"org": "acme"}');
}

function checkedNames(names: unknown, argument: string): readonly string[] {
  if (isTextList(names) && names.length <= syncLimits.scopes) return names;
  throw new BadUserInputError(argument, `must be a list of at most ${syncLimits.scopes} names of collections`);
}

function checkedFlag(flag: unknown, argument: string): boolean {
  if (typeof flag === 'boolean') return flag;
  throw new BadUserInputError(argument, 'must be true or false');
}

const isTextList = (list: unknown): list is readonly string[] =>
  Array.isArray(list) && list.every((item) => typeof item === 'string');

function checkedShown(groups: unknown, argument: string): EarlierWrite['shown'] {
  const most = documentLimits.transactionDocuments;
  const expected = `must be a list such as [{"token": "…", "rows": ["notes plan"]}], with at most ${most} rows in all`;
  if (!Array.isArray(groups) || groups.length > most) throw new BadUserInputError(argument, expected);
  const tokensByRow = new Map<string, Token>();
  for (const [at, group] of groups.entries()) {
    const { token, rows }: Readonly<Record<string, unknown>> = { ...group };
    if (!isTextList(rows) || tokensByRow.size + rows.length > most) throw new BadUserInputError(argument, expected);
    const checked = checkedBase(token, `${argument}.${at}.token`);
    for (const row of rows) tokensByRow.set(row, checked);
  }
  return tokensByRow;
}

function checkedSeen(seen: unknown, argument: string): EarlierWrite['seen'] {
  const { tokens, clients = [] }: Readonly<Record<string, unknown>> = Object(seen);
  const listOf = (list: unknown, name: string): readonly unknown[] => {
    if (Array.isArray(list) && list.length <= operationLimits.seenItems) return list;
    throw new BadUserInputError(
      `${argument}.${name}`,
      `must be a list of at most ${operationLimits.seenItems} strings`,
    );
  };
  return {
    tokens: listOf(tokens, 'tokens').map((token, at) => checkedBase(token, `${argument}.tokens.${at}`)),
    clients: listOf(clients, 'clients').map((client, at) => checkedClient(client, `${argument}.clients.${at}`)),
  };
}

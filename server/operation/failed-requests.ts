/**
 * The latest failed and denied requests at one replica, for its admin. An entry has names and no value: no variable,
 * literal, document id, message or token. Equal failures share an entry, and the sender who fills most of the list
 * loses entries first, so a noisy client pushes out only its own.
 */
import { listedRules } from '../../access/listed-rules.ts';
import type { Principal } from '../../access/principal.ts';
import { type Failure, problemOf, type Refusal } from '../../access/refusals.ts';
import { failureLimits } from '../../common/limits/inspection.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Denial, FailedRequest } from '../../resolvers/inspection.ts';
import { refusalBehind } from './graphql-errors.ts';
import type { Operation } from './operation-cache.ts';
import { outlineOf } from './operation-outline.ts';
import { cut } from './operation-text.ts';
import { isDryRun, type OperationRequest } from './request.ts';
import { codeOf, type Result } from './result.ts';

type Sender = Pick<OperationRequest, 'principal' | 'address' | 'traceHeaders'>;
type Who = Pick<FailedRequest, 'subject' | 'roles' | 'isAdmin' | 'address'>;
type What = Omit<FailedRequest, keyof Who | 'count' | 'firstAtMilliseconds' | 'lastAtMilliseconds'>;

interface Entry {
  /** The JSON of who and what. */
  readonly key: string;
  readonly bytes: number;
  readonly failure: FailedRequest;
}

const named = (name: string | null | undefined): string | undefined =>
  typeof name === 'string' ? cut(name, failureLimits.nameCharacters) : undefined;
const few = (names: readonly string[]) => names.slice(0, failureLimits.names).flatMap((name) => named(name) ?? []);

export class FailedRequests {
  readonly #definitions: Definitions;
  readonly #now: () => number;
  /** The latest last. */
  readonly #entries = new Map<string, Entry>();
  /** The headers of HTTP requests whose operation has failed: their status is no second failure. */
  readonly #explained = new WeakSet<object>();
  #bytes = 0;

  /** @param now milliseconds since 1970 */
  constructor(definitions: Definitions, now: () => number) {
    this.#definitions = definitions;
    this.#now = now;
  }

  /** Call it for each result. @param operation undefined if the request has no valid one */
  operation(operation: Operation | undefined, request: OperationRequest, result: Result): void {
    const [error] = result.errors ?? [];
    // The removal of a hidden document is refused without an error.
    const refusal = (error && refusalBehind(error)) ?? request.touched?.refusal;
    if (error === undefined && refusal === undefined) return;
    if (request.traceHeaders) this.#explained.add(request.traceHeaders);
    const code = codeOf(result);
    const isTrial = request.principal.viewed !== undefined || (request.principal.isAdmin && isDryRun(request));
    // That code only asks the client for the text of its query.
    if (isTrial || code === 'PERSISTED_QUERY_NOT_FOUND') return;
    const { kind, name, fields, collection } = outlineOf(operation, request, this.#definitions);
    this.#add(request, {
      code: named(code),
      kind,
      operation: named(name),
      fields: few(fields),
      collection: named(refusal?.members.collection ?? collection),
      denial: refusal && this.#denialOf(refusal),
    });
  }

  /** A request that has failed outside of an operation. @param route such as `POST /attachments`, or `WebSocket` */
  request(sender: Sender, route: string, code: string): void {
    if (sender.traceHeaders && this.#explained.has(sender.traceHeaders)) return;
    this.#add(sender, { code: named(code), route, fields: [] });
  }

  /** The latest first. */
  list(): readonly FailedRequest[] {
    const oldest = this.#now() - failureLimits.keptMilliseconds;
    for (const entry of this.#entries.values()) if (entry.failure.lastAtMilliseconds < oldest) this.#remove(entry);
    return Array.from(this.#entries.values(), ({ failure }) => failure).reverse();
  }

  #add({ principal, address }: Sender, what: What): void {
    const about = { ...whoIs(principal, address), ...what };
    const [key, now] = [JSON.stringify(about), Math.floor(this.#now())];
    const known = this.#entries.get(key);
    if (known) this.#remove(known);
    const { count = 0, firstAtMilliseconds = now } = known?.failure ?? {};
    const failure = { count: count + 1, firstAtMilliseconds, lastAtMilliseconds: now, ...about };
    const bytes = Buffer.byteLength(key);
    this.#entries.set(key, { key, bytes, failure });
    this.#bytes += bytes;
    while (this.#entries.size > failureLimits.entries || this.#bytes > failureLimits.bytes) {
      // Addresses are easy to come by, so all anonymous clients have one share together.
      const ofSubject = largestGroup(this.#entries.values(), ({ subject, isAdmin }) => subject ?? isAdmin);
      const [oldest] = largestGroup(ofSubject, ({ address }) => address);
      if (oldest) this.#remove(oldest);
    }
  }

  #remove({ key, bytes }: Entry): void {
    this.#entries.delete(key);
    this.#bytes -= bytes;
  }

  #denialOf({ members: { collection, action, field, rules } }: Refusal): Denial {
    const defined = this.#definitions.get(collection)?.name;
    const listed = listedRules(this.#definitions).find(({ name }) => name === defined)?.rules;
    const shown = (failure: Failure) => {
      const rule = listed?.find(({ name }) => name === failure.rule);
      const text = rule && cut([rule.users, ...rule.conditions].join('; '), failureLimits.ruleCharacters);
      // `unsettled` has the id of a document.
      const problem = problemOf('unsettled' in failure ? { ...failure, unsettled: undefined } : failure);
      return { name: failure.rule, text, problem: cut(problem, failureLimits.ruleCharacters) };
    };
    return { action, field, rules: rules.slice(0, failureLimits.names).map(shown) };
  }
}

const whoIs = ({ subject, roles, isAdmin }: Principal, address: string | undefined): Who => ({
  subject: named(subject),
  roles: few(roles),
  isAdmin,
  address: subject === undefined && !isAdmin ? named(address) : undefined,
});

/** The group with the most bytes, in the order given. Small entries count alike, so that of equals the oldest goes. */
function largestGroup(entries: Iterable<Entry>, groupOf: (failure: FailedRequest) => unknown): readonly Entry[] {
  const usualBytes = failureLimits.bytes / failureLimits.entries;
  const groups = new Map<unknown, { readonly entries: Entry[]; bytes: number }>();
  for (const entry of entries) {
    const name = groupOf(entry.failure);
    const group = groups.getOrInsertComputed(name, () => ({ entries: [], bytes: 0 }));
    group.entries.push(entry);
    group.bytes += Math.max(entry.bytes, usualBytes);
  }
  return [...groups.values()].reduce((largest, group) => (group.bytes > largest.bytes ? group : largest)).entries;
}

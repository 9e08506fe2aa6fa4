/**
 * Transactions as a principal sees them. A document that comes into sight is like a new one, and one that gets out of
 * sight is like a removed one.
 * Q46. This holds too if the transaction wrote only documents behind the references of the rule. Each transaction is
 *      judged by these documents as they were at its position.
 */
import { HistoryUnavailableError, PayloadTooLargeError } from '../common/errors.ts';
import { limits } from '../common/limits.ts';
import type { Position } from '../replica/crdt/version.ts';
import { allPaths, writtenPaths } from '../replica/crdt/written-paths.ts';
import { atOnce, each, type Steps } from '../replica/environment/turns.ts';
import { dependentsOf, judgedAtOnce, momentsOf, now, type Past, type Timeline, upToJudged } from '../replica/past.ts';
import { compileFilter } from '../replica/query/filters/filter.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { LoggedChange, LoggedTransaction, Replica } from '../replica/replica.ts';
import { compareStrings } from '../replica/values/value.ts';
import type { Rights } from './rights.ts';
import { isPlain, type RuleFilter } from './rule-filter.ts';
import { fieldsReadBy, RuleTimeline } from './rule-timeline.ts';
import { isWithin, shownPart } from './sight.ts';

type Holds = Timeline['holds'];

/** A rule that follows references, from one position up to a version of the replica. */
interface Followed extends Disposable {
  readonly token: string;
  readonly holds: Holds;
  /** By position: the documents that came into sight or left it, in the order of their ids. */
  readonly turned: ReadonlyMap<Position, readonly LoggedChange[]>;
}

export class SeenTransactions implements Disposable {
  readonly #replica: Pick<Replica, 'past' | 'token'>;
  readonly #rights: Rights;
  readonly #shows: (collection: string) => boolean;
  /** By collection with a rule that follows references: it and those behind them. */
  readonly #reads = new Map<string, readonly string[]>();
  /** A stream that resumes gets many transactions in one version. */
  readonly #followed = new Map<string, Followed>();

  /** @param shows whether the reader wants the changes of a collection */
  constructor(replica: Pick<Replica, 'past' | 'token'>, rights: Rights, shows: (collection: string) => boolean) {
    this.#replica = replica;
    this.#rights = rights;
    this.#shows = shows;
    for (const collection of rights.defined.filter(shows)) {
      const rule = rights.visible(collection);
      if (rule !== undefined && !isPlain(rule)) this.#reads.set(collection, [...fieldsReadBy(collection, rule).keys()]);
    }
  }

  /**
   * Call it in the order of the log.
   * @throws {HistoryUnavailableError} @throws {PayloadTooLargeError} too many documents come into sight or leave it
   */
  changesOf({ changes, position }: LoggedTransaction): readonly LoggedChange[] {
    const touched = new Set(changes.map(({ collection }) => collection));
    const holdsIn = new Map<string, Holds>();
    const turned: (readonly LoggedChange[])[] = [];
    for (const collection of new Set([...this.#reads.keys(), ...touched])) {
      const rule = this.#rights.visible(collection);
      if (rule === undefined || !this.#shows(collection)) continue;
      if (isPlain(rule)) holdsIn.set(collection, compileFilter(rule));
      else if (this.#reads.get(collection)?.some((read) => touched.has(read))) {
        const followed = this.#follow(collection, rule, position);
        holdsIn.set(collection, followed.holds);
        turned.push(followed.turned.get(position) ?? []);
      }
    }
    const written = changes.flatMap((change) =>
      this.#shows(change.collection) ? (this.#seen(change, holdsIn.get(change.collection), position) ?? []) : [],
    );
    return [written, ...turned].flat();
  }

  /** Releases the versions that it has read. It reads others if it is called again. */
  [Symbol.dispose](): void {
    for (const followed of this.#followed.values()) followed[Symbol.dispose]();
    this.#followed.clear();
  }

  /** Undefined if the principal sees no change. @param holds undefined allows all documents */
  #seen(change: LoggedChange, holds: Holds | undefined, position: Position): LoggedChange | undefined {
    const hidden = this.#rights.hidden(change.collection);
    if (hidden.length === 0 && holds === undefined) return change;
    const { before, after } = change.around();
    const was = this.#seenAt(before, holds, position - 1);
    const is = this.#seenAt(after, holds, position);
    if (was === undefined && is === undefined) return undefined;
    const document = this.#seenAt(change.document, holds, now);
    if (is === undefined) return { ...change, kind: 'REMOVED', paths: [], document };
    if (was === undefined) return { ...change, kind: 'UPSERTED', paths: allPaths(is.state), document };
    const operations = change.operations.filter(({ path }) => !hidden.some((other) => isWithin(path, other)));
    if (operations.length === 0) return undefined;
    return { ...change, kind: 'UPSERTED', paths: writtenPaths(operations), document };
  }

  #seenAt(document: StoredDocument | undefined, holds: Holds | undefined, position: Position) {
    return document && (holds?.(document, position) ?? true) ? shownPart(this.#rights, document) : undefined;
  }

  #follow(collection: string, rule: RuleFilter, position: Position): Followed {
    const { token } = this.#replica;
    const known = this.#followed.get(collection);
    if (known?.token === token) return known;
    known?.[Symbol.dispose]();
    this.#followed.delete(collection);
    const past = this.#replica.past(this.#reads.get(collection) ?? [], position - 1);
    if (past === undefined) throw new HistoryUnavailableError('what changed since the token is not known any more');
    try {
      const found = atOnce(upToJudged(() => limits.liveDocuments, this.#turnsIn(past, collection, rule)));
      if (found === undefined) throw tooManyTurned(collection);
      const followed = { ...found, token, [Symbol.dispose]: () => past[Symbol.dispose]() };
      this.#followed.set(collection, followed);
      return followed;
    } catch (error) {
      past[Symbol.dispose]();
      throw error;
    }
  }

  *#turnsIn(past: Past, collection: string, rule: RuleFilter): Steps<Pick<Followed, 'holds' | 'turned'>> {
    const timeline = yield* RuleTimeline.over(past, rule);
    const holds: Holds = (document, position) => timeline.holds(document, position);
    const turned = new Map<Position, LoggedChange[]>();
    if (timeline.turnedFrom(past.since + 1) === undefined) return { holds, turned };
    const ids = yield* dependentsOf(past, timeline, collection, past.since + 1);
    for (const id of past.changedIds(collection)) ids.add(id);
    const addTurns = (id: string) => {
      const written = past.formersOf(collection, id).map(({ position }) => position);
      const document = this.#seenAt(past.shown.get(collection, id), holds, now);
      const [first, ...later] = momentsOf(past, timeline, collection, id);
      let before = first?.seen;
      for (const { position, seen: after } of later) {
        const around = { before, after };
        before = after;
        if (written.includes(position)) continue;
        const paths = after ? allPaths(shownPart(this.#rights, after).state) : [];
        const kind = after ? 'UPSERTED' : 'REMOVED';
        const change: LoggedChange = { collection, id, kind, paths, document, operations: [], around: () => around };
        if (!turned.get(position)?.push(change)) turned.set(position, [change]);
      }
    };
    yield* each([...ids].sort(compareStrings), addTurns, judgedAtOnce);
    return { holds, turned };
  }
}

const tooManyTurned = (collection: string) =>
  new PayloadTooLargeError(
    `what a transaction shows or hides in ${collection} through an access rule`,
    undefined,
    limits.liveDocuments,
    'read the collection with `changes`, and subscribe again with its token',
    'documents',
  );

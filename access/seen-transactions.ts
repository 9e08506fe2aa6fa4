/**
 * Transactions as a principal sees them. A document that becomes visible appears as created, one that becomes hidden as
 * removed, and a field that appears or disappears as written.
 *
 * This also holds if the transaction wrote only documents that the rule references. Each transaction is judged by these
 * documents as they were at its position.
 */
import { HistoryUnavailableError, PayloadTooLargeError } from '../common/errors.ts';
import { liveLimits } from '../common/limits/live-queries.ts';
import type { Position } from '../replica/crdt/version.ts';
import { allPaths, writtenPaths } from '../replica/crdt/written-paths.ts';
import { atOnce, each, type Steps } from '../replica/environment/turns.ts';
import {
  dependentsOf,
  judgedAtOnce,
  momentsOf,
  now,
  type Past,
  type Timeline,
  upToJudged,
} from '../replica/query/past/timeline.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { LoggedChange, LoggedTransaction, Replica } from '../replica/replica.ts';
import { compareStrings } from '../replica/values/value.ts';
import type { Rights } from './rights.ts';
import { conditionsOf, type SightRules } from './rule-filter.ts';
import { fieldsReadBy, RuleTimeline } from './rule-timeline.ts';
import { hidesWrite, type Side, sideOf, turnedPaths } from './seen-change.ts';
import { isJoined, sightRules } from './sight.ts';

/** A rule that follows references, from one position up to a version of the replica. */
interface Followed extends Disposable {
  readonly token: string;
  readonly timeline: Timeline;
  /** By position: the documents that came into sight or left it, or whose fields did, in the order of their ids. */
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
      const rules = sightRules(rights, collection);
      if (isJoined(rules)) this.#reads.set(collection, [...fieldsReadBy(collection, conditionsOf(rules)).keys()]);
    }
  }

  /**
   * Call it in the order of the log.
   * @throws {HistoryUnavailableError} @throws {PayloadTooLargeError} too many documents come into sight or leave it
   */
  changesOf({ changes, position }: LoggedTransaction): readonly LoggedChange[] {
    const touched = new Set(changes.map(({ collection }) => collection));
    const timelines = new Map<string, Timeline>();
    const turned: (readonly LoggedChange[])[] = [];
    for (const collection of new Set([...this.#reads.keys(), ...touched])) {
      const rules = sightRules(this.#rights, collection);
      if ((rules.visible === undefined && rules.masks.length === 0) || !this.#shows(collection)) continue;
      const reads = this.#reads.get(collection);
      if (reads === undefined) timelines.set(collection, RuleTimeline.withoutJoins(rules));
      else if (reads.some((read) => touched.has(read))) {
        const followed = this.#follow(collection, rules, position);
        timelines.set(collection, followed.timeline);
        turned.push(followed.turned.get(position) ?? []);
      }
    }
    const written = changes.flatMap((change) =>
      this.#shows(change.collection) ? (this.#seen(change, timelines.get(change.collection), position) ?? []) : [],
    );
    return [written, ...turned].flat();
  }

  /** Releases the versions that it has read. It reads others if it is called again. */
  [Symbol.dispose](): void {
    for (const followed of this.#followed.values()) followed[Symbol.dispose]();
    this.#followed.clear();
  }

  /** Undefined if the principal sees no change. @param timeline undefined allows all documents, and masks nothing */
  #seen(change: LoggedChange, timeline: Timeline | undefined, position: Position): LoggedChange | undefined {
    if (timeline === undefined && this.#rights.hidden(change.collection).length === 0)
      return change.kind === 'REMOVED' ? { ...change, lastSeen: () => change.around().before } : change;
    const { before, after } = change.around();
    const [was, is] = [this.#sideAt(before, timeline, position - 1), this.#sideAt(after, timeline, position)];
    const seen = seenBetween(was, is, change.operations);
    return seen && { ...change, ...seen, document: this.#sideAt(change.document, timeline, now)?.shown };
  }

  #sideAt(document: StoredDocument | undefined, timeline: Timeline | undefined, position: Position): Side | undefined {
    if (document === undefined || timeline?.holds(document, position) === false) return undefined;
    return sideOf(this.#rights, document, timeline?.maskedIn(document, position) ?? []);
  }

  #follow(collection: string, rules: SightRules, position: Position): Followed {
    const { token } = this.#replica;
    const known = this.#followed.get(collection);
    if (known?.token === token) return known;
    known?.[Symbol.dispose]();
    this.#followed.delete(collection);
    const past = this.#replica.past(this.#reads.get(collection) ?? [], position - 1);
    if (past === undefined) throw new HistoryUnavailableError('what changed since the token is not known any more');
    try {
      const found = atOnce(upToJudged(() => liveLimits.liveDocuments, this.#turnsIn(past, collection, rules)));
      if (found === undefined) throw tooManyTurned(collection);
      const followed = { ...found, token, [Symbol.dispose]: () => past[Symbol.dispose]() };
      this.#followed.set(collection, followed);
      return followed;
    } catch (error) {
      past[Symbol.dispose]();
      throw error;
    }
  }

  *#turnsIn(past: Past, collection: string, rules: SightRules): Steps<Pick<Followed, 'timeline' | 'turned'>> {
    const timeline = yield* RuleTimeline.over(past, rules);
    const turned = new Map<Position, LoggedChange[]>();
    if (timeline.turnedFrom(past.since + 1) === undefined) return { timeline, turned };
    const ids = yield* dependentsOf(past, timeline, collection, past.since + 1);
    for (const id of past.changedIds(collection)) ids.add(id);
    const addTurns = (id: string) => {
      const written = past.formersOf(collection, id).map(({ position }) => position);
      const document = this.#sideAt(past.shown.get(collection, id), timeline, now)?.shown;
      const moments = momentsOf(past, timeline, collection, id);
      const sides = moments.map(({ seen, masked }) => seen && sideOf(this.#rights, seen, masked));
      for (const [at, { position, seen: after }] of moments.entries()) {
        const seen = at === 0 || written.includes(position) ? undefined : seenBetween(sides[at - 1], sides[at], []);
        if (seen === undefined) continue;
        const around = () => ({ before: moments[at - 1]?.seen, after });
        const change: LoggedChange = { collection, id, ...seen, document, operations: [], around };
        if (!turned.get(position)?.push(change)) turned.set(position, [change]);
      }
    };
    yield* each([...ids].sort(compareStrings), addTurns, judgedAtOnce);
    return { timeline, turned };
  }
}

/** Undefined if the principal sees no change. */
function seenBetween(
  was: Side | undefined,
  is: Side | undefined,
  operations: LoggedChange['operations'],
): Pick<LoggedChange, 'kind' | 'paths' | 'lastSeen'> | undefined {
  if (is === undefined) return was && { kind: 'REMOVED', paths: [], lastSeen: () => was.shown };
  if (was === undefined) return { kind: 'UPSERTED', paths: allPaths(is.shown.state) };
  const written = operations.filter(({ path }) => !hidesWrite([was, is], path));
  const turned = turnedPaths(was, is);
  if (written.length + turned.length === 0) return undefined;
  return { kind: 'UPSERTED', paths: [...writtenPaths(written), ...turned] };
}

const tooManyTurned = (collection: string) =>
  new PayloadTooLargeError(
    `what a transaction shows or hides in ${collection} through an access rule`,
    undefined,
    liveLimits.liveDocuments,
    'read the collection with `changes`, and subscribe again with its token',
    'documents',
  );

/**
 * A user may replace a value at a site that lacks it, because their device saw it at another site. The hub gets
 * both writes, in either order. It then drops the value, which would otherwise stay as a conflict or as a remnant.
 */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import {
  type Delta,
  type DocumentName,
  type DocumentOperations,
  type DotName,
  type Floor,
  keyOf,
  type Numbers,
  type WireOperation,
} from '../../crdt/delta.ts';
import type { Dot, Head, Origin } from '../../crdt/version.ts';
import { sha1 } from '../../log/sealed.ts';
import type { Token } from '../../names/causality-token.ts';
import { replicaNameAt, spokeOf } from '../../names/spoke-names.ts';
import { isWithin, overlaps, type Path } from '../../values/keypath.ts';
import type { StateReader } from '../records.ts';
import { notesIn, noting } from './notes.ts';

export const seenElsewhereCollection = '__seenElsewhere';

const hashDigits = 8;
const originKey = 'of:';
const positionKey = 'at:';

const hashOf = (name: string): string => sha1(name).slice(0, hashDigits);

/** A hash stands for the origin, because a hub takes an unknown origin in a spoke's transaction for a lost write. */
const keyOfOrigin = (origin: Origin): string => originKey + hashOf(origin);

const keyOfLog = (log: string): string => positionKey + hashOf(log);

export interface HubHistory {
  readonly head: Head;
  readonly storedMarks: { contradicts(at: Head): boolean };
}

/** What the token of another site shows: a position of the hub, and the writes of a spoke that the hub did not have. */
export class SeenElsewhere {
  readonly #numbers: Numbers;

  constructor(numbers: Numbers) {
    this.#numbers = numbers;
  }

  /** @param hasArrived tells which of the spoke's writes need not be awaited */
  static ofToken(token: Token, hasArrived: (write: DotName) => boolean = () => false): SeenElsewhere {
    const { log, position, mark, journaled } = token.spoke?.atHub ?? token;
    const awaited = Array.from(journaled, ([origin, number]) => ({ origin, number }))
      .filter((write) => spokeOf(write.origin) !== undefined && !hasArrived(write))
      .slice(0, siteLimits.seenOrigins);
    const numbers = new Map(awaited.map(({ origin, number }) => [keyOfOrigin(origin), number]));
    if (position > 0) numbers.set(keyOfLog(log) + mark, position);
    return new SeenElsewhere(numbers);
  }

  /** Reads what `asObservedAt` has added to a spoke's transaction. Undefined if its device had not moved. */
  static ofDelta({ observed }: Delta, spoke: string): SeenElsewhere | undefined {
    const prefix = replicaNameAt(spoke, '');
    const numbers = new Map<string, number>();
    for (const [name, number] of observed ?? []) {
      const key = name.slice(prefix.length);
      const isKey = key.startsWith(originKey) || key.startsWith(positionKey);
      if (isKey && name.startsWith(prefix)) numbers.set(key, number);
    }
    return numbers.size === 0 ? undefined : new SeenElsewhere(numbers);
  }

  /** No origin has a colon, so these numbers cover nothing by themselves. */
  asObservedAt(spoke: string): Numbers {
    return new Map(Array.from(this.#numbers, ([key, number]) => [replicaNameAt(spoke, key), number]));
  }

  /** @returns whether the token shows an entry of the hub */
  testAt(hub: HubHistory): (dot: Dot) => boolean {
    const position = this.#positionAt(hub);
    return (dot) => (dot.log === hub.head.log && dot.position <= position) || this.showsWrite(dot);
  }

  /** @returns 0 if the token names no position in the hub's present history */
  #positionAt({ head, storedMarks }: HubHistory): number {
    const prefix = keyOfLog(head.log);
    const found = [...this.#numbers].find(([name]) => name.startsWith(prefix));
    if (found === undefined) return 0;
    const [key, position] = found;
    if (position > head.position) return 0;
    // A restored hub uses its positions again, so the chain hash must agree.
    const mark = key.slice(prefix.length);
    return storedMarks.contradicts({ log: head.log, position, mark }) ? 0 : position;
  }

  showsWrite({ origin, number }: DotName): boolean {
    return number <= (this.#numbers.get(keyOfOrigin(origin)) ?? -1);
  }

  /** Notes the keypaths that a write replaces, if the token shows writes of a spoke that may arrive later. */
  notesOf(states: StateReader, written: DocumentOperations, by: DotName, now: number): readonly DocumentOperations[] {
    const awaited = [...this.#numbers].filter(([key]) => key.startsWith(originKey));
    const paths = replacedPathsOf(written);
    if (awaited.length === 0 || paths.length === 0) return [];
    const record = recordOf(written);
    const note = [`${by.origin} ${by.number}`, [JSON.stringify(paths), JSON.stringify(awaited)]] as const;
    return [noting(record, states.state(record.collection, record.id), [note], now)];
  }
}

const recordOf = (document: DocumentName): DocumentName => ({
  collection: seenElsewhereCollection,
  id: sha1(keyOf(document)),
});

/** An operation that names its dots is the user's own. The others are values that the server sets. */
export const replacesForUser = ({ kind, observed, backfill }: WireOperation): boolean =>
  observed !== undefined && backfill === undefined && (kind === 'assign' || kind === 'remove');

function replacedPathsOf({ operations }: DocumentOperations): readonly Path[] {
  const paths: Path[] = [];
  for (const { path } of operations.filter(replacesForUser)) {
    if (paths.length === siteLimits.seenPaths) break;
    if (!paths.some((outer) => isWithin(path, outer))) paths.push(path);
  }
  return paths;
}

/**
 * The removals that follow a spoke's operations, if a user has seen these and replaced them already. They name no dots,
 * so they take the transaction's own entries and what it had seen. That user had seen all of this too.
 */
export function removalsAfter(
  states: StateReader,
  delta: Delta,
  touched: DocumentOperations,
): readonly WireOperation[] {
  const { collection, id } = recordOf(touched);
  const removals: WireOperation[] = [];
  for (const { values, atMilliseconds } of notesIn(states.state(collection, id))) {
    // A client can claim any token, but it cannot have seen a write that was made after its own arrived.
    if (millisecondsOf(delta.time) > atMilliseconds + logLimits.clockDriftMilliseconds) continue;
    const paths: readonly Path[] = JSON.parse(String(values[0]));
    const seen = new SeenElsewhere(new Map(JSON.parse(String(values[1]))));
    if (!seen.showsWrite(delta)) continue;
    for (const path of paths)
      if (touched.operations.some((operation) => overlaps(operation.path, path)))
        removals.push({ kind: 'remove', path, floors: floorsWithin(path, touched, delta.origin) });
  }
  return removals;
}

function floorsWithin(path: Path, { operations }: DocumentOperations, origin: Origin): readonly Floor[] {
  return operations.flatMap((operation) =>
    operation.kind === 'increment' && isWithin(operation.path, path)
      ? [{ path: operation.path, origin, birth: operation.birth, ...operation.after }]
      : [],
  );
}

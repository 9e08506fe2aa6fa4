/**
 * A device numbers its writes in the order in which its user made them. Those that it sent to different sites may
 * reach the hub in another order. So the hub notes, for each client and document, which write last changed each path.
 */
import { logLimits } from '../../../common/limits/log.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import {
  type Delta,
  type DocumentName,
  type DocumentOperations,
  keyOf,
  type Numbers,
  type WireOperation,
} from '../../crdt/delta.ts';
import { documentExists } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Time } from '../../crdt/version.ts';
import { sha1 } from '../../log/sealed.ts';
import { replicaNameAt, spokeOf } from '../../names/spoke-names.ts';
import { isSystemCollection } from '../../values/collections.ts';
import type { Path } from '../../values/keypath.ts';
import type { StateReader } from '../records.ts';
import { type Note, notesIn, noting } from './notes.ts';

export const clientWritesCollection = '__clientWrites';

/** A write of a device that has said where it stands among the device's writes. */
export interface OrderedWrite {
  readonly client: string;
  readonly order: number;
}

const pathDigits = 16;

/**
 * A spoke's transaction carries the order among its `observed` numbers. No origin
 * has a colon, so that number covers nothing.
 */
const orderKeyAt = (spoke: string): string => replicaNameAt(spoke, 'order:');

export const withOrder = (observed: Numbers, spoke: string, order: number): Numbers =>
  new Map([...observed, [orderKeyAt(spoke), order]]);

/** Separates the order from the numbers that name dots. */
export function withoutOrder(sent: Delta, spoke: string): { delta: Delta; ordered: OrderedWrite | undefined } {
  const order = sent.observed?.get(orderKeyAt(spoke));
  const client = sent.earlier?.client;
  if (order === undefined || client === undefined) return { delta: sent, ordered: undefined };
  const observed = new Map(sent.observed);
  observed.delete(orderKeyAt(spoke));
  return { delta: { ...sent, observed }, ordered: { client, order } };
}

const recordOf = (client: string, document: DocumentName): DocumentName => ({
  collection: clientWritesCollection,
  id: sha1(`${client} ${keyOf(document)}`),
});

/** The member of a set is a part of its path, so the notes have hashes: no erasure reaches them. */
const hashOf = (path: Path): string => sha1(JSON.stringify(path)).slice(0, pathDigits);

/** The keys of the notes which say that a path, or one above it, was replaced. */
const keysReplacing = (path: Path): readonly string[] =>
  Array.from({ length: path.length + 1 }, (_, depth) => hashOf(path.slice(0, depth)));

function replaces(operation: WireOperation): boolean {
  return operation.kind === 'remove' || (operation.kind === 'assign' && !operation.isDefault);
}

function keysOf(operations: readonly WireOperation[]): ReadonlySet<string> {
  const keys = new Set<string>();
  for (const operation of operations) {
    const { kind, path, backfill } = operation;
    if (backfill || keysReplacing(path).some((key) => keys.has(key))) continue;
    if (replaces(operation)) keys.add(hashOf(path));
    // An increment replaces nothing, but an earlier reset that arrives later must leave it.
    else if (kind === 'increment') keys.add(`counted ${hashOf(path)}`);
  }
  return keys;
}

export function notesOfWrite(
  states: StateReader,
  { client, order }: OrderedWrite,
  written: DocumentOperations & { readonly former: DocumentState | undefined },
  now: number,
): readonly DocumentOperations[] {
  if (isSystemCollection(written.collection)) return [];
  // A creation replaces nothing, but an earlier removal that arrives later must leave it.
  const keys = documentExists(written.former) ? keysOf(written.operations) : new Set(['created']);
  if (keys.size === 0) return [];
  const record = recordOf(client, written);
  const notes = Array.from(keys, (key) => [key, [order]] as const);
  return [noting(record, states.state(record.collection, record.id), notes, now)];
}

/** What a client has written to one document at other sites, from one of its writes onwards. */
export class WritesSince {
  readonly notes: readonly Note[];

  /** @param spoke its own log has put the writes that it took in order */
  constructor(states: StateReader, { client, order }: OrderedWrite, document: DocumentName, spoke: string) {
    const { collection, id } = recordOf(client, document);
    this.notes = notesIn(states.state(collection, id)).filter(
      ({ stamp, values }) => Number(values[0]) >= order && spokeOf(stamp.origin) !== spoke,
    );
  }

  /**
   * Whether one of them has replaced a path. A device's order goes back if its clock is set back while its outbox is
   * empty. So a write that the sites' clocks put clearly after a note is not replaced, and leaves a conflict.
   */
  hasReplaced(path: Path, writtenAt: Time): boolean {
    if (this.notes.length === 0) return false;
    const keys = keysReplacing(path);
    const earliest = millisecondsOf(writtenAt) - logLimits.clockDriftMilliseconds;
    return this.notes.some(({ key, stamp }) => keys.includes(key) && millisecondsOf(stamp.time) >= earliest);
  }
}

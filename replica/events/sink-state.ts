/**
 * What a site knows of one sink, and the commands that change it. Only the log decides it, so all replicas have the
 * same at the same position.
 */
import { eventLimits } from '../../common/limits/sinks.ts';
import type { SinkSelection } from '../events.ts';
import { sortStrings } from '../values/value.ts';
import { historySink } from '../versions.ts';
import { type Place, placeAtStart } from './place.ts';

/** A sink's selection with its defaults, and with its collections in order. */
export type Selection = Required<Omit<SinkSelection, 'name'>>;

export interface Declaration {
  readonly selection: Selection;
  /** When a replica last said that it has this selection, in milliseconds since 1970. */
  readonly confirmedAt: number;
}

export interface SinkState {
  /** Tells it from earlier sinks of its name. */
  readonly birth: string;
  /** The sink stores what any of these selects. Without any, it is dropped. */
  readonly declarations: readonly Declaration[];
  /** The places before the oldest stored event, and after the newest. */
  readonly oldest: Place;
  readonly newest: Place;
  /** All events before it are delivered. */
  readonly cursor: Place;
  /** Names the last replay. */
  readonly epoch: string;
  /** Of the stored events. */
  readonly bytes: number;
  /** The latest time of a transaction that changed this state, in milliseconds since 1970. */
  readonly clock: number;
  /** The `storedAt` of the last event that was dropped. The history begins with the time of its declaration. */
  readonly droppedUpTo: number;
}

export type SinkCommand = { readonly sink: string } & (
  | { readonly kind: 'declare'; readonly selection: Selection }
  /** Drops what is too old. */
  | { readonly kind: 'tidy' }
  | { readonly kind: 'acknowledge'; readonly to: Place; readonly epoch: string }
  | { readonly kind: 'replay'; readonly to: Place }
);

export function selectionOf(given: SinkSelection): Selection {
  const { collections, before, isPulled } = given;
  const { keptMilliseconds = eventLimits.keptMilliseconds, keptBytes = eventLimits.keptBytes } = given;
  const names = collections && sortStrings([...new Set(collections)]);
  return { collections: names, before, isPulled, keptMilliseconds, keptBytes };
}

const textOf = ({ collections, before, isPulled, keptMilliseconds, keptBytes }: Selection): string =>
  JSON.stringify([collections, before, isPulled, keptMilliseconds, keptBytes]);

export const declarationOf = (state: SinkState | undefined, selection: Selection): Declaration | undefined =>
  state?.declarations.find((one) => textOf(one.selection) === textOf(selection));

/** Begins the birth of the history. Those of other sinks are hex digits. */
const historyMark = 'v';

export const isHistory = ({ birth }: SinkState): boolean => birth.startsWith(historyMark);

/** @param transaction the name of the transaction that declares it, at the time `now` */
export function newSink(sink: string, transaction: string, now: number): SinkState {
  const start = placeAtStart(sink, transaction);
  const places = { oldest: start, newest: start, cursor: start };
  const [birth, droppedUpTo] = sink === historySink ? [historyMark + start.chain.slice(0, 7), now] : [start.chain, 0];
  return { birth, declarations: [], ...places, epoch: transaction, bytes: 0, clock: 0, droppedUpTo };
}

export function declared(state: SinkState, selection: Selection, now: number): SinkState {
  const former = declarationOf(state, selection);
  const confirmed = { selection, confirmedAt: Math.max(now, former?.confirmedAt ?? 0) };
  return { ...state, declarations: [...state.declarations.filter((one) => one !== former), confirmed] };
}

export const hasLapsed = ({ confirmedAt }: Declaration, now: number): boolean =>
  now - confirmedAt > eventLimits.undeclaredMilliseconds;

export const selects = ({ declarations }: SinkState, collection: string): boolean =>
  declarations.some(({ selection }) => selection.collections?.includes(collection) ?? true);

export const wantsBefore = ({ declarations }: SinkState): boolean =>
  declarations.some(({ selection }) => selection.before);

export const isPulled = ({ declarations }: SinkState): boolean =>
  declarations.every(({ selection }) => selection.isPulled);

/** The greatest of a limit among a sink's declarations. */
export const greatest = ({ declarations }: SinkState, limit: 'keptBytes' | 'keptMilliseconds'): number =>
  declarations.reduce((most, { selection }) => Math.max(most, selection[limit]), 0);

export const storedCount = ({ oldest, newest }: SinkState): number => newest.count - oldest.count;

/** Takes members, such as one chat, out of derived scopes, together with their rows. That works offline. */
import type { Steps } from '../../../replica/environment/turns.ts';
import type { SyncRow } from '../../../resolvers/sync/rows.ts';
import type { FamilyName, Member } from '../../device/needs/needs.ts';
import { needOfIds } from '../../device/needs/planned-needs.ts';
import type { IdRead } from '../../device/reads.ts';
import { narrowScope } from '../rows/copy-changes.ts';
import type { KeyedScope } from '../rows/scopes.ts';
import { memberCountOf, needsOf, type ScopeNeeds, unionOf, withMembers } from './arrangement.ts';
import type { DeviceRows } from './host.ts';
import type { KeptQueries } from './kept-queries.ts';
import { rangeOf, scopeMeeting } from './ranges.ts';
import type { Surveys } from './surveys.ts';

/**
 * The sync's token no longer fits a narrowed scope, so the next sync compares its rows (V36).
 * @param isKept tells whether a member stays in a scope
 */
export function* narrow(
  rows: DeviceRows,
  isKept: (scope: KeyedScope, family: FamilyName, member: Member) => boolean,
): Steps<void> {
  const { copy } = rows.store;
  for (const scope of copy.scopes.filter(({ isDerived }) => isDerived)) {
    const needs = needsOf(scope);
    const staying = withMembers(needs, (family, member) => isKept(scope, family, member));
    if (staying.length === 0) yield* copy.keepOnly(({ key }) => key !== scope.key);
    else if (memberCountOf(staying) < memberCountOf(needs)) yield* narrowTo(rows, scope, staying);
  }
}

function narrowTo({ store, shown }: DeviceRows, scope: KeyedScope, staying: ScopeNeeds): Steps<void> {
  const { collection } = scope;
  const { where } = scopeMeeting(staying);
  const [former, second] = needsOf(scope);
  const members = new Set(staying[0]?.members);
  const edges = former?.members.flatMap((member, place) => (members.has(member) ? [scope.edges?.[place]] : [])) ?? [];
  const placed = edges.flatMap((edge, place) => (edge === undefined ? [] : [[place, edge] as const]));
  // Within one family only the members tell the rows apart. In a combined scope the ranges do, too.
  const matches = shown.engine?.matcherOf({ collection, where: second ? where : { $each: where?.$each } });
  const isKept = (row: SyncRow) => matches?.(row) !== false;
  return narrowScope(store.copy, { ...scope, where, edges: Object.fromEntries(placed) }, isKept);
}

/**
 * The keys of the scopes that must stay because a queued mutation is replayed on their rows: for each row that it
 * reads, the newest scope with that row.
 */
export function scopesOfOutbox({ shown, store }: DeviceRows, scopes: readonly KeyedScope[]): ReadonlySet<unknown> {
  const newestWith = ({ collection, id }: IdRead) =>
    scopes.findLast((scope) => scope.collection === collection && store.copy.has(scope.key, id))?.key;
  return new Set(shown.engine?.rowsOfOutbox().map(newestWith));
}

const holdersOf = ({ store: { copy } }: DeviceRows, { collection, id }: IdRead): readonly KeyedScope[] =>
  copy.scopes.filter((scope) => scope.collection === collection && copy.has(scope.key, id));

/** Whether a declared scope or a queued mutation needs a row. */
export function isBound(rows: DeviceRows, row: IdRead): boolean {
  const isRow = ({ collection, id }: IdRead) => collection === row.collection && id === row.id;
  const isDeclared = holdersOf(rows, row).some(({ isDerived }) => !isDerived);
  return isDeclared || (rows.shown.engine?.rowsOfOutbox() ?? []).some(isRow);
}

/** Brings the surveys of all kept queries up to date. */
export function* surveyAll(kept: KeptQueries, surveys: Surveys): Steps<void> {
  surveys.invalidate();
  for (const [key, query] of kept.all) {
    yield* surveys.of(key, query);
    yield;
  }
}

/**
 * Drops a row, and the queries that would bring it back.
 * @param drop gets the keys of those queries @returns false if something needs the row
 */
export function* evictRow(
  rows: DeviceRows,
  { kept, surveys }: { readonly kept: KeptQueries; readonly surveys: Surveys },
  row: IdRead,
  drop: (keys: readonly string[]) => void,
): Steps<boolean> {
  yield* surveyAll(kept, surveys);
  const holders = holdersOf(rows, row);
  const held = unionOf(holders.flatMap(needsOf));
  const membersWith = (one: IdRead) => rows.shown.engine?.membersWith(one) ?? [];
  const holding = membersWith(row).filter(({ family, members }) => members.some((member) => held.has(family, member)));
  const leaving = unionOf([...holding, needOfIds(row.collection, [row.id])]);
  // The page of a range may be synced as the whole range.
  const leaves = (family: FamilyName, member: Member) =>
    leaving.has(family, member) || leaving.has(rangeOf(family)?.whole ?? family, member);
  const readers = [...kept.all.keys()].filter((key) => surveys.known.get(key)?.needs.some(leaves));
  // A list is evicted as a whole, so it must stay if a queued mutation reads another of its rows.
  const leavesToo = (other: IdRead) =>
    holdersOf(rows, other).every((scope) => holders.includes(scope)) &&
    unionOf(membersWith(other)).some((family, member) => leaving.has(family, member));
  const isQueued = rows.shown.engine?.rowsOfOutbox().some(leavesToo);
  if (isQueued || isBound(rows, row) || readers.some((key) => kept.isInUse(key))) return false;
  drop(readers);
  yield* narrow(rows, (scope, family, member) => !holders.includes(scope) || !leaving.has(family, member));
  return true;
}

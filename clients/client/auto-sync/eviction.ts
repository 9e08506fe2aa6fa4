/** V72. Takes members out of derived scopes, with their rows. That needs no server. */

import type { Steps } from '../../../replica/environment/turns.ts';
import type { SyncRow } from '../../../resolvers/sync/rows.ts';
import { type Member, needMetBy } from '../../device/needs/needs.ts';
import { needOfIds, scopeFor } from '../../device/needs/planned-needs.ts';
import type { IdRead } from '../../device/reads.ts';
import { narrowScope } from '../rows/copy-changes.ts';
import type { KeyedScope } from '../rows/scopes.ts';
import type { Session } from '../session/session.ts';
import { needsMetBy } from './arrangement.ts';
import type { KeptQueries } from './kept-queries.ts';
import type { Surveys } from './surveys.ts';

/** By the key of a scope, the members that stay. */
export type Remainders = ReadonlyMap<string | undefined, readonly Member[]>;

/** The token no longer fits a narrowed scope, so the next sync compares its rows (V36). */
export function* narrow({ store: { copy }, shown }: Session, remainders: Remainders): Steps<void> {
  for (const scope of copy.scopes) {
    const staying = new Set(remainders.get(scope.key));
    const need = needMetBy(scope);
    const members = need.members.filter((member) => staying.has(member));
    if (!remainders.has(scope.key) || members.length === need.members.length) continue;
    if (members.length === 0) {
      yield* copy.keepOnly(({ key }) => key !== scope.key);
      continue;
    }
    const { where } = scopeFor({ ...need, members });
    const edges = need.members.flatMap((member, place) => (staying.has(member) ? [scope.edges?.[place]] : []));
    const placed = edges.flatMap((edge, place) => (edge === undefined ? [] : [[place, edge] as const]));
    const isOfMember = shown.engine?.matcherOf({ collection: scope.collection, where: { $each: where?.$each } });
    const isKept = (row: SyncRow) => isOfMember?.(row) !== false;
    yield* narrowScope(copy, { ...scope, where, edges: Object.fromEntries(placed) }, isKept);
  }
}

const holdersOf = ({ store: { copy } }: Session, { collection, id }: IdRead): readonly KeyedScope[] =>
  copy.scopes.filter((scope) => scope.collection === collection && copy.has(scope.key, id));

/** Whether a declared scope or a queued operation needs a row. */
export function isBound(session: Session, row: IdRead): boolean {
  const isRow = ({ collection, id }: IdRead) => collection === row.collection && id === row.id;
  const isDeclared = holdersOf(session, row).some(({ isDerived }) => !isDerived);
  return isDeclared || (session.shown.engine?.rowsOfOutbox() ?? []).some(isRow);
}

/** Drops a row, and the queries that would bring it back. @returns false if something needs the row */
export function* evictRow(session: Session, kept: KeptQueries, surveys: Surveys, row: IdRead): Steps<boolean> {
  surveys.notice();
  for (const [key, query] of kept.all) {
    yield* surveys.of(key, query);
    yield;
  }
  const holders = holdersOf(session, row);
  const held = needsMetBy(holders.map(needMetBy));
  const membersWith = (one: IdRead) => session.shown.engine?.membersWith(one) ?? [];
  const holding = membersWith(row).filter(({ family, members }) => members.some((member) => held.has(family, member)));
  const leaving = needsMetBy([...holding, needOfIds(row.collection, [row.id])]);
  const readers = [...kept.all.keys()].filter((key) =>
    leaving.some((family, member) => surveys.known.get(key)?.needs.has(family, member) === true),
  );
  // V71. A list leaves whole, so a queued operation on another of its rows holds the list.
  const leavesToo = (other: IdRead) =>
    holdersOf(session, other).every((scope) => holders.includes(scope)) &&
    needsMetBy(membersWith(other)).some((family, member) => leaving.has(family, member));
  const isQueued = session.shown.engine?.rowsOfOutbox().some(leavesToo);
  if (isQueued || isBound(session, row) || readers.some((key) => kept.isInUse(key))) return false;
  kept.drop(readers);
  const remainderOf = (scope: KeyedScope) => {
    const { family, members } = needMetBy(scope);
    return [scope.key, members.filter((member) => !leaving.has(family, member))] as const;
  };
  yield* narrow(session, new Map(holders.map(remainderOf)));
  return true;
}

/**
 * Migrates the values that have lost a conflict, so that the conflict stays. A document is skipped if a value would
 * become a map or a counter, or the winner would be deleted, because the conflict would then disappear.
 */
import { valueAt } from '../replica/crdt/document.ts';
import { nodeAt, shownType } from '../replica/crdt/node.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import { overlaps, type Path } from '../replica/values/keypath.ts';
import { equalValues, isValueObject } from '../replica/values/value.ts';
import { migrated } from './migrate.ts';
import type { Migration } from './migrated-inputs.ts';
import { sourceOf, stampedSet } from './migrated-stamps.ts';
import { memberAt, withMember } from './required.ts';

/** Maps and counters would merge, and a removal would take the losers. */
const keepsSiblings = (operation: UpdateOperation, path: Path): boolean =>
  operation.kind === 'set' &&
  operation.backfill?.kind === 'rewrite' &&
  operation.path.length === path.length &&
  !isValueObject(operation.value);

/** @returns undefined if the operations would settle the conflict at the keypath, or the function fails for a loser */
export function rewrittenLosers(
  { definition, document }: Migration,
  operations: readonly UpdateOperation[],
  path: Path,
): readonly UpdateOperation[] | undefined {
  if (operations.some((operation) => overlaps(operation.path, path) && !keepsSiblings(operation, path)))
    return undefined;
  const [key = '', ...below] = path;
  const [winner, ...losers] = nodeAt(document.state.root, path)?.registers ?? [];
  const rewrites: UpdateOperation[] = [];
  for (const { stamp, value: former } of losers) {
    if (equalValues(former, winner?.value)) continue;
    const field = withMember(valueAt(document.state, [key]), below, former);
    const { fields, problem } = migrated(definition, document, new Map([[key, field]]));
    const value = fields.has(key) ? (memberAt(fields.get(key), below) ?? null) : former;
    if (problem !== undefined || isValueObject(value)) return undefined;
    if (!equalValues(value, former))
      rewrites.push(stampedSet(value, { kind: 'rewrite', path, source: sourceOf({ path, stamp }), former }));
  }
  return rewrites;
}

/** Migrates the losers of a value that is up to date. A loser stays as it is if the function clears or fills it. */
export function overdueLosers(migration: Migration, path: Path): readonly UpdateOperation[] {
  const node = nodeAt(migration.document.state.root, path);
  if (node === undefined || shownType(node) !== 'REGISTER') return [];
  return rewrittenLosers(migration, [], path)?.filter(keepsValue) ?? [];
}

const keepsValue = (operation: UpdateOperation): boolean =>
  operation.kind === 'set' &&
  operation.value !== null &&
  operation.backfill?.kind === 'rewrite' &&
  operation.backfill.former !== null;

/**
 * Finds the new fields that have missed a later edit of their old field, because a server without `migrate` accepted
 * it. A stale value may look like a user's edit. It is repaired only if it came from a backfill, or equals the result
 * for a previous value in the history. Otherwise the command warns.
 */
import { migrationLimits } from '../common/limits/migrations.ts';
import type { DocumentState } from '../replica/crdt/document-node.ts';
import { nodeAt, sameNode } from '../replica/crdt/node.ts';
import { isRemnant } from '../replica/crdt/unsettled.ts';
import { withoutFields } from '../replica/crdt/without-fields.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { equalValues, type Value } from '../replica/values/value.ts';
import type { Versions } from '../replica/versions.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Fields, isOld } from './migrate.ts';
import { derivedAgain, isBackfilled, valueIn } from './migrated-fields.ts';
import { isWrittenAfter } from './migrated-stamps.ts';

export interface StaleResult {
  /** The keys of the new field and of its old field. */
  readonly key: string;
  readonly source: string;
  /** What the function makes of the old field's present value. */
  readonly value: Value;
  /** False if a user may have chosen the stored value. */
  readonly isCertain: boolean;
}

/** @throws {StoreUnavailableError} */
export function staleResults(
  definition: CollectionDefinition,
  document: StoredDocument,
  versions: Versions,
): readonly StaleResult[] {
  if (isRemnant(document.state)) return [];
  const { root } = document.state;
  const keys = [...(root.map?.keys() ?? [])];
  const newKeys = keys.filter((key) => !isOld(definition, key));
  const sources = keys.filter((key) => isOld(definition, key)).slice(0, migrationLimits.migrateTrials);
  const stale: StaleResult[] = [];
  for (const source of sources) {
    const older = newKeys.filter((key) => isWrittenAfter(root, [source], key));
    if (older.length === 0) continue;
    for (const [key, value] of resultsOf(definition, document, source)) {
      if (!older.includes(key) || equalValues(value, valueIn(document, key))) continue;
      const result = { key, source, value };
      const verdict = isBackfilled(document, key) ? 'stale' : verdictOf(definition, document, result, versions);
      if (verdict !== 'edited') stale.push({ ...result, isCertain: verdict === 'stale' });
    }
  }
  return stale;
}

/** What a write of an old field's value would give the new fields. */
function resultsOf(definition: CollectionDefinition, document: StoredDocument, source: string): Fields {
  const before = { ...document, state: withoutFields(document.state, [[source]]) };
  const results = derivedAgain(definition, before, document, [source]);
  return typeof results === 'string' ? new Map() : results;
}

/** Tries the values that the old field has had since the last write of the new field. */
function verdictOf(
  definition: CollectionDefinition,
  document: StoredDocument,
  { key, source, value }: Omit<StaleResult, 'isCertain'>,
  versions: Versions,
): 'stale' | 'edited' | 'doubtful' {
  const node = nodeAt(document.state.root, [key]);
  let tried = valueIn(document, source);
  let hasChanged = false;
  for (const state of formerStates(document, versions)) {
    if (!state || !sameNode(nodeAt(state.root, [key]), node)) return hasChanged ? 'doubtful' : 'edited';
    const former = { ...document, state };
    if (equalValues(valueIn(former, source), tried)) continue;
    tried = valueIn(former, source);
    const result = resultsOf(definition, former, source).get(key);
    if (equalValues(result, valueIn(document, key))) return 'stale';
    hasChanged ||= !equalValues(result, value);
  }
  return 'doubtful';
}

/** Newest first. The state before a creation is undefined. */
function* formerStates(document: StoredDocument, versions: Versions): Generator<DocumentState | undefined> {
  let left: number = migrationLimits.migrateTrials;
  for (const version of versions.status() ? versions.ofDocument(document) : []) {
    yield version.stateBefore();
    left -= 1;
    if (left === 0) return;
  }
}

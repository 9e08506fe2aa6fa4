/**
 * Finds the rows of a mutation that the device got from its hub, and that the spoke does not update. The user saw these
 * at an older token than the sync's, so the mutation must not overwrite later edits of them.
 */
import { documentLimits } from '../../../common/limits/documents.ts';
import type { LocalRequest, Trial } from '../../device/engine-types.ts';
import { keyOf } from '../../device/footprint.ts';
import type { ConfirmedCopy } from '../rows/confirmed-copy.ts';
import type { KeyedScope } from '../rows/scopes.ts';
import { namedRows } from '../seen/named-rows.ts';

/**
 * @param isHeld whether the spoke is known to hold a row of a scope, and so keeps it current
 * @returns each row as its collection, a space and its id, with the hub's token of its last sync
 */
export function keptRowsOf(
  request: LocalRequest,
  trial: Trial,
  copy: Pick<ConfirmedCopy, 'scopes' | 'has'>,
  isHeld: (scope: KeyedScope, id: string) => boolean,
): readonly (readonly [row: string, token: string])[] {
  const scopes = copy.scopes.filter(({ keptAt }) => keptAt !== undefined);
  if (scopes.length === 0) return [];
  const named = namedRows(request, new Set(scopes.map(({ collection }) => collection)));
  const rows = new Set([...(trial.replaced ?? []).map(({ row }) => row), ...Array.from(named, keyOf)]);
  const tokenOf = (row: string) => {
    const space = row.indexOf(' ');
    const id = row.slice(space + 1);
    const scope = scopes.find(({ collection, key }) => collection === row.slice(0, space) && copy.has(key, id));
    return scope && !isHeld(scope, id) ? scope.keptAt : undefined;
  };
  const kept = [...rows].flatMap((row) => {
    const token = tokenOf(row);
    return token === undefined ? [] : [[row, token] as const];
  });
  return kept.slice(0, documentLimits.transactionDocuments);
}

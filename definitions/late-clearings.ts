/**
 * Lists the keypaths that a late removal has cleared: a removal that entered the log after `migrate` had moved the
 * value away (D43). The members of a map often share one dot, so dots alone do not show which of them its writer had
 * seen.
 */
import type { WireOperation } from '../replica/crdt/delta.ts';
import { isEmptyHint, isHint } from '../replica/crdt/move-hints.ts';
import type { Finding, LateRemoval } from '../replica/migration/late-removals.ts';
import { isWithin } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';
import { movableMembersOf } from './moved-fields.ts';

export interface LateClearing {
  readonly operation: WireOperation;
  readonly finding: Finding;
  /** Set if nothing can tell whether the client had seen a value there. */
  readonly isGuessed?: boolean;
}

export function lateClearingsOf(definition: CollectionDefinition, removal: LateRemoval): readonly LateClearing[] {
  return removal.missed.flatMap((operation, index) => {
    const finding = removal.findings[index];
    if (finding === undefined) return [];
    const members = ofOldMembers(definition, { operation, finding });
    return finding.isOnlyForMembers ? members : [{ operation, finding }, ...members];
  });
}

function ofOldMembers(definition: CollectionDefinition, { operation, finding }: LateClearing): readonly LateClearing[] {
  const isStateUnknown = isEmptyHint(operation);
  // A client with a known state has a hint for each member.
  if (isHint(operation) && !isStateUnknown && finding.wasLive) return [];
  return movableMembersOf(definition)
    .filter((path) => path.length > operation.path.length && isWithin(path, operation.path))
    .map((path) => ({
      operation: { ...operation, path, observed: isStateUnknown ? undefined : operation.observed },
      finding: { wasLive: true, isOnlyForMembers: false, arrived: [] },
      isGuessed: operation.observed !== undefined,
    }));
}

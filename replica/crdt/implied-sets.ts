/**
 * Writes to the members of a set that builds on its default: a set that nobody has assigned as a whole, and that shows
 * the default's members beside its own. These writes give the set no presence entry, and store no member of the
 * default, which would bring back what somebody discards concurrently.
 */
import type { Path } from '../values/keypath.ts';
import { isValueObject } from '../values/value.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import { discardedMember, hasValue, type ImpliedField, impliedFieldsIn, keyIn, storedState } from './implied.ts';
import type { MapNode } from './map-node.ts';
import { isLive, nodeAt, shownType } from './node.ts';
import type { IsCounter } from './upsert-options.ts';
import type { DocumentDraft, UpdateOperation } from './writes.ts';

/** Updates a document that has these implied fields. */
export function updateOverImplied(
  draft: DocumentDraft,
  fields: readonly ImpliedField[],
  operations: readonly UpdateOperation[],
  isCounter: IsCounter,
): void {
  // Each look at the state makes the next write copy the set, so a run of writes to one set looks once.
  let run: { readonly set: ImpliedField; readonly isOnDefault: boolean } | undefined;
  for (const operation of operations) {
    const { kind, path } = operation;
    const above = fieldsAlong(fields, path, path.length - 1);
    const set = above.at(-1);
    const isAddition = kind === 'set' && operation.value === true;
    if (!set?.isSet || !(isAddition || kind === 'remove')) run = undefined;
    else if (set !== run?.set) {
      const missing = missingMaps(draft.state?.root.map, above);
      for (const map of missing ?? []) draft.redo({ kind: 'makeMap', path: map, isDefault: false });
      run = { set, isOnDefault: missing !== undefined };
    }
    // An undo must find that the write replaced the implied members, though it drops no entry.
    if (draft.keepsHistory && replacesImplied(draft, fields, operation))
      draft.update({ kind: 'remove', path }, isCounter);
    draft.backfill = 'backfill' in operation ? operation.backfill : undefined;
    try {
      if (run?.isOnDefault && (isAddition || isOfDefault(run.set, path))) {
        // A discard is default data, so that a concurrent addition wins.
        draft.redo({ kind: 'assign', path, value: isAddition, floors: [], isDefault: !isAddition });
      } else draft.update(operation, isCounter);
    } finally {
      draft.backfill = undefined;
    }
  }
}

function replacesImplied(draft: DocumentDraft, fields: readonly ImpliedField[], operation: UpdateOperation): boolean {
  if (operation.kind !== 'set' || operation.isDefault || !isValueObject(operation.value)) return false;
  const { path } = operation;
  const field = fieldsAlong(fields, path, path.length).at(-1);
  return field?.value !== undefined && nodeAt(draft.state?.root, path) === undefined;
}

/** The field at a keypath, if a reader's state shows a map there that is implied or builds on its default. */
export function impliedMapAt(state: DocumentState | undefined, path: Path): ImpliedField | undefined {
  const field = state && fieldsAlong(impliedFieldsIn(state), path, path.length).at(-1);
  if (state === undefined || !isValueObject(field?.value)) return undefined;
  const isImplied = field.isSet ? isImpliedSet(state, path) : !hasValue(nodeAt(storedState(state).root, path));
  return isImplied ? field : undefined;
}

/** What a reader's state must store at a keypath to show a node there. The two differ for a default's member. */
export function nodeToStore(
  state: DocumentState | undefined,
  path: Path,
  shown: DocumentNode | undefined,
): DocumentNode | undefined {
  const set = impliedMapAt(state, path.slice(0, -1));
  if (!set?.isSet || !isOfDefault(set, path)) return shown;
  if (!isLive(shown)) return discardedMember;
  return shown?.registers[0]?.stamp.isDefault ? undefined : shown;
}

/** Whether a reader's state has a set at a keypath that builds on its default. */
export function isImpliedSet(state: DocumentState | undefined, path: Path): boolean {
  if (state === undefined) return false;
  const along = fieldsAlong(impliedFieldsIn(state), path, path.length);
  return along.at(-1)?.isSet === true && missingMaps(storedState(state).root.map, along) !== undefined;
}

const isOfDefault = ({ value }: ImpliedField, member: Path): boolean =>
  isValueObject(value) && value[member.at(-1) ?? ''] === true;

/** The fields of the first keys of a keypath; none unless each of these keys has a field. */
function fieldsAlong(fields: readonly ImpliedField[], path: Path, depth: number): readonly ImpliedField[] {
  const above: ImpliedField[] = [];
  while (above.length < depth) {
    const field = (above.at(-1)?.members ?? fields).find(({ key }) => key === path[above.length]);
    if (field === undefined) return [];
    above.push(field);
  }
  return above;
}

/**
 * The implied maps around a set, which a write must make. Undefined if the set does not build on its default.
 * @param fields lead from the root to the set
 */
function missingMaps(root: MapNode | undefined, fields: readonly ImpliedField[]): readonly Path[] | undefined {
  if (!root?.hasPresence) return undefined;
  const keys = fields.map(({ key }) => key);
  const missing: Path[] = [];
  let map: MapNode | undefined = root;
  for (const [depth, field] of fields.entries()) {
    if (map && keyIn(map, field) !== field.key) return undefined;
    const node: DocumentNode | undefined = map?.get(field.key);
    map = node && shownType(node) === 'MAP' ? node.map : undefined;
    if (map) continue;
    if (field.isSet) return isLive(node) ? undefined : missing;
    if (hasValue(node) || field.value === undefined) return undefined;
    missing.push(keys.slice(0, depth + 1));
  }
  return map?.hasPresence ? undefined : missing;
}

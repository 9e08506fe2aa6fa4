/** Recognizes by its operations that `migrate` has moved values within a write. */
import { hasBackfills } from '../crdt/backfill.ts';
import type { Delta, DocumentOperations, WireOperation } from '../crdt/delta.ts';
import type { Arrival } from '../crdt/sight.ts';
import { formatKeypath, overlaps, type Path } from '../values/keypath.ts';

export const isClearing = (operation: WireOperation): boolean =>
  operation.kind === 'remove' || (operation.kind === 'assign' && operation.value === null && !operation.isDefault);

export const isValue = (operation: WireOperation): boolean => !isClearing(operation) && operation.kind !== 'makeMap';

const noKeys: ReadonlySet<string> = new Set();

/** The keypaths at which a write clears its own values: its function has moved these. */
function pathsMovedAtArrival(operations: readonly WireOperation[]): readonly Path[] {
  const written = new Set<string>();
  const paths: Path[] = [];
  for (const operation of operations) {
    const { path } = operation;
    if (isValue(operation)) for (const depth of path.keys()) written.add(formatKeypath(path.slice(0, depth + 1)));
    else if (isClearing(operation) && written.has(formatKeypath(path))) paths.push(path);
  }
  return paths;
}

/**
 * The members that `migrate` has moved within this write. They leave no trace in their map, and only their own client
 * has seen them.
 */
export function arrivalsIn({ origin, number, earlier }: Delta, { operations }: DocumentOperations): readonly Arrival[] {
  if (earlier?.client === undefined) return [];
  if (!operations.some((operation) => operation.path.length > 1 && isClearing(operation))) return [];
  const members = pathsMovedAtArrival(operations).filter((path) => path.length > 1);
  return members.map((path) => ({ path, origin, number }));
}

export const fieldsMovedAtArrival = (operations: readonly WireOperation[]): ReadonlySet<string> =>
  new Set(pathsMovedAtArrival(operations).flatMap((path) => path.slice(0, 1)));

/**
 * May have further fields that the write removes beside its backfill.
 * @param hasClient only its own client has seen a value that moves at its arrival
 */
export function fieldsVacatedBy(touched: DocumentOperations, hasClient: boolean): ReadonlySet<string> {
  const { operations } = touched;
  if (operations.length === 1 || !operations.some(isClearing)) return noKeys;
  const arrived = hasClient ? fieldsMovedAtArrival(operations) : noKeys;
  return hasBackfills(touched) ? new Set([...arrived, ...operations.flatMap(sourceKeysOf)]) : arrived;
}

function sourceKeysOf(operation: WireOperation): readonly string[] {
  const { kind, path, backfill } = operation;
  if (backfill === undefined) return kind === 'remove' && path.length === 1 ? path : [];
  if (backfill.kind !== 'move' && backfill.kind !== 'add') return [];
  const source = backfill.source.path;
  // A set whose members are only converted in place stays in use, so its field is not vacated.
  const isRespelled = source[0] === path[0] && operation.kind === 'assign' && operation.value === true;
  return isRespelled || overlaps(source, path) ? [] : source.slice(0, 1);
}

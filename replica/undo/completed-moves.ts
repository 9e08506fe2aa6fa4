/**
 * If `migrate` had moved a value before its removal arrived, a further transaction has removed the moved value (D43).
 * An undo treats that completion as a part of the removal.
 */
import { isMoved } from '../crdt/backfill.ts';
import type { Intent } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { liveEntries } from '../crdt/live-entries.ts';
import { isLive, livenessOf, nodeAt, sameNode } from '../crdt/node.ts';
import { distinctDots, isAmong } from '../crdt/observed.ts';
import { withoutFields } from '../crdt/without-fields.ts';
import { DraftWriter } from '../crdt/writers.ts';
import { DocumentDraft } from '../crdt/writes.ts';
import { completionPrefix, type Write } from '../crdt/written-paths.ts';
import type { Steps } from '../environment/turns.ts';
import { isWithin, type Path } from '../values/keypath.ts';
import { equalValues, type Value } from '../values/value.ts';
import type { DocumentVersion, Versions } from '../versions.ts';
import type { Lineages } from './lineage.ts';
import { type CompletedMove, copy, type ReorderedVersion } from './reordered-removal.ts';
import { type MaybeNode, removalOf, typeOf } from './restoration.ts';

type LoggedMove = CompletedMove & { readonly completion: DocumentVersion };

/** The value of a field into which `migrate` had added a moved value, without that value. */
export interface Remainder {
  readonly path: Path;
  readonly value: Value;
}

/** Gives a sum its remainder, after the completion has taken the sum. */
export function leaving({ path, value }: Remainder, root: MaybeNode): Intent {
  const common = { observed: [], path, isDefault: false };
  return typeOf(nodeAt(root, path)) === 'COUNTER'
    ? { kind: 'makeCounter', base: Number(value), ...common }
    : { kind: 'assign', value, floors: [], ...common };
}

/** The operations of a completion. The first drops nothing, and names the removal. */
export function completing({ removal, source, taken }: CompletedMove, root: MaybeNode): readonly Intent[] {
  const removals = taken.flatMap((path) => {
    const node = nodeAt(root, path);
    return node ? removalOf(path, node) : [];
  });
  return [{ observed: [], kind: 'remove', path: [...source, completionPrefix + removal], floors: [] }, ...removals];
}

/**
 * The moved values that a completion has removed. Undefined if it completes a removal that missed an undo (H35), or if
 * another replica's completion had taken all.
 */
export function moveIn(completion: DocumentVersion): LoggedMove | undefined {
  const [name = [], ...paths] = completion.writes.filter(({ kind }) => kind === 'remove').map(({ path }) => path);
  const key = name.at(-1);
  if (!key?.startsWith(completionPrefix)) return undefined;
  const root = completion.stateBefore()?.root;
  const taken = paths.filter((path) => isLive(nodeAt(root, path)));
  if (taken.length === 0) return undefined;
  return { removal: key.slice(completionPrefix.length), source: name.slice(0, -1), taken, completion };
}

/** The completions that a removal, or its redo, has got. */
export function* movesOf(version: DocumentVersion, lineages: Lineages): Steps<readonly LoggedMove[]> {
  const moves: LoggedMove[] = [];
  for (const completion of version.kind === 'updated' ? lineages.versions.completionsAfter(version) : []) {
    const { root, isInverse } = yield* lineages.descentOf(version);
    const isOwn = !isInverse && completion.writes[0]?.path.at(-1) === completionPrefix + root;
    const move = isOwn && moveIn(completion);
    if (move) moves.push(move);
    yield;
  }
  return moves;
}

/** Whether a removal has got its completion at a keypath. */
export function isCompleted(removal: DocumentVersion, source: Path, versions: Versions): boolean {
  const name = [...source, completionPrefix + removal.transaction];
  return [...versions.completionsAfter(removal)].some(({ writes }) => equalValues(writes[0]?.path, name));
}

/** A version as if it had removed the moved values itself. */
export function* withMoves(version: ReorderedVersion, lineages: Lineages): Steps<ReorderedVersion> {
  const moves = yield* movesOf(version, lineages);
  if (moves.length === 0) return version;
  // No restored entry gets a later time than its writer's.
  const time = Number.MAX_SAFE_INTEGER;
  const draft = new DocumentDraft(version.stateBefore(), new DraftWriter('', 0, time, { time, client: undefined }));
  for (const { completion, taken } of moves) {
    const found = completion.stateBefore();
    // A further migration may lie between the removal and its completion.
    for (const path of taken)
      if (!sameNode(nodeAt(found?.root, path), nodeAt(draft.state?.root, path))) copy(found, draft, path);
    yield;
  }
  const taken = moves.flatMap((move) => move.taken);
  const before = draft.state;
  const logged = version.stateAfter();
  const after = logged && moves.reduce(withRemainders, withoutFields(logged, taken));
  return {
    ...version,
    moves,
    writes: [...version.writes, ...taken.map((path): Write => ({ kind: 'remove', path }))],
    before: () => version.documentOf(before),
    after: () => version.documentOf(after),
    stateBefore: () => before,
    stateAfter: () => after,
  };
}

/** Adds what a completion has left of the fields into which values were added. Those are top-level fields. */
function withRemainders(state: DocumentState, { completion }: LoggedMove): DocumentState {
  const root = completion.stateAfter()?.root;
  const map = state.root.map?.copy();
  for (const { kind, path } of completion.writes) {
    const node = kind !== 'remove' && nodeAt(root, path);
    if (node) map?.setChild(path[0] ?? '', node, livenessOf(map.get(path[0] ?? '')), livenessOf(node));
  }
  return map ?? state;
}

/** The other keypaths at which a write counts: an undo takes both places of a moved value for one. */
export function otherPlaces({ kind, path }: Write, { source, taken }: CompletedMove): readonly Path[] {
  const reaches = (place: Path) => isWithin(path, place) || (kind !== 'makeMap' && isWithin(place, path));
  if (reaches(source)) return taken;
  return taken.some(reaches) ? [source] : [];
}

/** The keypaths at which the hub may have completed a spoke's removal. A refresh does not tell. */
export function leftToHub(version: ReorderedVersion): readonly Path[] {
  const removals = version.sight()?.removals ?? [];
  if (removals.length === 0) return [];
  const before = version.stateBefore()?.root;
  const movedIn = (root: MaybeNode) => liveEntries(root, []).filter(({ stamp }) => isMoved(stamp));
  const moved = movedIn(before);
  // A spoke that has `migrate` removes the moved values itself.
  if (moved.length === 0 || movedIn(version.stateAfter()?.root).length < moved.length) return [];
  const dots = distinctDots(moved.map(({ stamp }) => stamp));
  const fields = new Set(moved.map(({ path }) => path[0]));
  return removals
    .filter(({ path }) => !isLive(nodeAt(before, path)))
    .filter(
      ({ path, observed = [], replaced = [] }) =>
        fields.has(path[0]) || [...observed, ...replaced].some((dot) => isAmong(dots, dot)),
    )
    .map(({ path }) => path);
}

/** What migrations have made of a transaction's writes. */
import { isFill } from '../crdt/backfill.ts';
import { isImpliedSet } from '../crdt/implied-sets.ts';
import { isLive, nodeAt, sameNode } from '../crdt/node.ts';
import { shownValue } from '../crdt/shown.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Write } from '../crdt/written-paths.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';
import { equalValues } from '../values/value.ts';
import type { DocumentVersion, ServerWrites } from '../versions.ts';
import { type MaybeNode, typeOf } from './restoration.ts';
import { stampsIn } from './rivals.ts';
import { WriterSight } from './writer-sight.ts';

/** Recognizes which writes of one version only store the results of `migrate`. */
export class Backfills {
  readonly #sight: WriterSight;
  readonly #server: ServerWrites;
  readonly #rewritten: ReadonlySet<string>;
  #migrated: MaybeNode;

  constructor(sight: WriterSight, server: ServerWrites) {
    this.#sight = sight;
    this.#server = server;
    const writes = sight.version.writes.filter(({ kind }) => kind !== 'remove');
    this.#rewritten = new Set(writes.map(({ path }) => formatKeypath(path)));
  }

  /** @param undone the version that the undo takes back */
  has({ kind, path }: Write, undone: WriterSight): boolean {
    const sight = this.#sight;
    const { version } = sight;
    if (version.undoes !== undefined || kind === 'increment' || path.length === 0) return false;
    const left = stampsIn(nodeAt(sight.after, path));
    if (!this.#rewritten.has(formatKeypath(path)))
      return left.length === 0 && (this.#storesSetOf(path) || this.#clears(path));
    // An edit leaves an entry of its own transaction. A refresh has none, so its entries must be known ones.
    const isEdit = (stamp: Stamp) =>
      !stamp.isDefault && (version.isFromHub ? !undone.wrote(stamp) : sight.wrote(stamp));
    if (left.length === 0 || left.some(isEdit)) return false;
    // A user's discard of a default's member is default data too.
    return path.length === 1 || !isImpliedSet(sight.document?.state, path.slice(0, -1));
  }

  /** `tideline migrate --defaults` gives a set presence, and drops the marks of its discarded members. */
  #storesSetOf(member: Path): boolean {
    const sight = this.#sight;
    const presence = nodeAt(sight.after, member.slice(0, -1))?.map?.presence ?? [];
    const isDiscarded = nodeAt(sight.before, member)?.registers[0]?.value === false;
    const wasImplied = nodeAt(sight.before, member.slice(0, -1))?.map?.hasPresence === false;
    return isDiscarded && wasImplied && presence.some(isFill);
  }

  /** A removal leaves no stamp, so only the function can tell whether it removes a node. */
  #clears(path: Path): boolean {
    this.#migrated ??= this.#server.migrated(this.#sight.version.before());
    return isLive(nodeAt(this.#sight.before, path)) && !isLive(nodeAt(this.#migrated, path));
  }
}

/** The keys of the fields in which a version has nothing but backfills. */
export function backfilledFields(version: DocumentVersion, server: ServerWrites): ReadonlySet<string | undefined> {
  const sight = new WriterSight(version);
  const backfills = new Backfills(sight, server);
  const keys = new Set(version.writes.map(({ path }) => path[0]));
  for (const write of version.writes) if (!backfills.has(write, sight)) keys.delete(write.path[0]);
  return keys;
}

interface Sides {
  readonly before: MaybeNode;
  readonly after: MaybeNode;
}

/** The keypaths that a transaction left alone, but whose migrated values follow from what it wrote. */
export function* derivedPaths(stored: Sides, migrated: Sides, path: Path = []): Generator<Path> {
  const { before, after } = migrated;
  if (equalValues(before && shownValue(before), after && shownValue(after))) return;
  const areMaps = [stored.before, stored.after, before, after].every((node) => typeOf(node) === 'MAP');
  if (!areMaps) {
    if (sameNode(stored.before, stored.after)) yield path;
    return;
  }
  for (const key of new Set([...(before?.map?.keys() ?? []), ...(after?.map?.keys() ?? [])]))
    yield* derivedPaths(membersAt(stored, key), membersAt(migrated, key), [...path, key]);
}

const membersAt = ({ before, after }: Sides, key: string): Sides => ({
  before: before?.map?.get(key),
  after: after?.map?.get(key),
});

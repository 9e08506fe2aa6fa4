/** H35. What a version keeps of the causal context of its transaction. */
import { decodeDelta, encodeDelta } from '../codec/delta-codec.ts';
import type { Delta, WireOperation } from '../crdt/delta.ts';
import { stampsInNode } from '../crdt/document.ts';
import { nodeAt } from '../crdt/node.ts';
import type { Ancestry } from '../crdt/version.ts';
import { DeltaWriter } from '../crdt/writers.ts';
import type { Write } from '../crdt/written-paths.ts';
import { atOnce } from '../environment/turns.ts';
import { isWhole } from '../erasure/tombstones.ts';
import { spokeOf } from '../names/spoke-names.ts';
import { equalValues } from '../values/value.ts';
import { completionAuthor, type Removal, type VersionSight } from '../versions.ts';
import type { AppliedChange } from './event-codec.ts';

const isRemoval = (write: Write | WireOperation): write is Removal => write.kind === 'remove' && 'floors' in write;

export interface EncodedSight {
  readonly bytes: Uint8Array;
  /** @see DocumentVersion.isOutlived */
  readonly isOutlived: boolean;
}

/** @see DocumentVersion.sight */
export function encodeSight(delta: Delta, change: AppliedChange): EncodedSight | undefined {
  const { origin, number, context, time, observed, earlier, undoes } = delta;
  const { collection, id, before, after } = change;
  const isRemoved = !after && isWhole(before) && change.operations.some(({ path }) => path.length === 0);
  if (isRemoved || change.isErased || delta.refresh || delta.author === completionAuthor) return undefined;
  const removals = undoes === undefined ? change.operations.filter(isRemoval).filter(({ backfill }) => !backfill) : [];
  if (removals.length === 0 && !(undoes === undefined ? observed?.size : spokeOf(origin))) return undefined;
  const operations = removals.length > 0 ? [{ collection, id, operations: removals }] : [];
  const isOutlived = removals.some(({ path }) => {
    const node = nodeAt(after?.root, path);
    return node && stampsInNode(node).some((stamp) => stamp.origin !== origin || stamp.number !== number);
  });
  return { bytes: atOnce(encodeDelta({ origin, number, context, time, observed, earlier, operations })), isOutlived };
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeSight(bytes: Uint8Array, ancestry: Ancestry): VersionSight {
  const delta = decodeDelta(bytes);
  const removals: VersionSight['removals'][number][] = [];
  for (const removal of delta.operations.flatMap(({ operations }) => operations.filter(isRemoval))) {
    const first = removals.at(-1);
    // A backdated removal may have a second operation, with the entries that its client had seen and that others have
    // replaced since.
    if (first?.observed && !first.replaced && removal.observed && equalValues(first.path, removal.path))
      removals.splice(-1, 1, { ...first, replaced: removal.observed, floors: [...removal.floors, ...first.floors] });
    else removals.push(removal);
  }
  return { writer: new DeltaWriter(delta, ancestry, undefined), removals };
}

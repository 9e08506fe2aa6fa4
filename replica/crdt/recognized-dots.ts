/** Finds the writes to a document whose values a device showed, by the digests of those values. */
import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import { digestsOf, objectDigestOf, type ReplacedValue } from '../values/value-digests.ts';
import { counterValue } from './counter.ts';
import type { DotName } from './delta.ts';
import type { DocumentNode } from './document-node.ts';
import { counterIsLive, nodeAt } from './node.ts';
import { distinctDots, isAmong } from './observed.ts';
import type { Stamp } from './stamp.ts';

interface Verdict {
  readonly stamp: Stamp;
  readonly wasShown: boolean;
}

/**
 * A write is recognized if the device showed all that it has left at the replaced keypaths.
 * @param root has only the fields that the user may read, or a guessed digest would reveal a hidden value
 * @returns in the order of `compareDots`
 */
export function recognizedDots(root: DocumentNode, replaced: readonly ReplacedValue[]): readonly DotName[] {
  const verdicts = replaced.flatMap(({ path, digests }) => {
    const node = nodeAt(root, path);
    return node ? [...verdictsOn(node, path, new Set(digests))] : [];
  });
  const dotsWith = (wasShown: boolean) =>
    distinctDots(verdicts.filter((verdict) => verdict.wasShown === wasShown).map(({ stamp }) => stamp));
  const contradicted = dotsWith(false);
  return dotsWith(true).filter((dot) => !isAmong(contradicted, dot));
}

function* verdictsOn({ registers, map, counter }: DocumentNode, path: Path, shown: Set<string>): Generator<Verdict> {
  const shows = (value: Value) => [...digestsOf(path, value)].every((digest) => shown.has(digest));
  for (const { stamp, value } of registers) yield { stamp, wasShown: shows(value) };
  for (const stamp of map?.presence ?? []) yield { stamp, wasShown: shown.has(objectDigestOf(path)) };
  for (const [key, child] of map ?? []) yield* verdictsOn(child, [...path, key], shown);
  if (!counterIsLive(counter)) return;
  // A device shows only the sum, so that speaks for all writes to the counter.
  const wasShown = shows(counterValue(counter));
  for (const stamp of counter.presence) yield { stamp, wasShown };
  for (const { stamp } of counter.bases) yield { stamp, wasShown };
}

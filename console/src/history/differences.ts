/** Compares two states of a document, field by field. */
import type { Json } from '../../../definitions/shown-types.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { isEqual, isMap, memberOf } from '../document/edits/json.ts';

export interface Pair {
  readonly path: Path;
  readonly before: Json | undefined;
  readonly after: Json | undefined;
  readonly isChanged: boolean;
}

/** A changed map is split into its keys, so that a small change of a large map shows. */
export function pairsOf(before: Json | undefined, after: Json | undefined, path: Path = []): readonly Pair[] {
  const isChanged = !isEqual(before, after);
  if (!isMap(before) || !isMap(after) || (!isChanged && path.length > 0)) return [{ path, before, after, isChanged }];
  return Object.keys({ ...before, ...after })
    .filter((key) => key !== '_id' || path.length > 0)
    .flatMap((key) => pairsOf(memberOf(before, key), memberOf(after, key), [...path, key]));
}

const excerptLength = 240;

/** The part of a long text in which it first differs from the other text. */
export function excerptOf(text: string, other: string): string {
  if (text.length <= excerptLength) return text;
  let same = 0;
  if (text !== other) while (text[same] === other[same]) same += 1;
  const from = Math.max(0, same - excerptLength / 4);
  const to = from + excerptLength;
  return `${from > 0 ? '…' : ''}${text.slice(from, to)}${to < text.length ? '…' : ''}`;
}

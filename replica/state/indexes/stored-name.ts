/**
 * The name under which a table stores an index has a hash of the implied values in its keys. A replica with other
 * defaults, or of a release without them, does not know that name, and builds the index again.
 */
import { sha256Hex } from '../../../common/sha256.ts';
import type { ImpliedField } from '../../crdt/implied.ts';
import { impliedIn } from '../../query/indexes/index-fields.ts';
import type { IndexShape } from '../../query/indexes/index-shape.ts';
import { type Json, jsonFromValue } from '../../values/json.ts';
import type { Path } from '../../values/keypath.ts';

/**
 * The marks in the names that earlier releases stored. Their indexes stay valid, and tell the server's start that these
 * releases read defaults here. So no new index may get one of them.
 */
const releasedMarks = { '0.3.0': '\u0000implied', '0.4.0': '\u0000defaults' } as const;
const ownMark = '\u0000read';

export function releasedMarkIn(name: Path): { readonly release: string; readonly mark: string } | undefined {
  const found = Object.entries(releasedMarks).find(([, mark]) => mark === name.at(-2));
  return found && { release: found[0], mark: found[1] };
}

/** Up to release 0.4.0, the key of a counter was a sum of floats. A write could not find such an entry to delete it. */
const decimalMark = '\u0000decimal counts';

export function storedName(shape: IndexShape, implied: readonly ImpliedField[], mark = ownMark): Path {
  const { fields, hasCounts } = shape;
  const path = hasCounts ? [...shape.path, decimalMark] : shape.path;
  const read = fields.flatMap((field) => impliedIn(field, implied));
  if (read.length === 0) return path;
  return [...path, mark, sha256Hex(JSON.stringify(read.map(jsonOf))).slice(0, 16)];
}

const jsonOf = ({ key, aliases, value = null, members }: ImpliedField): Json => [
  key,
  aliases,
  jsonFromValue(value),
  members.map(jsonOf),
];

/**
 * D16. The name under which a table stores an index has a hash of the implied values in its keys. A replica with other
 * defaults, or of a release without them, does not know that name, and builds the index again.
 */
import { sha256Hex } from '../../../common/sha256.ts';
import type { ImpliedField } from '../../crdt/implied.ts';
import { impliedIn } from '../../query/indexes/index-fields.ts';
import type { IndexShape } from '../../query/indexes/index-shape.ts';
import { type Json, jsonFromValue } from '../../values/json.ts';
import type { Path } from '../../values/keypath.ts';

/** D52. Release 0.3.0 had a mark of its own, by which its tables and backups can be told. Its indexes stay valid. */
export const uncheckedMark = '\u0000implied';
const checkedMark = '\u0000defaults';

export function storedName({ fields, path }: IndexShape, implied: readonly ImpliedField[], mark = checkedMark): Path {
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

/** Digests by which a site recognizes the values that a device showed. Both of them use this file. */
import { sha256Base64Url } from '../../common/sha256.ts';
import { jsonFromValue } from './json.ts';
import type { Path } from './keypath.ts';
import { emptyObject, isValueObject, type Value } from './value.ts';

/** What a device showed at a keypath of a row, before a mutation replaced or removed it. */
export interface ReplacedValue {
  /** The collection, a space and the id. */
  readonly row: string;
  readonly path: Path;
  readonly digests: readonly string[];
}

const digestCharacters = 10;

const digestOf = (path: Path, value: Value): string =>
  sha256Base64Url(JSON.stringify([path, jsonFromValue(value)])).slice(0, digestCharacters);

/** Stands for an object at a keypath, whatever its members are. */
export const objectDigestOf = (path: Path): string => digestOf(path, emptyObject());

/** Each member of an object has its own digest, because each may come from another write. */
export function* digestsOf(path: Path, value: Value): Generator<string> {
  if (!isValueObject(value)) {
    yield digestOf(path, value);
    return;
  }
  yield objectDigestOf(path);
  for (const [key, member] of Object.entries(value)) yield* digestsOf([...path, key], member);
}

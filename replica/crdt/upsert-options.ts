/** How one upsert treats the values that a document shows. */
import type { Path } from '../values/keypath.ts';
import { equalValues, type Value } from '../values/value.ts';
import type { DocumentNode } from './document-node.ts';
import { isLive } from './node.ts';
import { shownValue } from './shown.ts';

export type IsCounter = (path: Path) => boolean;

export interface UpsertOptions {
  readonly isCounter: IsCounter;
  readonly isDefault: boolean;
  /** Which of the shown values the upsert keeps: none, equal ones, or all. */
  readonly keeps: 'NOTHING' | 'EQUAL' | 'SHOWN';
  /** Whether a `set` has cleared the object first. */
  readonly isReset?: boolean;
}

export function isKept(node: DocumentNode | undefined, value: Value, { keeps }: UpsertOptions): boolean {
  if (keeps === 'NOTHING' || !isLive(node) || node === undefined) return false;
  return keeps === 'SHOWN' || equalValues(shownValue(node), value);
}

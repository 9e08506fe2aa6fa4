/** Why a draft refuses a write. */

import { BadUserInputError, IdImmutableError, TypeMismatchError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import { isValueObject } from '../values/value.ts';
import type { DocumentNode, FieldType } from './document-node.ts';
import { nodeAt, shownType } from './node.ts';
import { shownValue } from './shown.ts';

/** Checks the path of a write. */
export function checkPath(kind: string, path: Path, levelsBelow: number): void {
  if (path.length > 0 && path[0] !== '_id' && path.length + levelsBelow <= documentLimits.documentDepth) return;
  const argument = `${kind}.path`;
  if (path[0] === '_id') throw new IdImmutableError(argument);
  if (path.length === 0) throw new BadUserInputError(argument, 'must name a field: upsert or remove whole documents');
  checkLevels(path, levelsBelow, argument);
}

export function checkLevels(path: Path, levelsBelow: number, argument: string): void {
  if (path.length + levelsBelow > documentLimits.documentDepth) {
    throw new BadUserInputError(argument, `a document may have at most ${documentLimits.documentDepth} levels`);
  }
}

/** An object stored whole has no nodes for its members, so a member cannot be removed alone. */
export function checkNotWithinRegister(root: DocumentNode | undefined, path: Path): void {
  for (let depth = 1; depth < path.length; depth++) {
    const ancestor = path.slice(0, depth);
    const node = nodeAt(root, ancestor);
    if (node && shownType(node) === 'REGISTER' && isValueObject(shownValue(node))) {
      throw mismatch(ancestor, 'is an object stored whole: use set to replace it');
    }
  }
}

export const mismatch = (path: Path, problem: string): TypeMismatchError =>
  new TypeMismatchError(formatKeypath(path), problem);

/** The type's name in error messages. */
export const nameOf = (type: FieldType | undefined): string => `a ${type?.toLowerCase()}`;

export const isNumber = (value: Value | undefined): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint';

export const tooLarge = (path: Path, by: number, remedy: string): BadUserInputError =>
  new BadUserInputError('increment', `${by} cannot be added to ${formatKeypath(path)}: ${remedy}`);

/** Why a draft refuses a write. */
import { BadUserInputError, IdImmutableError, TypeMismatchError } from '../../common/errors.ts';
import { limits } from '../../common/shared-limits.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';
import type { FieldType } from './document-node.ts';

/** M22. Checks the path of a write. */
export function checkPath(kind: string, path: Path, levelsBelow: number): void {
  if (path.length > 0 && path[0] !== '_id' && path.length + levelsBelow <= limits.documentDepth) return;
  const argument = `${kind}.path`;
  if (path[0] === '_id') throw new IdImmutableError(argument);
  if (path.length === 0) throw new BadUserInputError(argument, 'must name a field: upsert or remove whole documents');
  checkLevels(path, levelsBelow, argument);
}

export function checkLevels(path: Path, levelsBelow: number, argument: string): void {
  if (path.length + levelsBelow > limits.documentDepth) {
    throw new BadUserInputError(argument, `a document may have at most ${limits.documentDepth} levels`);
  }
}

export const mismatch = (path: Path, problem: string): TypeMismatchError =>
  new TypeMismatchError(formatKeypath(path), problem);

/** The type's name in error messages. */
export const nameOf = (type: FieldType | undefined): string => `a ${type?.toLowerCase()}`;

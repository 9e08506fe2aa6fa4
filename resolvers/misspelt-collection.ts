import { BadUserInputError } from '../common/errors.ts';
import { similarName } from '../definitions/check-conditions.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { Context } from './context.ts';

/**
 * For the admin. Any name may be a collection, but an operator who mistypes one must not hear that all is done.
 * @throws {BadUserInputError} the site knows nothing of the collection, and defines a similar one
 */
export function* checkSpelling(name: string, { definitions, reader, replica }: Context): Steps<void> {
  const similar = similarName(
    name,
    definitions.collections.map((one) => one.name),
  );
  if (similar === undefined || similar === name) return;
  const [version] = replica.versions.ofCollection(name);
  if (version !== undefined || (yield* reader.hasDocuments(name))) return;
  throw new BadUserInputError('collection', `the site has no ${JSON.stringify(name)}: did you mean ${similar}?`);
}

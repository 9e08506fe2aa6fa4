/** Nothing checks the types of a resolver's calls at run time, and a filter outside of `where` would match all. */
import { BadUserInputError } from '../../common/errors.ts';

const ofQuery = ['where', 'search', 'orderBy', 'first'];

/** By tool. One object may serve `find` and `count`. */
const optionsOf = {
  find: [...ofQuery, 'offset'],
  count: [...ofQuery, 'offset'],
  live: [...ofQuery, 'after'],
  aggregate: ['where', 'search', 'groupBy', 'period', 'timeZone', 'first'],
  update: ['set', 'increment', 'remove', 'removeKeys', 'add', 'discard', 'ifUnchangedSince'],
  remove: ['ifUnchangedSince'],
};

/** @throws {BadUserInputError} */
export function checkOptions(tool: keyof typeof optionsOf, options: object): void {
  const known = optionsOf[tool];
  const stray = Object.keys(options).find((name) => !known.includes(name));
  if (stray !== undefined) throw new BadUserInputError(stray, `is not an option of ${tool}: use ${known.join(', ')}`);
}

/** A custom resolver's transaction cannot pause, so its long arguments are split before it runs. */
import { documentLimits } from '../../common/limits/documents.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import type { MaybePromise, Steps } from '../../replica/environment/turns.ts';
import { countWords, isLong } from '../../replica/query/text/word-counts.ts';
import type { Context } from '../context.ts';

export function splitLongArguments(args: unknown, { transaction, definitions, turns }: Context): MaybePromise<void> {
  if (transaction && definitions.collections.some(({ search }) => search)) return turns.runNow(splitWithin(args, 0));
}

function* splitWithin(value: unknown, depth: number): Steps<void> {
  if (typeof value !== 'object' || value === null || depth > documentLimits.documentDepth) return;
  for (const member of Object.values(value))
    if (typeof member === 'object') yield* splitWithin(member, depth + 1);
    else if (typeof member === 'string' && isLong([member])) yield* countWords([member], queryLimits.searchFieldWords);
}

/** Sums up the open subscriptions of a server by their texts, for its admin. */
import type { GraphQLSchema } from 'graphql';
import { inspectionLimits } from '../../common/limits/inspection.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import type { OpenSubscription } from '../../resolvers/inspection.ts';
import { operationText } from '../operation/operation-text.ts';
import type { Topic } from '../subscriptions/topic.ts';

/** Each may have a text that was never printed: a millisecond or two. */
const topicsAtOnce = 16;

/** Those with stalled readers come first, then those with the most readers. */
export function* openSubscriptions(
  topics: readonly Topic[],
  schema: GraphQLSchema,
): Steps<readonly OpenSubscription[]> {
  const byKey = new Map<string, OpenSubscription>();
  const add = ({ operation, readers, stalledReaders }: Topic) => {
    if (operation === undefined || readers === 0) return;
    const shown = operationText(schema, operation);
    const sum = byKey.get(shown.key);
    byKey.set(shown.key, {
      variants: (sum?.variants ?? 0) + 1,
      readers: (sum?.readers ?? 0) + readers,
      stalledReaders: (sum?.stalledReaders ?? 0) + stalledReaders,
      ...shown,
    });
  };
  yield* each(topics, add, topicsAtOnce);
  return [...byKey.values()]
    .sort((a, b) => b.stalledReaders - a.stalledReaders || b.readers - a.readers)
    .slice(0, inspectionLimits.operations);
}

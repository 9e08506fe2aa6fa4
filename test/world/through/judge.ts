/** Finds traces of writes that no named mutation has made. It reads only the data, and knows nothing of rules. */
import { z } from 'zod';
import { mark, pinnedIds } from './app.ts';
import { topicId } from './draw.ts';

export const stateQuery = `{ topic(id: "${topicId}") { score } entries(first: 1000) { nodes { _id text } } }`;

const stateType = z.object({
  topic: z.object({ score: z.number() }),
  entries: z.object({ nodes: z.array(z.object({ _id: z.string(), text: z.string().nullable() })) }),
});

export type State = z.infer<typeof stateType>;

export const stateOf = (data: unknown): State => stateType.parse(data);

/** @param votes how many votes the users have sent so far */
export function strayWritesIn({ topic, entries: { nodes } }: State, votes: number): readonly string[] {
  const unmarked = nodes.filter(({ text }) => !text?.startsWith(mark));
  const removed = pinnedIds.filter((id) => !nodes.some(({ _id }) => _id === id));
  return [
    ...unmarked.map(({ _id, text }) => `entry ${_id} has the text ${text}`),
    ...removed.map((id) => `entry ${id} is removed`),
    ...(topic.score > votes ? [`the score is ${topic.score} after ${votes} votes`] : []),
  ];
}

/** A server that refused every write would have no stray one either. @param due posts that nothing may have removed */
export const missingPostsIn = ({ entries }: State, due: Iterable<string>): readonly string[] =>
  [...due].filter((id) => !entries.nodes.some(({ _id }) => _id === id)).map((id) => `the post ${id} is missing`);

/** Checks a reply's shape. A reply of the wrong shape is another command's, and says nothing about the site. */
import { outOfStep } from './problems.ts';

/** Rejects as a command with an unknown outcome does. */
export async function shaped<Reply>(answer: Promise<Reply>, fits: (reply: Reply) => boolean): Promise<Reply> {
  const reply = await answer;
  if (!fits(reply)) throw new Error(outOfStep);
  return reply;
}

/** The value of a key or a field, which may be missing. */
export const isValue = (reply: unknown): boolean => reply === null || Buffer.isBuffer(reply);

export const isValues = (count: number) => (reply: unknown) =>
  Array.isArray(reply) && reply.length === count && reply.every(isValue);

/** Of a script whose reply begins with the four fields of the log's head. */
export const hasHead = (reply: unknown): boolean => Array.isArray(reply) && reply.length >= 4;

/** Entries of a stream, each with its id and its fields. */
export const isEntries = (reply: unknown): boolean =>
  Array.isArray(reply) && reply.every((entry) => Array.isArray(entry?.[1]) && entry[1].every(isValue));

export const isHash = (reply: unknown): boolean =>
  typeof reply === 'object' && reply !== null && Object.values(reply).every((value) => typeof value === 'string');

/**
 * A spoke asks its hub about the tokens that its cursor cannot judge (S19). Any of its replicas may get such a token,
 * but only one is connected to the hub. So questions go through the spoke's log, and answers come with a refresh.
 */
import { siteLimits } from '../../common/limits/linked-sites.ts';
import type { Delta } from '../crdt/delta.ts';
import { sha1 } from '../log/sealed.ts';

/** The write counts, whichever value the document shows. */
export const questionsKey = { collection: '__hubCommands', id: 'questions' } as const;

/** Whether the state of the refresh that brings it has all that a token shows. False: no state of the hub will. */
export type Answer = readonly [question: string, isReached: boolean];

/** @param token in the terms of the hub */
export const questionId = (token: string): string => sha1(token).slice(0, 16);

/** The tokens that a transaction asks about. */
export function questionsIn({ operations: [touched] }: Delta): readonly string[] {
  if (touched?.collection !== questionsKey.collection || touched.id !== questionsKey.id) return [];
  return touched.operations.flatMap((one) => (one.kind === 'assign' ? String(one.value).split(' ') : []));
}

/** The newest come first. */
export const withAnswers = (kept: readonly Answer[], come: ReadonlyMap<string, boolean>): readonly Answer[] =>
  [...come, ...kept.filter(([question]) => !come.has(question))].slice(0, siteLimits.answers);

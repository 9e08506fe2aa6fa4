/** Finds the long texts that a change of a text index needs, and splits them in the turns before. */
import { queryLimits } from '../../../common/limits/queries.ts';
import type { Delta } from '../../crdt/delta.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Steps } from '../../environment/turns.ts';
import type { IndexShape } from '../../query/indexes/index-shape.ts';
import { countWords, effortOf, isLong, textsAt, textsIn } from '../../query/text/word-counts.ts';
import type { WordsField } from '../../query/text/word-keys.ts';

type Shapes = readonly IndexShape[];

/** What one turn splits, in all texts together. An ordinary batch of an import fits. */
export const effortPerTurn = 8 * queryLimits.longTextEffort;

function wordsFieldIn(shapes: Shapes): WordsField | undefined {
  for (const { fields } of shapes) if (fields[0]?.kind === 'words') return fields[0];
  return undefined;
}

/** The texts of each searched field. */
const textsOf = (shapes: Shapes, state: DocumentState | undefined): readonly (readonly string[])[] =>
  (state && wordsFieldIn(shapes)?.paths.map((path) => textsAt(state, path))) ?? [];

export const effortIn = (shapes: Shapes, state: DocumentState | undefined): number =>
  effortOf(textsOf(shapes, state).flat());

export function* splitAhead(shapes: Shapes, states: readonly (DocumentState | undefined)[]): Steps<void> {
  for (const state of states) for (const texts of textsOf(shapes, state)) if (isLong(texts)) yield* countWords(texts);
}

/** Whether the texts that deltas bring, and those that they change or remove, are too long for one turn. */
export function hasLongTexts(
  deltas: readonly Delta[],
  shapesOf: (collection: string) => Shapes,
  stateOf: (collection: string, id: string) => DocumentState | undefined,
): boolean {
  let effort = 0;
  for (const delta of deltas)
    for (const { collection, id, operations } of delta.operations) {
      const field = wordsFieldIn(shapesOf(collection));
      if (field === undefined) continue;
      const isIndexed = (key: string) => field.tenant?.[0] === key || field.paths.some(([first]) => first === key);
      const indexed = operations.filter(({ path: [key] }) => key === undefined || isIndexed(key));
      if (indexed.length > 0) effort += effortIn(shapesOf(collection), stateOf(collection, id));
      // A member of a set stands in the keypath.
      for (const one of indexed) if (one.kind === 'assign') effort += effortOf(textsIn(one.value)) + effortOf(one.path);
      if (effort > effortPerTurn) return true;
    }
  return false;
}

import { type DocumentNode, visit } from 'graphql';
import { memoized } from '../../common/memoized.ts';

/** A built-in field gets a prefix if the app has taken its name: `builtInViewer` is `viewer`. */
const usualNameOf = (name: string): string =>
  name.replace(/^builtIn(?:BuiltIn)*(.)/, (_, first: string) => first.toLowerCase());

/** The names of all fields and arguments in a document, whatever their types. Aliases and strings do not count. */
export const usedNamesOf = memoized((document: DocumentNode) => {
  const fieldNames = new Set<string>();
  const argumentNames = new Set<string>();
  visit(document, {
    Field: ({ name }) => void fieldNames.add(usualNameOf(name.value)),
    Argument: ({ name }) => void argumentNames.add(name.value),
  });
  return { fieldNames, argumentNames };
});

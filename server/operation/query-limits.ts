/** Measures how deep and how large a query is, before any recursive code walks it. */

import { type DocumentNode, Kind, Lexer, type SelectionSetNode, Source, TokenKind } from 'graphql';
import { fragmentsOf } from './fragments.ts';

/** The maximum depth of nested brackets of any kind. @throws {GraphQLError} if the text cannot be split into tokens */
export function nestingOf(query: string): number {
  const lexer = new Lexer(new Source(query));
  let open = 0;
  let most = 0;
  for (let token = lexer.advance(); token.kind !== TokenKind.EOF; token = lexer.advance()) {
    switch (token.kind) {
      case TokenKind.BRACE_L:
      case TokenKind.BRACKET_L:
      case TokenKind.PAREN_L:
        open += 1;
        most = Math.max(most, open);
        break;
      case TokenKind.BRACE_R:
      case TokenKind.BRACKET_R:
      case TokenKind.PAREN_R:
        open -= 1;
        break;
    }
  }
  return most;
}

/** The size of a selection, with its fragments expanded. */
export interface Extent {
  /** The longest path to a field. */
  readonly depth: number;
  /** Fragments that spread others several times stand for exponentially many fields. */
  readonly fields: number;
}

const empty: Extent = { depth: 0, fields: 0 };

/** That of the deepest, and of the largest, operation. */
export function extentOf(document: DocumentNode): Extent {
  const fragments = fragmentsOf(document);
  // A fragment is empty while it is being measured: validation reports fragments that spread themselves.
  const byFragment = new Map<string, Extent>();
  const ofFragment = (name: string): Extent => {
    const known = byFragment.get(name);
    if (known !== undefined) return known;
    byFragment.set(name, empty);
    const extent = ofSelections(fragments.get(name)?.selectionSet);
    byFragment.set(name, extent);
    return extent;
  };
  const ofSelections = (set: SelectionSetNode | undefined): Extent => {
    if (set === undefined) return empty;
    let [depth, fields] = [0, 0];
    for (const selection of set.selections) {
      const isSpread = selection.kind === Kind.FRAGMENT_SPREAD;
      const below = isSpread ? ofFragment(selection.name.value) : ofSelections(selection.selectionSet);
      const own = selection.kind === Kind.FIELD ? 1 : 0;
      depth = Math.max(depth, own + below.depth);
      fields += own + below.fields;
    }
    return { depth, fields };
  };
  return document.definitions
    .flatMap((node) => (node.kind === Kind.OPERATION_DEFINITION ? ofSelections(node.selectionSet) : []))
    .reduce((a, b) => ({ depth: Math.max(a.depth, b.depth), fields: Math.max(a.fields, b.fields) }), empty);
}

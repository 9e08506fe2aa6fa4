/** What the adapters ask of a document. Its syntax tree answers, because a string or a comment may contain any word. */
import { type ArgumentNode, type DocumentNode, Kind, type ObjectFieldNode, visit } from 'graphql';
import { memoized } from '../../common/memoized.ts';
import { documentOf } from '../client/api/requests.ts';
import type { Request } from './page.ts';

export interface Syntax {
  readonly fields: ReadonlySet<string>;
  readonly directives: ReadonlySet<string>;
  /** The names under which each variable is first used, the innermost last: `n` and `lt` for `n: { lt: $last }`. */
  readonly namesByVariable: ReadonlyMap<string, readonly string[]>;
}

export const syntaxOf = memoized((document: DocumentNode): Syntax => {
  const fields = new Set<string>();
  const directives = new Set<string>();
  const namesByVariable = new Map<string, readonly string[]>();
  const names: string[] = [];
  const named = {
    enter({ name, value }: ArgumentNode | ObjectFieldNode) {
      names.push(name.value);
      if (value.kind !== Kind.VARIABLE || namesByVariable.has(value.name.value)) return;
      namesByVariable.set(value.name.value, names.slice(-2));
    },
    leave: () => void names.pop(),
  };
  visit(document, {
    Field: ({ name }) => void fields.add(name.value),
    Directive: ({ name }) => void directives.add(name.value),
    Argument: named,
    ObjectField: named,
  });
  return { fields, directives, namesByVariable };
});

const emptyDocument: DocumentNode = { kind: Kind.DOCUMENT, definitions: [] };

export function syntaxOfRequest({ document }: Pick<Request, 'document'>): Syntax {
  if (typeof document !== 'string') return syntaxOf(document);
  try {
    return syntaxOf(documentOf(document));
  } catch {
    // The device client reports the syntax error as the request's result.
    return syntaxOf(emptyDocument);
  }
}

/**
 * What the client must know of a document's text before graphql-js has loaded. It does not check the syntax.
 *
 * The first chunk cannot import only the parser. Bundlers assign whole files to chunks, so an import of `graphql`
 * brings all that the engine uses of it, and no deeper path resolves to the same module in graphql 16 and 17.
 */

export interface Outline {
  /** The operations and fragments, each with its keyword as `kind`. */
  readonly definitions: readonly { readonly kind: string; readonly name: string | undefined }[];
  /** The response keys that have a selection somewhere in the document. Any other value is a leaf. */
  readonly objectKeys: ReadonlySet<string>;
}

/** Strings, comments and the names of directives are matched only so that their words are skipped. */
const tokens = /"""(?:\\"""|[\s\S])*?"""|"(?:\\.|[^"\\])*"|#[^\n\r]*|@[\s,]*\w+|(\w+|[{}():]|\.{3})/g;

/** Leaves out all that is in parentheses, which is arguments and the definitions of variables. */
function structureOf(text: string): readonly string[] {
  const structure: string[] = [];
  let depth = 0;
  for (const [, token] of text.matchAll(tokens)) {
    if (token === '(') depth += 1;
    else if (token === ')') depth -= 1;
    else if (token !== undefined && depth === 0) structure.push(token);
  }
  return structure;
}

export function outlineOf(text: string): Outline {
  const structure = structureOf(text);
  const definitions: Outline['definitions'][number][] = [];
  const objectKeys = new Set<string>();
  let depth = 0;
  let definitionStart = 0;
  for (const [at, token] of structure.entries()) {
    if (token === '}') {
      depth -= 1;
      definitionStart = at + 1;
    }
    if (token !== '{') continue;
    if (depth === 0) {
      const [kind = 'query', name] = structure.slice(definitionStart, at);
      definitions.push({ kind, name });
    } else {
      const hasAlias = structure[at - 2] === ':';
      objectKeys.add(structure[hasAlias ? at - 3 : at - 1] ?? '');
    }
    depth += 1;
  }
  return { definitions, objectKeys };
}

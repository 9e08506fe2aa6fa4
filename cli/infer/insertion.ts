/** Adds a collection to the text of a definitions file. It only inserts: each character of the user's code stays. */
import { createJiti } from 'jiti';
import type { FileChange } from '../../definitions/file-change.ts';
import { shown } from '../client/notation.ts';
import { collectionSource, importSource } from './source.ts';
import type { ProposedFields } from './survey.ts';

/** The members of Babel's nodes that are read here. */
interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly name?: string;
  readonly value?: unknown;
  readonly importKind?: string;
  readonly extra?: { readonly trailingComma?: number };
  readonly source?: Node;
  readonly imported?: Node;
  readonly local?: Node;
  readonly key?: Node;
  readonly init?: Node;
  readonly expression?: Node;
  readonly declaration?: Node;
  readonly arguments?: readonly Node[];
  readonly properties?: readonly Node[];
  readonly specifiers?: readonly Node[];
}

interface ParsedFile {
  readonly ast: { readonly program: { readonly body: readonly Node[] } };
  readonly scope: { readonly bindings: Readonly<Record<string, { readonly path: { readonly node: Node } }>> };
}

/** The compiler that loads definitions shows its tree to a plugin, before it changes the tree. */
function withParsed<Result>(source: string, filename: string, use: (file: ParsedFile) => Result): Result | undefined {
  let outcome = (): Result | undefined => undefined;
  const pre = (file: ParsedFile) => {
    try {
      const result = use(file);
      outcome = () => result;
    } catch (error) {
      // jiti would turn it into a compiled file that throws.
      outcome = () => {
        throw error;
      };
    }
  };
  const jiti = createJiti(import.meta.url, { fsCache: false });
  jiti.transform({
    source,
    filename,
    ts: /ts$/.test(filename),
    async: true,
    babel: { plugins: [{ pre, visitor: {} }] },
  });
  return outcome();
}

/** The `{ … }` of `export default defineCollections({ … })`, also behind constants and `satisfies`. */
function collectionsIn({ ast, scope }: ParsedFile): Node | undefined {
  const seen = new Set<Node>();
  let node = ast.program.body.find(({ type }) => type === 'ExportDefaultDeclaration')?.declaration;
  while (node !== undefined && node.type !== 'ObjectExpression' && !seen.has(node)) {
    seen.add(node);
    node = node.expression ?? node.arguments?.[0] ?? scope.bindings[node.name ?? '']?.path.node.init ?? undefined;
  }
  return node?.type === 'ObjectExpression' ? node : undefined;
}

type Insertion = readonly [at: number, text: string];

/** The spaces before a node; undefined if something else stands before it on its line. */
const indentOf = (source: string, { start }: Node): string | undefined =>
  /^[ \t]*$/.exec(source.slice(source.lastIndexOf('\n', start) + 1, start))?.[0];

/** The helpers that the file has imported, and a way to import more under names that it does not use. */
function helpersOf(source: string, { ast, scope }: ParsedFile) {
  const isValue = ({ importKind }: Node) => importKind !== 'type';
  const specifiers = ast.program.body
    .filter((node) => node.type === 'ImportDeclaration' && node.source?.value === 'tideline' && isValue(node))
    .flatMap((node) => node.specifiers ?? []);
  const namespace = specifiers.find(({ type }) => type === 'ImportNamespaceSpecifier')?.local?.name;
  const added = new Set<string>();
  const helper = (name: string): string => {
    const known = specifiers.find((each) => isValue(each) && each.imported?.name === name)?.local?.name;
    if (known !== undefined || namespace !== undefined) return known ?? `${namespace}.${name}`;
    let local = name;
    while (Object.hasOwn(scope.bindings, local)) local += 'Field';
    added.add(local === name ? name : `${name} as ${local}`);
    return local;
  };
  const insertions = (): readonly Insertion[] => {
    const named = specifiers.filter(({ imported }) => imported !== undefined);
    const last = named.at(-1);
    if (added.size === 0) return [];
    if (last === undefined) return [[ast.program.body[0]?.start ?? 0, `${importSource([...added].sort())}\n`]];
    const indent = indentOf(source, last);
    const gap = indent === undefined ? ' ' : `\n${indent}`;
    return [...added].sort().map((name) => {
      const next = named.find(({ imported }) => (imported?.name ?? '') > name);
      return next === undefined ? [last.end, `,${gap}${name}`] : [next.start, `${name},${gap}`];
    });
  };
  return { helper, insertions };
}

export interface Addition {
  readonly collection: string;
  readonly fields: ProposedFields;
  /** The types and root fields of the file's schema. */
  readonly taken: readonly string[];
}

export interface Extended {
  readonly text: string;
  readonly lines: FileChange['lines'];
}

/** @returns the new text, with its new and changed lines */
export function withInsertions(source: string, insertions: readonly Insertion[]): Extended {
  const lineEnd = source.includes('\r\n') ? '\r\n' : '\n';
  const changed = new Set<number>();
  let text = '';
  let copied = 0;
  let number = 1;
  for (const [at, part] of insertions.toSorted(([one], [other]) => one - other)) {
    const kept = source.slice(copied, at);
    number += kept.split('\n').length - 1;
    const pieces = part.split('\n');
    for (const [index, piece] of pieces.entries()) {
      const isWholeLine = index > 0 && index < pieces.length - 1;
      if (isWholeLine || piece.trim() !== '') changed.add(number + index);
    }
    number += pieces.length - 1;
    text += kept + pieces.join(lineEnd);
    copied = at;
  }
  text += source.slice(copied);
  const lines = text.split(/\r?\n/).map((line, index) => ({ number: index + 1, text: line }));
  return { text, lines: lines.filter((line) => changed.has(line.number)) };
}

/** @throws {Error} the file has no place for it, or has the collection already */
export function withCollection(source: string, filename: string, { collection, fields, taken }: Addition): Extended {
  const insertions = withParsed(source, filename, (file): readonly Insertion[] | undefined => {
    const object = collectionsIn(file);
    if (object === undefined) return undefined;
    if (object.properties?.some(({ key }) => (key?.name ?? key?.value) === collection))
      throw new Error(`${shown(collection)} has a definition already: change that one, or choose another name`);
    const last = object.properties?.at(-1);
    const indent = (last && indentOf(source, last)) ?? '  ';
    const { helper, insertions } = helpersOf(source, file);
    const member = collectionSource(collection, fields, { taken, helper }, indent);
    const end = source.slice(0, object.end - 1).trimEnd().length;
    const after = source.slice(end, object.end).includes('\n') ? '' : '\n';
    return [
      ...insertions(),
      ...(last && object.extra?.trailingComma === undefined ? [[last.end, ','] as const] : []),
      [end, `${last ? '\n' : ''}\n${indent}${member},${after}`],
    ];
  });
  if (insertions === undefined) {
    const place = 'export default defineCollections({ … })';
    throw new Error(`${filename} has an error, or no ${place}: copy the definition into it`);
  }
  return withInsertions(source, insertions);
}

/** The arguments by which a query limits its lists, such as `first: 20`. */
import { type DocumentNode, type FieldNode, getOperationAST, Kind, type ValueNode, visit } from 'graphql';
import { memoized } from '../../common/memoized.ts';
import { idOf, isContainer, jsonOf, partsOf, withValueAt } from './data.ts';
import type { Variables } from './page.ts';

export const sizeName = /^(first|last|limit|take|count|size|page_?size|per_?page)$/i;

/** Numbered pages would overlap if one of them had another size. */
const pageNumberName = /^page_?(number|index)?$/i;

export const isRows = (value: unknown): value is readonly unknown[] => Array.isArray(value) && isContainer(value[0]);

export const identityOf = (row: unknown): unknown => idOf(row) ?? jsonOf(row);

export interface Size {
  /** The response key of the field. */
  readonly key: string;
  readonly argument: string;
  readonly count: number;
}

interface Sized {
  readonly document: DocumentNode;
  readonly variables: Variables;
}

const keyOf = ({ alias, name }: FieldNode) => (alias ?? name).value;

const sizeArgumentsOf = memoized((document: DocumentNode) => {
  const found: { readonly key: string; readonly argument: string; readonly value: ValueNode }[] = [];
  visit(document, {
    Field(field) {
      const given = field.arguments ?? [];
      if (!field.selectionSet || given.some(({ name }) => pageNumberName.test(name.value))) return;
      for (const { name, value } of given)
        if (sizeName.test(name.value)) found.push({ key: keyOf(field), argument: name.value, value });
    },
  });
  return found;
});

function countOf(value: ValueNode | undefined, sized: Sized): unknown {
  if (value?.kind !== Kind.VARIABLE) return value?.kind === Kind.INT ? Number(value.value) : undefined;
  const name = value.name.value;
  const definitions = getOperationAST(sized.document)?.variableDefinitions;
  const definition = definitions?.find(({ variable }) => variable.name.value === name);
  return sized.variables[name] ?? countOf(definition?.defaultValue, sized);
}

export function sizesOf(sized: Sized): Size[] {
  return sizeArgumentsOf(sized.document).flatMap(({ key, argument, value }) => {
    const count = countOf(value, sized);
    return typeof count === 'number' && count > 0 ? { key, argument, count } : [];
  });
}

/** The field itself, or its `edges` and `nodes`. None if it is within another list. */
function listsAt(data: unknown, { key }: Size) {
  return partsOf(data, 'skip lists').flatMap(({ path, value }) =>
    path.slice(-2).includes(key) && isRows(value) ? { path, rows: value } : [],
  );
}

/** The identities of a field's rows. Undefined if it has none. */
export const rowsAt = (data: unknown, size: Size): unknown[] | undefined =>
  listsAt(data, size)[0]?.rows.map(identityOf);

export function withoutRows<Data>(data: Data, size: Size, unwanted: ReadonlySet<unknown>): Data {
  const isWanted = (row: unknown) => !unwanted.has(identityOf(row));
  return listsAt(data, size).reduce((rest, { path, rows }) => withValueAt(rest, path, rows.filter(isWanted)), data);
}

/** The query with another size for one list. If a variable can do that, the document stays, and so stays trusted. */
export function resized({ document, variables }: Sized, { key, argument }: Size, count: number): Sized {
  const value = { kind: Kind.INT, value: String(count) } as const;
  const replaced = new Set<string>();
  const rewritten = visit(document, {
    Field(field) {
      const own = keyOf(field) === key && field.arguments?.find(({ name }) => name.value === argument);
      if (!own) return undefined;
      if (own.value.kind === Kind.VARIABLE) replaced.add(own.value.name.value);
      return { ...field, arguments: field.arguments?.map((one) => (one === own ? { ...own, value } : one)) };
    },
  });
  visit(rewritten, {
    VariableDefinition: () => false,
    Variable: ({ name }) => void replaced.delete(name.value),
  });
  if (replaced.size === 0) return { document: rewritten, variables };
  return { document, variables: { ...variables, ...Object.fromEntries([...replaced].map((name) => [name, count])) } };
}

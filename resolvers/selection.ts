/** What a client selects below a field. */
import {
  type ASTNode,
  type FieldNode,
  GraphQLIncludeDirective,
  type GraphQLResolveInfo,
  GraphQLSkipDirective,
  getDirectiveValues,
  Kind,
  type OperationDefinitionNode,
  print,
  type SelectionNode,
  type SelectionSetNode,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import type { FieldDefinition } from '../definitions/definitions.ts';
import { shownNames } from '../definitions/names.ts';

type Info = Pick<GraphQLResolveInfo, 'fieldNodes' | 'fragments' | 'variableValues'>;

/** The names of the fields that a client selects at a path below the field, in fragments too. */
export const selectedFields = (info: Info, path: readonly string[]): ReadonlySet<string> =>
  new Set(fieldsAt(info, path).map(({ name }) => name.value));

/** What a client selects in the events of a live list. */
export interface ListSelection {
  /** The names of the fields of an event, by their keys in the response. */
  readonly fieldsByKey: ReadonlyMap<string, string>;
  /** Whether `inserted` and `updated` may show other fields of a document. */
  readonly hasUnlikeChanges: boolean;
}

export function listSelection(info: Info): ListSelection {
  const spelt = (list: string) => fieldsAt(info, [list, 'node']).map(print).join(' ');
  return {
    fieldsByKey: new Map(fieldsAt(info, []).map(({ alias, name }) => [(alias ?? name).value, name.value])),
    hasUnlikeChanges: spelt('inserted') !== spelt('updated'),
  };
}

const knownToSelectOthers = new WeakMap<OperationDefinitionNode, boolean>();

/** Whether the operation has a field that may read other documents than its own. @see readsOthers */
export function selectsOthers({ schema, operation, fragments }: GraphQLResolveInfo): boolean {
  const known = knownToSelectOthers.get(operation);
  if (known !== undefined) return known;
  const types = new TypeInfo(schema);
  const used = new Set<ASTNode | undefined>([operation]);
  let isFound = false;
  const visitor = visitWithTypeInfo(types, {
    FragmentSpread({ name }) {
      used.add(fragments[name.value]);
    },
    Field() {
      isFound ||= types.getFieldDef()?.extensions.readsOthers === true;
    },
  });
  for (const node of used) if (node !== undefined) visit(node, visitor);
  knownToSelectOthers.set(operation, isFound);
  return isFound;
}

/**
 * Whether one of a field's names in the API is among those that a client selects.
 * @param key of the field in documents
 */
export const isSelected = (selected: ReadonlySet<string>, key: string, field: FieldDefinition): boolean =>
  shownNames(key, field).some(({ name }) => selected.has(name));

/** The number of fields that a client selects below the field, at all levels. */
export function countFields({ fieldNodes, fragments }: Info): number {
  // Each fragment is counted once, because nested fragments can stand for exponentially many fields.
  const known = new Map<string, number>();
  const countIn = ({ selections = [] }: Partial<SelectionSetNode> = {}): number =>
    selections.reduce((count, selection) => {
      if (selection.kind === Kind.FIELD) return count + 1 + countIn(selection.selectionSet);
      if (selection.kind === Kind.INLINE_FRAGMENT) return count + countIn(selection.selectionSet);
      const name = selection.name.value;
      const fields = known.get(name) ?? countIn(fragments[name]?.selectionSet);
      known.set(name, fields);
      return count + fields;
    }, 0);
  return fieldNodes.reduce((count, { selectionSet }) => count + countIn(selectionSet), 0);
}

function fieldsAt(info: Info, path: readonly string[]): readonly FieldNode[] {
  let nodes: readonly FieldNode[] = info.fieldNodes;
  for (const name of path) nodes = fieldsBelow(nodes, info).filter((node) => node.name.value === name);
  return fieldsBelow(nodes, info);
}

function fieldsBelow(nodes: readonly FieldNode[], { fragments, variableValues }: Info): readonly FieldNode[] {
  const fields: FieldNode[] = [];
  // A set, as a fragment may be spread many times.
  const sets = new Set(nodes.map(({ selectionSet }) => selectionSet));
  for (const set of sets)
    for (const selection of set?.selections ?? []) {
      if (isSkipped(selection, variableValues)) continue;
      if (selection.kind === Kind.FIELD) fields.push(selection);
      else if (selection.kind === Kind.INLINE_FRAGMENT) sets.add(selection.selectionSet);
      else sets.add(fragments[selection.name.value]?.selectionSet);
    }
  return fields;
}

const isSkipped = (selection: SelectionNode, variables: Info['variableValues']): boolean =>
  getDirectiveValues(GraphQLSkipDirective, selection, variables)?.if === true ||
  getDirectiveValues(GraphQLIncludeDirective, selection, variables)?.if === false;

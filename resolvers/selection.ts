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
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import type { Recorder } from '../access/live/recording-reader.ts';
import { memoized } from '../common/memoized.ts';
import type { Definitions, FieldDefinition } from '../definitions/definitions.ts';
import { idField, idsField, otherName, shownNames } from '../definitions/names.ts';
import { fieldAt } from '../definitions/values.ts';
import { memoryOf, memoryOfKey } from '../replica/values/memory-costs.ts';

export type Info = Pick<GraphQLResolveInfo, 'fieldNodes' | 'fragments' | 'variableValues'>;

/** The names of the fields that a client selects at a path below the field, in fragments too. */
export const selectedFields = (info: Info, path: readonly string[]): ReadonlySet<string> =>
  new Set(fieldsAt(info, path).map(({ name }) => name.value));

/** What a client selects in the events of a live list. */
export interface ListSelection {
  readonly fields: readonly FieldNode[];
  /** Whether `inserted` and `updated` may show other fields of a document. */
  readonly hasUnlikeChanges: boolean;
}

const printed = /* @__PURE__ */ memoized((node: FieldNode) => print(node));

export function listSelection(info: Info): ListSelection {
  const spelt = (list: string) => fieldsAt(info, [list, 'node']).map(printed).join(' ');
  return { fields: [...fieldsAt(info, [])], hasUnlikeChanges: spelt('inserted') !== spelt('updated') };
}

const editLists = ['inserted', 'updated', 'removed'];
const editFields: ReadonlySet<string> = new Set([...editLists, 'initial', 'merged', 'token', '__typename']);

/**
 * Whether a subscription selects only edits, so that the server need hold no result. It must also select `initial`, to
 * notice an event that has the whole result again.
 */
export function selectsEditsOnly(info: GraphQLResolveInfo): boolean {
  const fields = selectedFields(info, []);
  const hasIndex = editLists.some((list) => selectedFields(info, [list]).has('index'));
  return (
    fields.has('initial') && [...fields].every((name) => editFields.has(name)) && !hasIndex && !selectsOthers(info)
  );
}

/** What an operation selects at any level. */
interface AllSelected {
  readonly readsOthers: boolean;
  readonly isCustom: boolean;
  /** By the name of a type: the names of its selected fields. */
  readonly byType: ReadonlyMap<string | undefined, ReadonlySet<string>>;
}

const knownSelections = new WeakMap<OperationDefinitionNode, AllSelected>();

function allSelected({ schema, operation, fragments }: GraphQLResolveInfo): AllSelected {
  const known = knownSelections.get(operation);
  if (known !== undefined) return known;
  const types = new TypeInfo(schema);
  const used = new Set<ASTNode | undefined>([operation]);
  const found = { readsOthers: false, isCustom: false, byType: new Map<string | undefined, Set<string>>() };
  const visitor = visitWithTypeInfo(types, {
    FragmentSpread({ name }) {
      used.add(fragments[name.value]);
    },
    Field({ name }) {
      const type = types.getParentType()?.name;
      found.byType.set(type, (found.byType.get(type) ?? new Set<string>()).add(name.value));
      found.readsOthers ||= types.getFieldDef()?.extensions.readsOthers === true;
      found.isCustom ||= types.getFieldDef()?.extensions.isCustom === true;
    },
  });
  for (const node of used) if (node !== undefined) visit(node, visitor);
  knownSelections.set(operation, found);
  return found;
}

/** Whether the operation has a field that may read other documents than its own. @see readsOthers */
export const selectsOthers = (info: GraphQLResolveInfo): boolean => allSelected(info).readsOthers;

/** @see Recorder.mayShow */
export function shownKeys(info: GraphQLResolveInfo, definitions: Definitions): Recorder['mayShow'] {
  const { isCustom, byType } = allSelected(info);
  if (isCustom) return undefined;
  return (collection, key) => {
    const definition = definitions.get(collection);
    const selected = byType.get(definition?.type);
    const field = definition && fieldAt(definition.fields, key);
    const names = field ? shownNames(key, field).flatMap(({ name }) => [name, idField(name), idsField(name)]) : [];
    return [...names, 'document', 'conflicts'].some(
      (name) => selected?.has(name) || selected?.has(otherName('derived', name)),
    );
  };
}

/**
 * Whether one of a field's names in the API is among those that a client selects.
 * @param key of the field in documents
 */
export const isSelected = (selected: ReadonlySet<string>, key: string, field: FieldDefinition): boolean =>
  shownNames(key, field).some(({ name }) => selected.has(name));

/** An object of the result with the selected keys, without their values. */
export function memoryOfSelection({ fieldNodes, fragments }: Info): number {
  let bytes: number = memoryOf.object;
  for (const node of fieldNodes) bytes += memoryOfKeys.get(node) ?? memoryOfKeysBelow(node, fragments);
  return bytes;
}

const memoryOfKeys = /* @__PURE__ */ new WeakMap<FieldNode, number>();

/** With the fields that directives may skip, so that it holds for all variables. */
function memoryOfKeysBelow(node: FieldNode, fragments: Info['fragments']): number {
  const keys = new Set(fieldsBelow([node], fragments, () => false).map(({ alias, name }) => (alias ?? name).value));
  // graphql-js makes hash tables, which are half empty.
  const bytes = [...keys].reduce((sum, key) => sum + memoryOfKey(key) + memoryOf.key, 0);
  memoryOfKeys.set(node, bytes);
  return bytes;
}

function fieldsAt(info: Info, path: readonly string[]): readonly FieldNode[] {
  let nodes: readonly FieldNode[] = info.fieldNodes;
  const below = () => fieldsBelow(nodes, info.fragments, (selection) => isSkipped(selection, info.variableValues));
  for (const name of path) nodes = below().filter((node) => node.name.value === name);
  return below();
}

function fieldsBelow(
  nodes: readonly FieldNode[],
  fragments: Info['fragments'],
  isLeftOut: (selection: SelectionNode) => boolean,
): readonly FieldNode[] {
  const fields: FieldNode[] = [];
  // A set, as a fragment may be spread many times.
  const sets = new Set(nodes.map(({ selectionSet }) => selectionSet));
  for (const set of sets)
    for (const selection of set?.selections ?? []) {
      if (isLeftOut(selection)) continue;
      if (selection.kind === Kind.FIELD) fields.push(selection);
      else if (selection.kind === Kind.INLINE_FRAGMENT) sets.add(selection.selectionSet);
      else sets.add(fragments[selection.name.value]?.selectionSet);
    }
  return fields;
}

export const isSkipped = (selection: SelectionNode, variables: Info['variableValues']): boolean =>
  getDirectiveValues(GraphQLSkipDirective, selection, variables)?.if === true ||
  getDirectiveValues(GraphQLIncludeDirective, selection, variables)?.if === false;

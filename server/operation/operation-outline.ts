/** The names by which an operator knows an operation, whether or not it is valid. */
import { type DocumentNode, type FieldNode, getOperationAST, Kind, parse, valueFromASTUntyped } from 'graphql';
import { withoutStack } from '../../common/errors.ts';
import { failureLimits } from '../../common/limits/inspection.ts';
import { memoized } from '../../common/memoized.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { derivedNames, rootFields } from '../../definitions/names.ts';
import { fragmentsOf } from './fragments.ts';
import type { Operation } from './operation-cache.ts';
import type { OperationRequest } from './request.ts';

export interface Outline {
  readonly kind?: string;
  readonly name: string | null | undefined;
  /** Of the root, without their aliases: programs make those of ids. */
  readonly fields: readonly string[];
  /** The first defined one that a root field is about. Any other name is a value of the request. */
  readonly collection?: string | undefined;
}

export function outlineOf(valid: Operation | undefined, request: OperationRequest, definitions: Definitions): Outline {
  const document = valid?.document ?? parsed(request.query);
  const definition = valid?.definition ?? (document && getOperationAST(document, request.operationName));
  if (!document || !definition) return { name: request.operationName, fields: [] };
  const [fragments, sets] = [fragmentsOf(document), new Set([definition.selectionSet])];
  const roots: FieldNode[] = [];
  for (const { selections } of sets) {
    for (const node of selections) {
      const set = node.kind === Kind.FRAGMENT_SPREAD ? fragments.get(node.name.value)?.selectionSet : node.selectionSet;
      if (node.kind === Kind.FIELD) roots.push(node);
      else if (set) sets.add(set);
    }
  }
  const collectionOf = (field: FieldNode): string | undefined => {
    const argument = field.arguments?.find(({ name }) => name.value === 'collection')?.value;
    const isName = argument?.kind === Kind.STRING || argument?.kind === Kind.VARIABLE;
    const given = isName ? valueFromASTUntyped(argument, request.variables) : undefined;
    return typeof given === 'string' ? definitions.get(given)?.name : ownersIn(definitions).get(field.name.value);
  };
  return {
    kind: definition.operation,
    name: definition.name?.value,
    fields: [...new Set(roots.map(({ name }) => name.value))],
    collection: roots.map(collectionOf).find((name) => name !== undefined),
  };
}

/** Undefined if the text is no GraphQL, or too long to parse once more. */
function parsed(query: string): DocumentNode | undefined {
  if (query.length > failureLimits.parsedCharacters) return undefined;
  try {
    return withoutStack(() => parse(query, { noLocation: true }));
  } catch {
    return undefined;
  }
}

/** The collection of each generated root field. */
const ownersIn = memoized(({ collections }: Definitions): ReadonlyMap<string, string> => {
  const owners = new Map<string, string>();
  for (const definition of collections) {
    for (const [field] of rootFields(definition)) owners.set(field, definition.name);
    for (const name of Object.values(derivedNames(definition, (usual) => usual)))
      if (!owners.has(name)) owners.set(name, definition.name);
  }
  return owners;
});

/**
 * Estimates what an operation costs before it runs. The unit is one object in a response. The cost is
 * `rateLimits.costOfOperation`, plus 1 for each object that the operation may return, plus `writeCost` for each
 * document that it writes, plus what its custom fields declare. The schema and the requested sizes of lists determine
 * these numbers. Nothing tells the length of a list without a size, or the work of a scan, so a client's time has a
 * budget of its own. Source: IBM, GraphQL Cost Directives (slicing arguments and sized fields).
 */

import {
  type ArgumentNode,
  type DocumentNode,
  type FieldNode,
  type FragmentDefinitionNode,
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLSchema,
  getNamedType,
  getNullableType,
  isInterfaceType,
  isListType,
  isObjectType,
  Kind,
  type OperationDefinitionNode,
  type SelectionSetNode,
  type ValueNode,
} from 'graphql';
import { queryLimits } from '../../common/limits/queries.ts';
import { rateLimits } from '../../common/limits/rates.ts';
import { fragmentsOf } from './fragments.ts';

/** A document that is written goes to the log, and from there to every replica. */
const writeCost = 10;

/** The cost of parsing a text. @param bytes or characters */
export const costOfText = (bytes: number): number => Math.ceil(bytes / 1_024);

/** Arguments that determine the length of a list: a number, or another list. */
const sizeArguments: ReadonlySet<string> = new Set(['first', 'last', 'ids', 'documents', 'representations']);

type Variables = Readonly<Record<string, unknown>> | null | undefined;

interface Estimate {
  readonly cost: number;
  /** The variables on which the estimate depends, with the sizes that they had. */
  readonly sizes: ReadonlyMap<string, number | undefined>;
}

export class OperationCost {
  readonly #schema: GraphQLSchema;
  readonly #document: DocumentNode;
  readonly #definition: OperationDefinitionNode;
  /** The last estimate, as clients repeat an operation with the same sizes. */
  #last: Estimate | undefined;

  /** @param document valid */
  constructor(schema: GraphQLSchema, document: DocumentNode, definition: OperationDefinitionNode) {
    this.#schema = schema;
    this.#document = document;
    this.#definition = definition;
  }

  of(variables: Variables): number {
    if (this.#last === undefined || !isAsBefore(this.#last, variables)) {
      this.#last = new Estimator(this.#schema, this.#document, this.#definition, variables).estimate();
    }
    return this.#last.cost;
  }
}

function isAsBefore({ sizes }: Estimate, variables: Variables): boolean {
  for (const [name, size] of sizes) if (sizeOf(variables?.[name]) !== size) return false;
  return true;
}

const sizeOf = (value: unknown): number | undefined => {
  if (Array.isArray(value)) return value.length;
  return typeof value === 'number' ? value : undefined;
};

/**
 * The numbers of objects that a selection adds: in total, and for each item of a list whose size an argument of a
 * parent field determines.
 */
interface Objects {
  readonly once: number;
  readonly perItem: number;
}

class Estimator {
  readonly #schema: GraphQLSchema;
  readonly #definition: OperationDefinitionNode;
  readonly #variables: Variables;
  readonly #fragments: ReadonlyMap<string, FragmentDefinitionNode>;
  /** Each fragment is estimated only once, because nested fragments can stand for exponentially many fields. */
  readonly #objectsByFragment = new Map<string, Objects>();
  readonly #sizes = new Map<string, number | undefined>();

  constructor(
    schema: GraphQLSchema,
    document: DocumentNode,
    definition: OperationDefinitionNode,
    variables: Variables,
  ) {
    this.#schema = schema;
    this.#definition = definition;
    this.#variables = variables;
    this.#fragments = fragmentsOf(document);
  }

  estimate(): Estimate {
    const { operation, selectionSet } = this.#definition;
    const { once, perItem } = this.#objectsIn(selectionSet, this.#schema.getRootType(operation));
    return { cost: rateLimits.costOfOperation + once + perItem, sizes: this.#sizes };
  }

  #objectsIn({ selections }: SelectionSetNode, type: GraphQLNamedType | null | undefined): Objects {
    let once = 0;
    let perItem = 0;
    for (const selection of selections) {
      const added =
        selection.kind === Kind.FIELD
          ? this.#objectsOf(selection, type)
          : selection.kind === Kind.INLINE_FRAGMENT
            ? this.#objectsIn(selection.selectionSet, this.#typeNamed(selection.typeCondition?.name.value) ?? type)
            : this.#objectsOfFragment(selection.name.value);
      once += added.once;
      perItem += added.perItem;
    }
    return { once, perItem };
  }

  #objectsOf(
    { name, arguments: argumentNodes = [], selectionSet }: FieldNode,
    type: GraphQLNamedType | null | undefined,
  ) {
    // Undefined for `__typename` and the schema.
    const field = isObjectType(type) || isInterfaceType(type) ? type.getFields()[name.value] : undefined;
    if (field === undefined) return none;
    const size = this.#sizeIn(argumentNodes);
    const isMutation = type === this.#schema.getMutationType() || field.extensions.isMutation === true;
    const own = declaredCost(field) + (isMutation ? writeCost * (size ?? 1) : 0);
    if (selectionSet === undefined) return { once: own, perItem: 0 };
    const below = this.#objectsIn(selectionSet, getNamedType(field.type));
    if (!isListType(getNullableType(field.type)))
      return { once: own + 1 + below.once + (size ?? 1) * below.perItem, perItem: 0 };
    const item = 1 + below.once + below.perItem;
    return size === undefined ? { once: own, perItem: item } : { once: own + size * item, perItem: 0 };
  }

  #objectsOfFragment(name: string): Objects {
    const known = this.#objectsByFragment.get(name);
    if (known !== undefined) return known;
    const fragment = this.#fragments.get(name);
    if (fragment === undefined) return none;
    const objects = this.#objectsIn(fragment.selectionSet, this.#typeNamed(fragment.typeCondition.name.value));
    this.#objectsByFragment.set(name, objects);
    return objects;
  }

  #typeNamed(name: string | undefined): GraphQLNamedType | undefined {
    return name === undefined ? undefined : this.#schema.getType(name);
  }

  #sizeIn(argumentNodes: readonly ArgumentNode[]): number | undefined {
    for (const { name, value } of argumentNodes) {
      const size = sizeArguments.has(name.value) ? this.#sizeOf(value) : undefined;
      // Resolvers refuse larger sizes.
      if (size !== undefined) return Math.min(Math.max(size, 0), queryLimits.pageSize);
    }
    return undefined;
  }

  #sizeOf(node: ValueNode | undefined): number | undefined {
    if (node?.kind === Kind.INT) return Number(node.value);
    if (node?.kind === Kind.LIST) return node.values.length;
    if (node?.kind !== Kind.VARIABLE) return undefined;
    const name = node.name.value;
    const size = sizeOf(this.#variables?.[name]);
    this.#sizes.set(name, size);
    if (size !== undefined) return size;
    const definition = this.#definition.variableDefinitions?.find(({ variable }) => variable.name.value === name);
    return this.#sizeOf(definition?.defaultValue);
  }
}

/** The cost that a custom field declares for work that the server cannot see, such as hashing a password. */
const declaredCost = ({ extensions: { cost } }: GraphQLField<unknown, unknown>): number =>
  typeof cost === 'number' && cost > 0 ? Math.ceil(cost) : 0;

const none: Objects = { once: 0, perItem: 0 };

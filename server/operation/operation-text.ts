/** The text of an operation as operators may see it: without the literal values in it, which may be private. */
import { createHash } from 'node:crypto';
import {
  type DocumentNode,
  type EnumValueNode,
  type GraphQLSchema,
  getNamedType,
  isLeafType,
  isValueNode,
  Kind,
  print,
  separateOperations,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { inspectionLimits } from '../../common/limits/inspection.ts';
import { telemetryLimits, tracingLimits } from '../../common/limits/telemetry.ts';
import { memoized } from '../../common/memoized.ts';
import type { OperationText } from '../../resolvers/inspection.ts';
import type { Operation } from './operation-cache.ts';

const placeholder: EnumValueNode = { kind: Kind.ENUM, value: '?' };

export const operationText = (schema: GraphQLSchema, operation: Operation): OperationText => textsIn(schema)(operation);

const textsIn = memoized((schema: GraphQLSchema) => memoized((operation: Operation) => textOf(schema, operation)));

function textOf(schema: GraphQLSchema, operation: Operation): OperationText {
  const { definition } = operation;
  const name = definition.name?.value;
  const text = print(withoutValues(schema, operation));
  return {
    key: keyOf(text),
    name: name && cut(name, telemetryLimits.loggedNameCharacters),
    kind: definition.operation,
    text: cut(text, inspectionLimits.operationCharacters),
  };
}

/** For a span. It goes to another system, so it has no aliases either: programs make them of ids. */
export function operationLine(schema: GraphQLSchema, operation: Operation): string {
  const shape = visit(withoutValues(schema, operation), {
    Field: (node) => node.alias && { ...node, alias: undefined },
  });
  return cut(print(shape).replace(/\s+/g, ' '), tracingLimits.documentCharacters);
}

function withoutValues(schema: GraphQLSchema, { document, definition }: Operation): DocumentNode {
  const types = new TypeInfo(schema);
  return visit(
    separateOperations(document)[definition.name?.value ?? ''] ?? document,
    visitWithTypeInfo(types, {
      // A list of scalars goes as a whole, and so does JSON, whose keys may be values.
      enter(node, key) {
        if (key === 'description') return null;
        if (!isValueNode(node) || node.kind === Kind.VARIABLE) return undefined;
        const type = getNamedType(types.getInputType());
        return node.kind === Kind.NULL || type === undefined || isLeafType(type) ? placeholder : undefined;
      },
    }),
  );
}

export const keyOf = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 16);

/** Through bytes, as a part of a text keeps the whole of it in memory. */
export const cut = (text: string, characters: number): string =>
  Buffer.from(text.length > characters ? `${text.slice(0, characters - 1)}…` : text).toString();

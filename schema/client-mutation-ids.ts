/** Gives each generated mutation with a payload the argument `clientMutationId`, which the payload repeats. */
import {
  type GraphQLField,
  type GraphQLObjectType,
  type GraphQLSchema,
  GraphQLString,
  getNullableType,
  isObjectType,
} from 'graphql';
import { isCustomField } from './extension.ts';
import { fieldsOf } from './graphql-versions.ts';
import { type Wrapper, wrapField } from './wrappers.ts';

const name = 'clientMutationId';

/** Each call of a resolver makes a payload of its own. */
const idsByPayload = new WeakMap<object, string>();

/** A collection or a custom resolver that has taken the name keeps it. */
export function addClientMutationIds(schema: GraphQLSchema): void {
  for (const field of Object.values(schema.getMutationType()?.getFields() ?? {})) {
    const payload = getNullableType(field.type);
    if (isCustomField(field) || !isObjectType(payload) || !payload.name.endsWith('Payload')) continue;
    if (field.args.some((argument) => argument.name === name)) continue;
    addArgument(field);
    addField(payload);
  }
}

function addArgument(field: GraphQLField<unknown, unknown>): void {
  const { args } = field;
  const argument = { type: GraphQLString, description: 'Any text, which the payload repeats.' };
  const twins = fieldsOf('Mutation', { [field.name]: { type: field.type, args: { [name]: argument } } });
  field.args = [...args, ...twins.flatMap((twin) => twin.args)];
  wrapField(field, repeating);
}

const repeating: Wrapper = {
  wrap: (resolve) => (source, given, context, info) => {
    const payload: unknown = resolve(source, given, context, info);
    const id: unknown = given[name];
    if (typeof id !== 'string') return payload;
    const noted = (made: unknown) => {
      idsByPayload.set(Object(made), id);
      return made;
    };
    return payload instanceof Promise ? payload.then(noted) : noted(payload);
  },
  isPlanned: (node) => node.arguments?.some((argument) => argument.name.value === name) ?? false,
};

function addField(payload: GraphQLObjectType): void {
  const config = {
    type: GraphQLString,
    description: 'The `clientMutationId` that the mutation was given.',
    resolve: (parent: object) => idsByPayload.get(parent) ?? null,
  };
  for (const field of fieldsOf(payload.name, { [name]: config })) payload.getFields()[name] ??= field;
}

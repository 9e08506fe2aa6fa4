/** Translates requests without GraphQL into operations of the GraphQL schema, and the errors of these back. */
import type { GraphQLError } from 'graphql';
import { BadUserInputError } from '../../common/errors.ts';
import { earlierIn } from '../operation/earlier.ts';
import { clientError } from '../operation/graphql-errors.ts';
import type { Command } from './requests.ts';

export interface GraphQLOperation {
  readonly query: string;
  readonly variables: Readonly<Record<string, unknown>>;
  readonly extensions?: Readonly<Record<string, unknown>> | undefined;
  /** Names the members of the request in an error of the operation. */
  readonly errorFor?: (error: GraphQLError) => GraphQLError;
}

/** A field of the mutation, with the types and values of its arguments. */
interface MutationField {
  readonly field: string;
  readonly arguments: Readonly<Record<string, readonly [type: string, value: unknown]>>;
  readonly selection: string;
}

type Step = Extract<Command, { method: 'update' }>['value'][number];

/**
 * One mutation for all commands, so that they are one transaction. The same kinds of commands give the same text, which
 * the server then has in its cache.
 * @throws {BadUserInputError}
 */
export function mutationOf(commands: readonly Command[]): GraphQLOperation {
  if (commands.length === 0) return { query: 'mutation{__typename}', variables: {} };
  const variables: Record<string, unknown> = {};
  const declared: string[] = [];
  const fields = commands.map((command, index) => {
    const { field, arguments: given, selection } = fieldOf(command, index);
    const passed = Object.entries(given).map(([name, [type, value]]) => {
      variables[`${name}${index}`] = value;
      declared.push(`$${name}${index}:${type}`);
      return `${name}:$${name}${index}`;
    });
    return `c${index}:${field}(${passed.join()}){${selection}}`;
  });
  return { query: `mutation(${declared.join()}){${fields.join(' ')}}`, variables };
}

/** Checks the member `causality` of a body, so that errors name it as it was sent. @throws {BadUserInputError} */
export const extensionsOf = (causality: object | undefined): GraphQLOperation['extensions'] =>
  earlierIn(causality, 'causality') && { causality };

function fieldOf(command: Command, index: number): MutationField {
  const collection = ['String!', command.collection] as const;
  const id = ['ID!', command.id] as const;
  switch (command.method) {
    case 'upsert': {
      const document = ['JSON!', documentOf(command, index)] as const;
      return { field: 'upsert', arguments: { collection, document }, selection: 'document{_id}' };
    }
    case 'update': {
      const operations = ['[UpdateOperation!]!', command.value.map(updateOperation)] as const;
      return {
        field: 'update',
        arguments: { collection, id, operations, ...preconditionOf(command) },
        selection: 'document{_id}',
      };
    }
    case 'remove':
      return { field: 'remove', arguments: { collection, id, ...preconditionOf(command) }, selection: 'ids' };
  }
}

const preconditionOf = ({ ifUnchangedSince }: Exclude<Command, { method: 'upsert' }>): MutationField['arguments'] =>
  ifUnchangedSince === undefined ? {} : { ifUnchangedSince: ['CausalToken', ifUnchangedSince] };

function documentOf({ id, value }: Extract<Command, { method: 'upsert' }>, index: number): object {
  if (id === undefined) return value;
  if ('_id' in value && value._id !== id) {
    throw new BadUserInputError(`commands.${index}.value._id`, 'differs from the `id` of the command: leave one out');
  }
  return { ...value, _id: id };
}

function updateOperation(step: Step): object {
  const { path } = step;
  switch (step.method) {
    case 'set':
    case 'add':
    case 'discard':
      return { [step.method]: { path, value: step.value } };
    case 'increment':
      return { increment: { path, by: step.value } };
    default:
      return { [step.method]: { path } };
  }
}

export const findQuery = `query($collection:String!,$where:Filter,$search:String,$orderBy:[Order!],$first:Int,$after:String,$offset:Int){
  documents(collection:$collection,where:$where,search:$search,orderBy:$orderBy,first:$first,after:$after,offset:$offset){
    nodes{value} pageInfo{hasNextPage endCursor}
  }
}`;

/** The index of the command that an error of the mutation is about; undefined if it is about all of them. */
export function commandOf({ path, extensions }: GraphQLError): number | undefined {
  const [, ofVariable] = /^[a-z]+(\d+)/i.exec(String(extensions.argument)) ?? [];
  const index = ofVariable ?? /^c(\d+)$/.exec(String(path?.[0]))?.[1];
  return index === undefined ? undefined : Number(index);
}

/** Names the command and its members in an error of the mutation, instead of the field and its arguments. */
export function errorOfCommand(error: GraphQLError): GraphQLError {
  const { message, extensions } = error;
  const { argument } = extensions;
  const index = commandOf(error);
  if (index === undefined) return error;
  const command = `commands.${index}`;
  if (typeof argument !== 'string') return clientError(`${command}: ${message}`, { extensions });
  const member = argument
    .replace(/^([a-z]+)\d+/i, '$1')
    .replace(/^(document|operations)\b/, 'value')
    .replace(/^(value\.\d+)\.(?:set|remove|increment|replaceWithCounter|add|discard)\b/, '$1')
    .replace(/^(value\.\d+)\.by\b/, '$1.value');
  const problem = message.startsWith(`${argument}: `) ? message.slice(argument.length + 2) : message;
  const named = `${command}.${member}`;
  return clientError(`${named}: ${problem}`, { extensions: { ...extensions, argument: named } });
}

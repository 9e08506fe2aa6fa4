/** Lets the definitions judge what a mutation changes. */
import { GraphQLError } from 'graphql';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { CommitCheck } from '../../replica/transaction.ts';
import { isTypedInput } from './filters.ts';
import { resolverDocument } from './resolver-documents.ts';

/** Undefined if no definition judges changes. */
export function commitCheck(definitions: Definitions): CommitCheck | undefined {
  if (definitions.collections.every(({ beforeCommit }) => beforeCommit === undefined)) return undefined;
  return ({ collection, before, after }) => {
    const definition = definitions.get(collection);
    if (definition?.beforeCommit === undefined) return;
    const own = (document: StoredDocument | undefined) => document && resolverDocument({ definition, document });
    const refusal = definition.beforeCommit({ before: own(before), after: own(after) });
    if (refusal !== undefined) throw errorFor(refusal, definition);
  };
}

/** @param refusal what the custom check returned */
function errorFor(refusal: unknown, { name }: CollectionDefinition): Error {
  const { code, message, field } = isTypedInput(refusal) ? refusal : {};
  if (typeof code !== 'string' || typeof message !== 'string')
    return new Error(`beforeCommit of ${name} must return { code, message } or undefined, and no promise`);
  if (field === undefined) return new GraphQLError(message, { extensions: { code } });
  return new GraphQLError(`${field}: ${message}`, { extensions: { code, field } });
}

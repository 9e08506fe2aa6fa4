/** Lets the definitions judge what a mutation changes. */
import { GraphQLError } from 'graphql';
import type { Principal } from '../../access/principal.ts';
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { CommitCheck, DocumentChange } from '../../replica/transaction.ts';
import { idNamedBy } from '../document-names.ts';
import { isTypedInput } from './filters.ts';
import { resolverDocument } from './resolver-documents.ts';

const hasJudges = memoized(({ collections }: Definitions) => collections.some(({ beforeCommit }) => beforeCommit));

/** Undefined if no definition judges changes. */
export function commitCheck(definitions: Definitions, principal: Principal): CommitCheck | undefined {
  if (!hasJudges(definitions)) return undefined;
  const judge = ({ collection, before, after }: DocumentChange, read: DocumentReader['get']) => {
    const definition = definitions.get(collection);
    if (definition?.beforeCommit === undefined) return;
    const own = (document: StoredDocument | undefined) => document && resolverDocument({ definition, document });
    const has = (name: string, id: string) => read(name, id) !== undefined;
    // Reads without access rules: what a check demands must not depend on who writes.
    const get = (name: string, id: string | null | undefined) => {
      const other = definitions.get(name);
      if (other === undefined)
        throw new Error(`beforeCommit of ${collection} names the collection ${name}, which is not defined`);
      const document = typeof id === 'string' ? read(name, idNamedBy(name, id, has)) : undefined;
      return document && resolverDocument({ definition: other, document });
    };
    const refusal = definition.beforeCommit({ before: own(before), after: own(after), principal, get });
    if (refusal !== undefined) throw errorFor(refusal, definition);
  };
  // A removal is judged as a removal, even if it leaves a remnant. Any other backdated write is also judged as if it
  // had won its conflicts.
  return ({ collection, before, after }, reader) => {
    const merged = (name: string, id: string) => (reader.isRemoved(name, id) ? undefined : reader.get(name, id));
    const won = after && reader.asIfWon(collection, after.id);
    if (won) judge({ collection, before, after: won }, (name, id) => reader.asIfWon(name, id) ?? merged(name, id));
    judge({ collection, before, after: after && reader.isRemoved(collection, after.id) ? undefined : after }, merged);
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

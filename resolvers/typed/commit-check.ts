/**
 * Lets each collection's `beforeCommit` judge what a transaction changes. Its tools read without access rules, since
 * what a check demands must not depend on who writes.
 */
import { GraphQLError } from 'graphql';
import { TransactionReader } from '../../access/guarded-reader.ts';
import type { Principal } from '../../access/principal.ts';
import { allRights } from '../../access/rights.ts';
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import type { Checks } from '../../replica/checks.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { CommitCheck, DocumentChange } from '../../replica/transaction.ts';
import type { Context } from '../context.ts';
import { idNamedBy } from '../document-names.ts';
import { RequestMemory } from '../request-memory.ts';
import type { SharedContext } from '../shared-context.ts';
import { checking } from './checking-reader.ts';
import { definitionOf } from './collection-named.ts';
import { isTypedInput } from './filters.ts';
import { type FieldObserver, resolverDocument } from './resolver-documents.ts';
import { readerIn } from './resolver-writer.ts';

type RunReader = Parameters<CommitCheck>[1];

/** The version of a change that is judged, and the other documents as of that version. */
interface Outcome extends DocumentChange {
  readonly read: DocumentReader['get'];
}

const hasJudges = memoized(({ collections }: Definitions) => collections.some(({ beforeCommit }) => beforeCommit));

const withoutRules = { rights: allRights, subject: undefined, holdings: undefined };

/** Undefined if no definition judges changes. @param principal who has sent the operation */
export function commitCheck(context: Context, principal: Principal): CommitCheck | undefined {
  const { definitions, attachments, turns, warnings } = context;
  if (!hasJudges(definitions)) return undefined;
  const contextOf = (run: RunReader, { merges }: CollectionDefinition): SharedContext => ({
    ...{ principal, definitions, attachments, turns, warnings, memory: new RequestMemory() },
    ...(!merges && checking(() => run.checks, withoutRules, definitions)),
    reader: new TransactionReader(run, allRights, undefined),
  });
  return (change, run) => {
    const definition = definitions.get(change.collection);
    if (definition?.beforeCommit === undefined) return;
    for (const outcome of outcomesOf(change, run)) judge(outcome, definition, contextOf(run, definition), run);
  };
}

/**
 * A removal is judged as a removal, even if it leaves a remnant. Any other backdated write is also judged as if it had
 * won its conflicts.
 */
function outcomesOf({ collection, before, after }: DocumentChange, run: RunReader): readonly Outcome[] {
  const read = (name: string, id: string) => (run.isRemoved(name, id) ? undefined : run.get(name, id));
  const merged = { collection, before, after: after && read(collection, after.id), read };
  const won = after && run.asIfWon(collection, after.id);
  if (won === undefined) return [merged];
  return [{ collection, before, after: won, read: (name, id) => run.asIfWon(name, id) ?? read(name, id) }, merged];
}

function judge(outcome: Outcome, definition: CollectionDefinition, context: SharedContext, run: RunReader): void {
  const { before, after, read } = outcome;
  const { principal, onFieldRead } = context;
  const shown = (document: StoredDocument | undefined, observer: FieldObserver | undefined) =>
    document && resolverDocument({ definition: definitionOf(context, document.collection), document }, observer);
  const lookUp = (collection: string, id: string) => {
    if (!definition.merges) run.checks.readDocument(collection, id);
    return read(collection, id);
  };
  // Unlike the tool of resolvers, this also gives an incomplete document.
  const get = (collection: string, id: string | null | undefined) => {
    const { name } = definitionOf(context, collection);
    if (typeof id !== 'string') return undefined;
    const named = idNamedBy(name, id, (_, one) => lookUp(name, one) !== undefined);
    return shown(lookUp(name, named), onFieldRead);
  };
  const ofOwnFields = definition.merges ? undefined : ownFieldObserver(run.checks, before === undefined);
  const refusal = definition.beforeCommit?.({
    ...readerIn(context),
    get,
    principal,
    before: shown(before, ofOwnFields),
    after: shown(after, ofOwnFields),
  });
  if (refusal !== undefined) throw errorFor(refusal, definition);
}

/** All values of a new document are the mutation's own, except that a counter adds up with a concurrent creation. */
const ownFieldObserver =
  (checks: Checks, isNew: boolean): FieldObserver =>
  ({ definition, document }, key) => {
    if (definition.fields[key]?.kind === 'counter') checks.readField(document, key);
    else if (!isNew && key !== '_id') checks.validateField(document, key);
  };

/** @param refusal what the custom check returned */
function errorFor(refusal: unknown, { name }: CollectionDefinition): Error {
  const { code, message, field } = isTypedInput(refusal) ? refusal : {};
  if (typeof code !== 'string' || typeof message !== 'string')
    return new Error(`beforeCommit of ${name} must return { code, message } or undefined, and no promise`);
  if (field === undefined) return new GraphQLError(message, { extensions: { code } });
  return new GraphQLError(`${field}: ${message}`, { extensions: { code, field } });
}

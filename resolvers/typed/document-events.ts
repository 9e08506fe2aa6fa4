/** The helper `events`: one event for each written document, as subscriptions such as `messageAdded` have. */
import { HistoryUnavailableError } from '../../common/errors.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { LoggedChange, LoggedTransaction } from '../../replica/replica.ts';
import { typedDocument } from '../complete.ts';
import type { Context } from '../context.ts';
import { PrivateSource } from '../streams.ts';
import { definitionOf } from './collection-named.ts';
import { globalId } from './documents.ts';
import { type IdOf, removedDocument, withoutValues } from './removed-documents.ts';
import { resolverDocument } from './resolver-documents.ts';

const allKinds: readonly string[] = ['created', 'updated', 'removed'];

/** @throws {TypeError} */
function checkedKinds(given: string | readonly string[]): readonly string[] {
  const kinds = [given].flat();
  const remedy = `pass one of ${allKinds.join(', ')}, or a list of these`;
  if (kinds.length === 0) throw new TypeError(`events needs a kind: ${remedy}`);
  for (const kind of kinds) if (!allKinds.includes(kind)) throw new TypeError(`events has no kind ${kind}: ${remedy}`);
  return kinds;
}

/** A document that only comes into sight is not new: whoever joins a chat must not hear of all its messages. */
function kindOf({ kind, operations, around }: LoggedChange): string {
  if (kind === 'REMOVED') return 'removed';
  return operations.length > 0 && around().before === undefined ? 'created' : 'updated';
}

/** Undefined if the document was gone already, as after a concurrent removal. */
function lastValuesOf({ collection, id, lastSeen }: LoggedChange, { isErasure }: LoggedTransaction) {
  try {
    const last = lastSeen?.();
    return last && isErasure ? withoutValues(collection, id) : last;
  } catch (error) {
    // A transaction may remove more than the recent history holds.
    if (error instanceof HistoryUnavailableError) return withoutValues(collection, id);
    throw error;
  }
}

function documentIn(
  change: LoggedChange,
  transaction: LoggedTransaction,
  definition: CollectionDefinition,
  idOf: IdOf,
) {
  if (change.kind === 'REMOVED') {
    const last = lastValuesOf(change, transaction);
    return last && removedDocument(definition, last, idOf);
  }
  const typed = typedDocument(definition, change.document);
  return typed && resolverDocument(typed);
}

/**
 * The source is private, as `isWanted` may depend on the caller.
 * @param wanted with one kind, each event is a document; with a list, it is `{ kind, document }`
 */
export function eventsWith(
  idOf: IdOf,
  context: Context,
  collection: string,
  wanted: string | readonly string[],
  isWanted = (_event: object) => true,
) {
  const kinds = checkedKinds(wanted);
  const { replica } = context;
  const definition = definitionOf(context, collection);
  function eventOf(change: LoggedChange, transaction: LoggedTransaction): object | undefined {
    const kind = kindOf(change);
    const document = kinds.includes(kind) ? documentIn(change, transaction, definition, idOf) : undefined;
    return typeof wanted === 'string' ? document : document && { kind, document };
  }
  return new PrivateSource<DocumentEvent>(undefined, (listener) => {
    function next(transaction: LoggedTransaction): void {
      for (const change of transaction.changes) {
        const value = eventOf(change, transaction);
        if (value && isWanted(value)) listener.next(new DocumentEvent(value, transaction.token));
      }
    }
    const stream = replica.transactions(undefined, (name) => name === collection, { next, ended: listener.ended });
    return {
      first: () => undefined,
      merging: undefined,
      tooSlow: () => new HistoryUnavailableError(`the client was too slow for the events of ${collection}`),
      [Symbol.dispose]: () => stream[Symbol.dispose](),
    };
  });
}

/** The helper of `extend`, where `id` is the global id. */
export const events = eventsWith.bind(undefined, globalId);

export class DocumentEvent {
  /** What the subscription's resolver gets. */
  readonly value: object;
  readonly token: string;

  constructor(value: object, token: string) {
    this.value = value;
    this.token = token;
  }
}

/** The helper `events`: one event for each written document, as subscriptions such as `messageAdded` have. */
import { HistoryUnavailableError } from '../../common/errors.ts';
import type { LoggedChange, LoggedTransaction } from '../../replica/replica.ts';
import { typedDocument } from '../complete.ts';
import type { Context } from '../context.ts';
import { encodeGlobalId } from '../global-ids.ts';
import { PrivateSource } from '../streams.ts';
import { resolverDocument } from './resolver-documents.ts';
import { definitionOf } from './resolver-writer.ts';

const kinds: readonly string[] = ['created', 'updated', 'removed'];

/** A document that only comes into sight is not new: whoever joins a chat must not hear of all its messages. */
function kindOf({ kind, operations, around }: LoggedChange): string {
  if (kind === 'REMOVED') return 'removed';
  return operations.length > 0 && around().before === undefined ? 'created' : 'updated';
}

/** The source is private, as `isWanted` may depend on the caller. */
export function events(context: Context, collection: string, kind: string, isWanted = (_event: object) => true) {
  if (!kinds.includes(kind)) throw new TypeError(`events has no kind ${kind}: pass one of ${kinds.join(', ')}`);
  const { replica } = context;
  const definition = definitionOf(context, collection);
  function eventOf({ id, document }: LoggedChange): object | undefined {
    if (kind === 'removed') return { _id: id, id: encodeGlobalId({ view: 'typed', collection, id }) };
    const typed = typedDocument(definition, document);
    return typed && resolverDocument(typed);
  }
  return new PrivateSource<DocumentEvent>(undefined, (listener) => {
    function next({ changes, token }: LoggedTransaction): void {
      for (const change of changes) {
        const value = kindOf(change) === kind && eventOf(change);
        if (value && isWanted(value)) listener.next(new DocumentEvent(value, token));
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

export class DocumentEvent {
  /** What the subscription's resolver gets. */
  readonly value: object;
  readonly token: string;

  constructor(value: object, token: string) {
    this.value = value;
    this.token = token;
  }
}

/** Chooses among the tokens of a backdated write (W1). A device may have seen each document at another time. */
import type { Token } from '../names/causality-token.ts';
import type { EarlierWrite } from '../transaction.ts';

/** Whether `basedOn` speaks for a collection. */
export const isSynced = ({ collections }: EarlierWrite, collection: string): boolean =>
  collections?.includes(collection) ?? true;

export const shownTokenOf = ({ shown }: EarlierWrite, collection: string, id: string): Token | undefined =>
  shown?.get(`${collection} ${id}`);

/** Undefined if the write has no token for the collection. Its time then decides. */
export function collectionTokenOf(write: EarlierWrite, collection: string): Token | undefined {
  if (isSynced(write, collection)) return write.basedOn;
  return write.wasInContact ? undefined : write.lastContact;
}

/**
 * The token up to which the client can know that a document is gone. The answer that showed the document cannot
 * tell of its removal, but a later answer can. A client that was merely online has learned nothing.
 */
export function absenceTokenOf(write: EarlierWrite, collection: string, id: string): Token | undefined {
  const wasShown = shownTokenOf(write, collection, id) !== undefined;
  return wasShown && !isSynced(write, collection) ? write.lastContact : collectionTokenOf(write, collection);
}

/** @see collectionTokenOf */
export const documentTokenOf = (write: EarlierWrite, collection: string, id: string): Token | undefined =>
  shownTokenOf(write, collection, id) ?? collectionTokenOf(write, collection);

/** W1. Chooses among the tokens of an earlier write. A device may have seen each document at another time. */
import type { Token } from '../names/causality-token.ts';
import type { EarlierWrite } from '../transaction.ts';

/** Whether `basedOn` speaks for a collection. */
export const isSynced = ({ collections }: EarlierWrite, collection: string): boolean =>
  collections?.includes(collection) ?? true;

export const shownTokenOf = ({ shown }: EarlierWrite, collection: string, id: string): Token | undefined =>
  shown?.get(`${collection} ${id}`);

/** Undefined if the write has no token for the collection. Its time then decides. */
export const collectionTokenOf = (write: EarlierWrite, collection: string): Token | undefined =>
  isSynced(write, collection) ? write.basedOn : write.lastContact;

/** @see collectionTokenOf */
export const documentTokenOf = (write: EarlierWrite, collection: string, id: string): Token | undefined =>
  shownTokenOf(write, collection, id) ?? collectionTokenOf(write, collection);

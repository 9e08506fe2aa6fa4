/** Deletes the stored texts that their user may no longer read. No live query tells that of a text that is closed. */
import { collectionDocuments } from '../connection/collection-documents.ts';
import { BlockedError, RequestError, raise } from '../connection/request-error.ts';
import { inRounds } from '../connection/rounds.ts';
import type { TextStore } from './stored-texts.ts';
import { type Texts, TextWrites } from './text-writes.ts';

/** A round ends after so many texts that stay. The next one goes on from there, also in a later page. */
const textsPerRound = 25;

const swept = new WeakSet<TextStore>();

/**
 * Sends the edits that earlier pages have stored, counts them in `connection.status`, and deletes texts that the user
 * may no longer read. A provider does so, too: this is for the start of an app, which may open no text. Resolves once
 * the edits are read.
 */
export async function sendStoredTexts(texts: Texts & { readonly offline: string }): Promise<void> {
  keepSwept(texts, await TextWrites.of(texts).stored);
}

export function keepSwept({ connection, collection }: Texts, stored: TextStore | undefined): void {
  if (stored === undefined || swept.has(stored)) return;
  swept.add(stored);
  inRounds(connection, (round) => sweep({ connection, collection }, stored, round), connection.lifetime);
  connection.lifetime.addEventListener('abort', () => swept.delete(stored));
}

async function sweep({ connection, collection }: Texts, stored: TextStore, signal: AbortSignal): Promise<void> {
  const user = await connection.user();
  if (user === undefined) return;
  let left = textsPerRound;
  for (const text of (await stored.toSweep(user)) ?? []) {
    const isKept = await stored.sweep(user, text, (token) => {
      type Data = { readonly documents: { readonly totalCount: number } };
      const variables = { collection, where: { path: 'text', eq: text } };
      return connection
        .request<Data>(collectionDocuments.count, variables, { user, token, signal, waiting: raise, failed })
        .then(
          ({ data }) => data.documents.totalCount > 0,
          (error: unknown) => (isDenial(error) ? false : raise(error)),
        );
    });
    if (isKept) left -= 1;
    if (left === 0) return;
  }
}

/** The connection asks again without a token whose state the site has lost. */
const failed = (error: unknown) =>
  (error instanceof RequestError && error.code === 'TOKEN_UNREACHABLE') || raise(error);

const isDenial = (error: unknown) =>
  error instanceof RequestError && error.code === 'FORBIDDEN' && !(error instanceof BlockedError);

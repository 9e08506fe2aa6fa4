/**
 * Finds the document that a request names instead of sending it: a trusted one, which the operator has listed in a
 * manifest, or one that a client has stored by its hash.
 * Sources: GraphQL over HTTP, appendix "Persisted Documents"; Apollo's automatic persisted queries.
 */
import { createHash } from 'node:crypto';
import { limits } from '../../common/limits.ts';
import { requestError } from './graphql-errors.ts';
import type { OperationRequest } from './request.ts';
import { StoredQueries } from './stored-queries.ts';

const sha256Prefix = 'sha256:';

/** Some clients send the hash of a document without its prefix, others with it: both are the same id. */
export const withoutPrefix = (id: string): string => (id.startsWith(sha256Prefix) ? id.slice(sha256Prefix.length) : id);

export const sha256Of = (text: string): string => createHash('sha256').update(text).digest('hex');

export interface PersistedDocumentsOptions {
  /** The texts of trusted documents, by their ids without a prefix. */
  readonly trusted: ReadonlyMap<string, string>;
  /** Whether all others are refused, except for the admin. */
  readonly trustedOnly: boolean;
}

export class PersistedDocuments {
  readonly #options: PersistedDocumentsOptions;
  readonly #stored = new StoredQueries();

  constructor(options: PersistedDocumentsOptions) {
    this.#options = options;
  }

  /**
   * The text of the requested document. For a persisted one it is the same string each time, which has its hash
   * already: the cache of operations finds it without reading it. If a request names a trusted document, the text
   * beside that is ignored: some clients send one that is formatted differently.
   * @throws {GraphQLError}
   */
  textOf(request: OperationRequest): string {
    const { query, documentId, extensions, principal } = request;
    const persisted = extensions?.persistedQuery ?? undefined;
    const { trusted } = this.#options;
    const trustedOnly = this.#options.trustedOnly && !principal.isAdmin;
    if (documentId == null && persisted === undefined) {
      if (trustedOnly) throw untrusted('this server runs trusted documents only: send the documentId of one');
      return query;
    }
    const id = documentId ?? hashIn(persisted);
    if (typeof id !== 'string') throw requestError('documentId is not a string', 'BAD_REQUEST');
    const text = trusted.get(withoutPrefix(id));
    if (text !== undefined) return text;
    if (documentId != null || trustedOnly) {
      const remedy = 'add it to a manifest that TRUSTED_DOCUMENTS names, and start the server again';
      throw untrusted(`no trusted document has the id ${JSON.stringify(id)}: ${remedy}`);
    }
    return this.#storedText(withoutPrefix(id), request);
  }

  #storedText(hash: string, { query, principal, address = '' }: OperationRequest): string {
    const stored = this.#stored.find(hash);
    if (query === '') {
      if (stored !== undefined) return stored;
      // Clients know this message and this code, and send the query with its hash.
      throw requestError('PersistedQueryNotFound', 'PERSISTED_QUERY_NOT_FOUND');
    }
    if (query === stored) return stored;
    // Too long to be executed.
    if (query.length > limits.queryCharacters) return query;
    if (sha256Of(query) !== hash) {
      throw requestError('extensions.persistedQuery.sha256Hash is not the SHA-256 of the query, in hex', 'BAD_REQUEST');
    }
    this.#stored.store(hash, query, principal.subject ?? address);
    return query;
  }
}

const untrusted = (problem: string) => requestError(problem, 'UNTRUSTED_DOCUMENT');

function hashIn(persisted: unknown): string {
  if (typeof persisted === 'object' && persisted !== null && 'sha256Hash' in persisted) {
    if (typeof persisted.sha256Hash === 'string') return persisted.sha256Hash;
  }
  throw requestError('extensions.persistedQuery must be {"version": 1, "sha256Hash": "…"}', 'BAD_REQUEST');
}

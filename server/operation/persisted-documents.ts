/**
 * Finds the document that a request names instead of sending it: a trusted one, which the operator has listed in a
 * manifest, or one that a client has stored by its hash.
 * Sources: GraphQL over HTTP, appendix "Persisted Documents"; Apollo's automatic persisted queries.
 */
import { createHash } from 'node:crypto';
import { parse, stripIgnoredCharacters } from 'graphql';
import { documentLimits } from '../../common/limits/documents.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { deviceDocuments } from '../../common/sync-documents.ts';
import { adapterCollectionDocuments, adapterProbes } from './adapter-documents.ts';
import { clientError, requestError } from './graphql-errors.ts';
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
  /** The collections that the adapters may read and write even then. */
  readonly collections?: readonly string[];
}

export class PersistedDocuments {
  readonly #options: PersistedDocumentsOptions;
  readonly #stored = new StoredQueries();
  #trustedBySpelling: ReadonlyMap<string, string> | undefined;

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
      if (trustedOnly && extensions?.trusted) return this.#trustedText(query, extensions.trusted);
      if (trustedOnly) this.#checkIsOfAdapter(request);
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

  /**
   * Checks that devices may sync a collection. The resolver of `sync` calls this, because only it knows which
   * references a scope follows.
   * @throws {GraphQLError}
   */
  checkScope({ isAdmin }: OperationRequest['principal'], collection: string, key: string): void {
    if (this.#options.trustedOnly && !isAdmin) this.#checkCollection(collection, key);
  }

  /** A device runs documents itself, so it has their texts, and perhaps no ids. @throws {GraphQLError} */
  #trustedText(query: string, id: unknown): string {
    if (adapterProbes.has(query)) return query;
    const { trusted } = this.#options;
    this.#trustedBySpelling ??= new Map(Array.from(trusted.values(), (text) => [spellingOf(text), text]));
    const text =
      this.#trustedBySpelling.get(spellingOf(query)) ?? (typeof id === 'string' && trusted.get(withoutPrefix(id)));
    if (text) return text;
    throw untrusted(`${trustedOnlyProblem}: add this one to a manifest that TRUSTED_DOCUMENTS names`);
  }

  /**
   * Accepts an unregistered document only if Tideline's own clients send it, for a trusted collection.
   * @throws {GraphQLError}
   */
  #checkIsOfAdapter({ query, variables, replicated }: OperationRequest): void {
    if (adapterProbes.has(query) || deviceDocuments.has(query)) return;
    const collection = replicated ?? (adapterCollectionDocuments.has(query) ? variables?.collection : undefined);
    this.#checkCollection(collection);
  }

  /** @param scope the key of a device's scope @throws {GraphQLError} */
  #checkCollection(collection: unknown, scope?: string): void {
    const problem = trustedOnlyProblem;
    if (typeof collection !== 'string') throw untrusted(`${problem}: send the documentId of one`);
    if (this.#options.collections?.includes(collection)) return;
    const name = JSON.stringify(collection.slice(0, documentLimits.collectionCharacters));
    const extensions = { code: 'UNTRUSTED_DOCUMENT', ...(scope && { scope }) };
    throw clientError(`${problem}: to let the adapters use ${name}, add it to the setting TRUSTED_COLLECTIONS`, {
      extensions,
    });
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
    if (query.length > operationLimits.queryCharacters) return query;
    if (sha256Of(query) !== hash) {
      throw requestError('extensions.persistedQuery.sha256Hash is not the SHA-256 of the query, in hex', 'BAD_REQUEST');
    }
    this.#stored.store(hash, query, principal.subject ?? address);
    return query;
  }
}

const trustedOnlyProblem = 'this server runs trusted documents only';

/** Equal for texts that differ only in their layout, comments, and the order of their definitions. */
function spellingOf(text: string): string {
  try {
    if (text.length > operationLimits.queryCharacters) return text;
    const { definitions } = parse(text, { maxTokens: operationLimits.queryTokens });
    return definitions
      .map(({ loc }) => stripIgnoredCharacters(text.slice(loc?.start, loc?.end)).replace(/^query\{/, '{'))
      .sort()
      .join('\n');
  } catch {
    return text;
  }
}

const untrusted = (problem: string) => requestError(problem, 'UNTRUSTED_DOCUMENT');

function hashIn(persisted: unknown): string {
  if (typeof persisted === 'object' && persisted !== null && 'sha256Hash' in persisted) {
    if (typeof persisted.sha256Hash === 'string') return persisted.sha256Hash;
  }
  throw requestError('extensions.persistedQuery must be {"version": 1, "sha256Hash": "…"}', 'BAD_REQUEST');
}

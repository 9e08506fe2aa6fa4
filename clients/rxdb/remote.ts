/** The requests of one collection's replication. */

import { collectionDocuments } from '../connection/collection-documents.ts';
import type { RequestOptions } from '../connection/connection.ts';
import type { Waiting } from '../connection/endpoint.ts';
import type { Source } from '../connection/reader.ts';
import { BlockedError, type RequestError } from '../connection/request-error.ts';
import { changeOfPage, type Keyed, type Page, type RowChange } from '../connection/row-change.ts';
import type { User } from '../connection/users.ts';
import type { Fields } from './merge.ts';

export interface Surroundings {
  /** Ends all requests. */
  readonly closed: AbortSignal;
  /** Whose requests they are; undefined while nobody has signed in. */
  user(): User | undefined;
  /** Is told why a request has to wait. */
  readonly waiting: Waiting;
}

export type Document = Fields & Keyed;

export type DocumentState = Document & { readonly _deleted: boolean };

export interface PushedRow {
  readonly assumedMasterState: DocumentState | null;
  readonly newDocumentState: DocumentState;
  readonly settles?: readonly string[];
}

/** It ends a step of the replication, so that another user can take the collection over. */
export const lacksUser = (error: RequestError): boolean =>
  error instanceof BlockedError && error.code === 'UNAUTHENTICATED';

/** Its requests wait for an answer. They throw a RequestError if refused, and a BlockedError if the token is wrong. */
export class Remote {
  readonly #source: Source;
  readonly #around: Surroundings;

  constructor(source: Source, around: Surroundings) {
    this.#source = source;
    this.#around = around;
  }

  /** Those of the copy's documents that match a filter. @param token the answer shows at least what it names */
  async find(filter: object, first: number, token: string | undefined): Promise<RowChange<Document>> {
    const { connection, collection, where } = this.#source;
    type Data = { readonly documents: { readonly nodes: Page<Document>['documents'] } };
    const variables = { collection, where: where === undefined ? filter : { and: [filter, where] }, first };
    const answer = await connection.request<Data>(collectionDocuments.find, variables, {
      ...this.#requestOptions,
      token,
    });
    return changeOfPage({
      initial: false,
      documents: answer.data.documents.nodes,
      removed: [],
      token: answer.token ?? '',
    });
  }

  get #requestOptions(): RequestOptions {
    const { closed: signal, user } = this.#around;
    const waiting: Waiting = (error, attempt) => {
      if (lacksUser(error)) throw error;
      this.#around.waiting(error, attempt);
    };
    return { waiting, user: user(), signal };
  }
}

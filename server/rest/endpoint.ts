/** The endpoints of the API without GraphQL, as its handler and its OpenAPI document need them. */
import type { z } from 'zod';
import type { Principal } from '../../access/principal.ts';
import type { GraphQLOperation } from './operations.ts';

/** Takes a POST: the operation for a request, and the answer from its result. */
export interface PostEndpoint {
  readonly summary: string;
  readonly request: z.ZodType;
  readonly answer: z.ZodType;
  /** @param collection the one that the path names, if it names one @throws {BadUserInputError} */
  operationFor(body: unknown, collection: string): GraphQLOperation;
  /** @param data of an operation without errors */
  answerFor(data: unknown, operation: GraphQLOperation): object;
  /** Whether a repeated request is answered even if its results are not known any more. */
  readonly isDoneOnceReplayed?: boolean;
  /** @see Context.mustRemove */
  readonly mustRemove?: boolean;
}

export interface GetEndpoint {
  readonly summary: string;
  readonly mediaType: 'application/json' | 'text/event-stream';
  /** The descriptions of the parameters in the URL's query. */
  readonly parameters?: Readonly<Record<string, string>>;
  /** @returns the JSON of the answer, or the subscription whose events are the answer @throws {TidelineError} */
  read(
    collection: string,
    principal: Principal,
    parameters: URLSearchParams,
  ): { readonly json: object } | { readonly subscription: GraphQLOperation };
}

/** By the templates of their paths. */
export type Endpoints = ReadonlyMap<string, GetEndpoint | PostEndpoint>;

/** Errors of requests, and whether to send a request again. */
import type { Address } from './address.ts';

export interface GraphQLAnswerError {
  readonly message: string;
  readonly path?: readonly (string | number)[] | undefined;
  readonly extensions?: Readonly<Record<string, unknown>> | undefined;
}

/** The server refused a request. */
export class RequestError extends Error {
  override readonly name = 'RequestError';
  /** As in docs/guide/errors.md, such as `FORBIDDEN`. */
  readonly code: string;
  readonly errors: readonly GraphQLAnswerError[];
  /** How long the server asks the client to wait. */
  readonly retryAfterSeconds: number | undefined;

  /** The whole answer that had the errors, if it came over HTTP. */
  answer?: unknown;

  /** @param errors at least one @param retryAfterSeconds as the header says */
  constructor(errors: readonly GraphQLAnswerError[], retryAfterSeconds?: number) {
    super(errors.map(({ message }) => message).join('\n'));
    this.errors = errors;
    this.code = String(errors[0]?.extensions?.code ?? 'INTERNAL_SERVER_ERROR');
    const asked = errors[0]?.extensions?.retryAfterSeconds;
    this.retryAfterSeconds = retryAfterSeconds ?? (typeof asked === 'number' ? asked : undefined);
  }

  /** Whether the request may succeed later, or at another replica. Errors of proxies on the way are temporary, too. */
  get isTemporary(): boolean {
    return !this.errors.every(({ extensions }) => extensions?.retry === 'never');
  }
}

export type Waiting = (error: RequestError, attempt: number) => void;

/** The token or the way to the server is at fault. That says nothing about the request, which may be sent again. */
export class BlockedError extends RequestError {
  readonly isBlocked = true;
}

/** A tunnel's request was refused. For an operation that is a lost connection, but the status shows it if it lasts. */
export class WireRefusedError extends RequestError {}

/** The errors of a request that the client itself ends. */
export const finalErrors = (code: string, message: string): readonly GraphQLAnswerError[] => [
  { message, extensions: { code, retry: 'never' } },
];

export const temporaryErrors = (code: string, message: string): readonly GraphQLAnswerError[] => [
  { message, extensions: { code, retry: 'same' } },
];

export const badInput = (problem: string): RequestError => new RequestError(finalErrors('BAD_USER_INPUT', problem));

export const notReached = (url: Address, problem: string): BlockedError =>
  new BlockedError(
    finalErrors(
      'NOT_FOUND',
      `${url.href} ${problem}: check the option url, and that proxies and routes pass /graphql, its WebSockets and /api/v1 on to Tideline`,
    ),
  );

/** For a key that is taken, it names a version that has the other request. */
export function tokenOfError(error: unknown): string | undefined {
  const token = error instanceof RequestError && error.errors[0]?.extensions?.token;
  return typeof token === 'string' ? token : undefined;
}

/** What a site lacks for a mutation, because only a linked site has it: `version` or `document`. */
export const lackIn = (errors: readonly GraphQLAnswerError[] | undefined): unknown => errors?.[0]?.extensions?.lacks;

/** Whether the server failed at this request. A custom resolver that throws does so each time. */
export const isServerFault = ({ code }: RequestError): boolean => code === 'INTERNAL_SERVER_ERROR';

export const notSignedIn = (): BlockedError =>
  new BlockedError(
    finalErrors(
      'UNAUTHENTICATED',
      'the user to whom this data belongs is not signed in: only their queued writes wait until they are',
    ),
  );

/** What a status shows of an error that has ended a load. */
export function loadErrorOf(cause: unknown): RequestError {
  if (cause instanceof RequestError) return cause;
  const problem = `the page could not load its data (${String(cause)}): see the error's cause, and reload`;
  return Object.assign(new RequestError(finalErrors('LOAD_FAILED', problem)), { cause });
}

export function raise(error: unknown): never {
  throw error;
}

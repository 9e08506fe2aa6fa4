/**
 * All errors that this project throws on purpose. GraphQL responses carry `code` as `extensions.code`; any other error
 * is logged, and its message is hidden from clients. `docs/guide/errors.md` says for each code what to do; a test keeps
 * the two in step.
 */

/** Creates errors without stacks: capturing a stack would cost more than the rest of a refused operation. */
export function withoutStack<Made>(make: () => Made): Made {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return make();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/**
 * Has no stack, because it is thrown on purpose. If an unexpected error caused it, `cause` is that error, with its
 * stack.
 */
export abstract class TidelineError extends Error {
  abstract readonly code: string;
  /** The members of `extensions` besides `code`. */
  get details(): Readonly<Record<string, unknown>> {
    return {};
  }
  constructor(message: string, options?: ErrorOptions) {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message, options);
    Error.stackTraceLimit = stackTraceLimit;
    this.name = new.target.name;
  }
}

/** An invalid argument. Its name is as the client wrote it: `document.address.city`, `operations.0.set`. */
export class BadUserInputError extends TidelineError {
  readonly code = 'BAD_USER_INPUT';
  readonly argument: string;
  constructor(argument: string, problem: string, options?: ErrorOptions) {
    super(`${argument}: ${problem}`, options);
    this.argument = argument;
  }
  override get details() {
    return { argument: this.argument };
  }
}

export class DocumentNotFoundError extends TidelineError {
  readonly code = 'DOCUMENT_NOT_FOUND';
  readonly #argument: string | undefined;
  readonly #erased: 'document' | 'whole write' | undefined;
  readonly #document: { readonly collection: string; readonly id: string };
  /** @param argument the reference that names the document */
  constructor(
    collection: string,
    id: string,
    remedy = 'upsert it first',
    argument?: string,
    erased?: 'document' | 'whole write',
  ) {
    super(`no document ${JSON.stringify(id)} in collection ${JSON.stringify(collection)}: ${remedy}`);
    this.#argument = argument;
    this.#erased = erased;
    this.#document = { collection, id };
  }
  override get details() {
    return {
      ...(this.#argument !== undefined && { argument: this.#argument }),
      ...(this.#erased && { erased: true, ...this.#document }),
      ...(this.#erased === 'whole write' && { onlyErased: true }),
    };
  }
}

export class IdImmutableError extends TidelineError {
  readonly code = 'ID_IMMUTABLE';
  constructor(argument: string) {
    super(`${argument}: a document's _id never changes: upsert a new document and remove this one`);
  }
}

/** The value at a keypath has another type than the operation needs. */
export class TypeMismatchError extends TidelineError {
  readonly code = 'TYPE_MISMATCH';
  readonly path: string;
  constructor(path: string, problem: string) {
    super(`${path}: ${problem}`);
    this.path = path;
  }
  override get details() {
    return { path: this.path };
  }
}

export class TransactionConflictError extends TidelineError {
  readonly code = 'TRANSACTION_CONFLICT';
  readonly #isLasting: boolean;
  /** @param options `isLasting`: the operation conflicts with itself, and would do so each time */
  constructor(message: string, options?: ErrorOptions & { readonly isLasting?: boolean }) {
    super(message, options);
    this.#isLasting = options?.isLasting ?? false;
  }
  override get details() {
    return this.#isLasting ? { retry: 'never' } : {};
  }
}

/** Says nothing of the other document: the writer may not see it. */
export class NotUniqueError extends TidelineError {
  readonly code = 'NOT_UNIQUE';
  readonly #details: Readonly<{ collection: string; id: string; fields: readonly string[] }>;
  /** @param id of the document that was to be written @param fields those of the unique key */
  constructor(collection: string, id: string, fields: readonly string[], advice?: string) {
    const names = fields.join(' and ');
    const remedy = advice ?? (fields.length === 1 ? 'choose another value' : 'change one of them');
    super(`${names}: another document of ${JSON.stringify(collection)} has the same ${names}: ${remedy}`);
    this.#details = { collection, id, fields };
  }
  override get details() {
    return this.#details;
  }
}

/** A queued mutation has shown a number that its device does not hold, as after a restore from an older backup. */
export class NumberNotReservedError extends TidelineError {
  readonly code = 'NUMBER_NOT_RESERVED';
  readonly #details: Readonly<{ collection: string; id: string; field: string; number: number }>;
  /** @param id of the document that was to be created */
  constructor(collection: string, id: string, field: string, number: number) {
    const problem = `this device no longer holds the number ${number} of ${JSON.stringify(collection)}`;
    super(`${field}: ${problem}: retry the mutation, and its document gets another number`);
    this.#details = { collection, id, field, number };
  }
  override get details() {
    return this.#details;
  }
}

export class PreconditionFailedError extends TidelineError {
  readonly code = 'PRECONDITION_FAILED';
  constructor(
    collection: string,
    id: string,
    problem = 'has changed since the token in ifUnchangedSince',
    remedy = 'read it again',
  ) {
    super(`document ${JSON.stringify(id)} of ${JSON.stringify(collection)} ${problem}: ${remedy}`);
  }
}

/** A queued write would store or read a claim that its user had not had when they made it. */
export class ClaimChangedError extends TidelineError {
  readonly code = 'CLAIM_CHANGED';
  constructor(claim: string) {
    super(`the claim ${claim} has changed since this write was made, so it was not saved: check it, and make it again`);
  }
}

export class AttachmentNotFoundError extends TidelineError {
  readonly code = 'ATTACHMENT_NOT_FOUND';
  constructor(id: string) {
    super(`no attachment ${JSON.stringify(id)} is known here: upload it, or wait until its document has arrived`);
  }
}

export class AttachmentUnavailableError extends TidelineError {
  readonly code = 'ATTACHMENT_UNAVAILABLE';
  /** @param other S21. the linked site from which the bytes may still come */
  constructor(id: string, other?: 'hub' | 'spoke') {
    const bytes = `the bytes of attachment ${JSON.stringify(id)}`;
    const problems = {
      hub: `${bytes} have not arrived: the hub is away, or does not have them yet; try again later`,
      spoke: `${bytes} have not arrived: a spoke has yet to send them, or a replica is away; try again later`,
      replica: `no replica that answers has ${bytes}: try again when others are back; if they are lost or damaged, upload the file again`,
    };
    super(problems[other ?? 'replica']);
  }
}

export class PayloadTooLargeError extends TidelineError {
  readonly code = 'PAYLOAD_TOO_LARGE';
  /** @param size undefined if it is not known, as for something that was not read to its end */
  constructor(
    what: string,
    size: number | undefined,
    maximum: number,
    remedy = 'send less at once',
    unit: 'bytes' | 'documents' | 'objects' = 'bytes',
  ) {
    super(
      `${what}${size === undefined ? '' : ` has ${size} ${unit} and`} may have at most ${maximum} ${unit}: ${remedy}`,
    );
  }
}

export class ReplicaBehindError extends TidelineError {
  readonly code = 'REPLICA_BEHIND';
  constructor(missing: number, waitedMilliseconds: number) {
    super(
      `${missing} transactions of your token are not here after ${waitedMilliseconds} ms: retry, or ask another replica`,
    );
  }
}

export class TokenUnreachableError extends TidelineError {
  readonly code = 'TOKEN_UNREACHABLE';
  constructor() {
    super('the causality token belongs to another history than this site has: drop it, and read again without it');
  }
}

export class HistoryUnavailableError extends TidelineError {
  readonly code = 'HISTORY_UNAVAILABLE';
  readonly token: string | undefined;
  /** @param token the last version that the reader was served, if any */
  constructor(problem: string, token?: string) {
    super(`${problem}: read everything again, and resume from its token`);
    this.token = token;
  }
  override get details() {
    return this.token === undefined ? {} : { token: this.token };
  }
}

export class UndoUnavailableError extends TidelineError {
  readonly code = 'UNDO_UNAVAILABLE';
}

export class TooManySubscriptionsError extends TidelineError {
  readonly code = 'TOO_MANY_SUBSCRIPTIONS';
  constructor(problem: string) {
    super(`${problem}: complete some, or ask another replica`);
  }
}

/** A room, a connection or the server takes no more members. */
export class PresenceFullError extends TidelineError {
  readonly code = 'PRESENCE_FULL';
}

export class StoreUnavailableError extends TidelineError {
  readonly code = 'STORE_UNAVAILABLE';
  readonly #retry: 'same' | undefined;
  /** @param options `retry` in place of `elsewhere` @param asked the kind of the failed request */
  constructor(
    problem: string,
    options?: ErrorOptions & { readonly retry?: 'same' },
    asked: 'read' | 'write' = 'write',
  ) {
    super(
      `${problem}: ${asked === 'write' ? 'nothing was written' : 'nothing can be read yet'}; try again later`,
      options,
    );
    this.#retry = options?.retry;
  }
  override get details() {
    return this.#retry === undefined ? {} : { retry: this.#retry };
  }
}

/** The requests in progress have used up the room reserved for them. */
export class ServerBusyError extends TidelineError {
  readonly code = 'SERVER_BUSY';
  constructor(problem = 'too many large requests and responses are in progress') {
    super(`${problem}: nothing was done; try again in a moment`);
  }
}

export class OutcomeUnknownError extends TidelineError {
  readonly code = 'OUTCOME_UNKNOWN';
  constructor() {
    super(
      'the site did not answer in time: the write may appear later; send it again with the same Idempotency-Key, or read first',
    );
  }
}

/** The request has no valid token, and needs one. */
export class UnauthenticatedError extends TidelineError {
  readonly code = 'UNAUTHENTICATED';
  /** True if the token was valid once: the client can fetch a new one and try again. */
  readonly isExpired: boolean;
  constructor(problem: string, isExpired = false) {
    super(problem);
    this.isExpired = isExpired;
  }
}

/** The rules of the collection, or of a field, do not allow the request. */
export class ForbiddenError extends TidelineError {
  readonly code = 'FORBIDDEN';
  readonly argument: string | undefined;
  readonly refusal: object | undefined;
  /** @param options `argument` says which of several documents is refused, and `refusal` by which rules */
  constructor(
    message: string,
    options?: ErrorOptions & { readonly argument?: string; readonly refusal?: object | undefined },
  ) {
    super(message, options);
    this.argument = options?.argument;
    this.refusal = options?.refusal;
  }
  override get details() {
    const { argument, refusal } = this;
    return { ...(argument !== undefined && { argument }), ...(refusal && { refusal }) };
  }
}

/** The principal has used up a budget. */
export class RateLimitedError extends TidelineError {
  readonly code = 'RATE_LIMITED';
  readonly retryAfterSeconds: number;
  constructor(problem: string, retryAfterSeconds: number) {
    super(`${problem}: send it again in ${retryAfterSeconds} s`);
    this.retryAfterSeconds = retryAfterSeconds;
  }
  override get details() {
    return { retryAfterSeconds: this.retryAfterSeconds };
  }
}

/** The server does not serve the client's protocol. The client keeps its writes, and a newer one sends them. */
export class UpgradeRequiredError extends TidelineError {
  readonly code = 'UPGRADE_REQUIRED';
  readonly #retryAfterSeconds: number;
  constructor(retryAfterSeconds: number) {
    super('this app is too old for its server: reload the page, or update the app');
    this.#retryAfterSeconds = retryAfterSeconds;
  }
  override get details() {
    return { retryAfterSeconds: this.#retryAfterSeconds };
  }
}

/** The operation would cost more than a principal may spend in a whole minute. */
export class OperationTooCostlyError extends TidelineError {
  readonly code = 'OPERATION_TOO_COSTLY';
  /** @param cost as estimated before the operation runs */
  constructor(cost: number, maximum: number) {
    super(`the operation may cost ${cost}, and ${maximum} a minute are allowed: ask for shorter lists`);
  }
}

/** Another request was sent with this idempotency key before. */
export class IdempotencyMismatchError extends TidelineError {
  readonly code = 'IDEMPOTENCY_MISMATCH';
  readonly #token: string;
  readonly #isSkipped: boolean;
  /** @param token of a version that has the other request @param isSkipped whether its resolver has skipped that */
  constructor(token: string, isSkipped = false) {
    super('another request was sent with this Idempotency-Key: nothing was written; make a new key for each request');
    this.#token = token;
    this.#isSkipped = isSkipped;
  }
  override get details() {
    return { token: this.#token, ...(this.#isSkipped && { skipped: true }) };
  }
}

/** An earlier attempt may have counted, under a key that the site has forgotten. */
export class IdempotencyExpiredError extends TidelineError {
  readonly code = 'IDEMPOTENCY_EXPIRED';
  constructor() {
    super(
      'this write may have been saved by an earlier attempt, too long ago to tell: nothing was written now; look at the data, and write it again if it is missing',
    );
  }
}

/** The results of a repeated request are not known. */
export class ResultNotKeptError extends TidelineError {
  readonly code = 'RESULT_NOT_KEPT';
  constructor() {
    super('this request was carried out before, and its result was too large to be kept: read the documents');
  }
}

/** Bytes from outside that are not valid in their format. They are counted, logged and dropped. */
export class MalformedBytesError extends TidelineError {
  readonly code = 'MALFORMED_BYTES';
}

/** Bytes in a format that this process does not know. */
export class UnknownFormatError extends TidelineError {
  readonly code = 'UNKNOWN_FORMAT';
  readonly format: number;
  constructor(what: string, format: number) {
    super(
      `${what} is of format ${format}, which this version of Tideline does not know: run the version that wrote it, or a newer one`,
    );
    this.format = format;
  }
}

/** The log is not the expected one any more, or it was rolled back; nothing was done. */
export class LogReplacedError extends TidelineError {
  readonly code = 'LOG_REPLACED';
}

/** It is unknown whether the requested change happened, unless `refused` is true. */
export class LogUnavailableError extends TidelineError {
  readonly code = 'LOG_UNAVAILABLE';
  readonly refused: boolean;
  /** @param refused true if it is certain that nothing was done */
  constructor(problem: string, refused: boolean, options?: ErrorOptions) {
    super(problem, options);
    this.refused = refused;
  }
}

/** The bucket of the snapshots does not answer, or refuses. */
export class BucketUnavailableError extends TidelineError {
  readonly code = 'BUCKET_UNAVAILABLE';
}

/** A new replica cannot start from the copy of a peer's tables, or of a backup. */
export class SeedUnusableError extends TidelineError {
  readonly code = 'SEED_UNUSABLE';
}

/** Names a setting, with a value if one is given: as a variable, or as an option of `createTideline`. */
export type SettingName = (variable: string, value?: string) => string;

export const asVariable: SettingName = (variable, value) => (value === undefined ? variable : `${variable}=${value}`);

/** A text for operators. One that mentions settings is a function, so that each reader sees the names that they use. */
export type Wording = string | ((name: SettingName) => string);

export const worded = (text: Wording, name: SettingName): string => (typeof text === 'string' ? text : text(name));

/** Faults of the environment or the data folder that prevent the start, all in one error. */
export class ConfigurationError extends TidelineError {
  readonly code = 'CONFIGURATION';
  readonly faults: readonly string[];
  readonly #wordings: readonly Wording[];
  constructor(wordings: readonly Wording[]) {
    const faults = wordings.map((text) => worded(text, asVariable));
    super(faults.join('\n'));
    this.faults = faults;
    this.#wordings = wordings;
  }

  /** The same error with other names for the settings. */
  naming(name: SettingName): ConfigurationError {
    return new ConfigurationError(this.#wordings.map((text) => worded(text, name)));
  }
}

/** An invalid collection definition; the message names collection and field. */
export class DefinitionError extends TidelineError {
  readonly code = 'DEFINITION';
}

export class FolderInUseError extends TidelineError {
  readonly code = 'FOLDER_IN_USE';
  readonly #folder: string;
  readonly #holder: string;
  constructor(folder: string, holder: string, name = asVariable) {
    super(`the data folder ${folder} is in use by ${holder}: stop that one, or set another ${name('DATA_DIR')}`);
    this.#folder = folder;
    this.#holder = holder;
  }

  /** The same error with another name for the setting. */
  naming(name: SettingName): FolderInUseError {
    return new FolderInUseError(this.#folder, this.#holder, name);
  }
}

/** Bytes that this process cannot decode: they are malformed, or another version wrote them. */
export const isUndecodable = (error: unknown): error is MalformedBytesError | UnknownFormatError =>
  error instanceof MalformedBytesError || error instanceof UnknownFormatError;

/** The message that clients get in place of an unexpected error's own, which only the log has. */
export const hiddenMessage = 'Unexpected error';

/** The HTTP status for each code. Those after the blank line are for faulty requests, which have no class here. */
export const statusByCode: Readonly<Record<string, number>> = {
  BAD_USER_INPUT: 400,
  UNAUTHENTICATED: 401,
  FORBIDDEN: 403,
  ATTACHMENT_NOT_FOUND: 404,
  ATTACHMENT_UNAVAILABLE: 409,
  TRANSACTION_CONFLICT: 409,
  NOT_UNIQUE: 409,
  TOKEN_UNREACHABLE: 409,
  PRECONDITION_FAILED: 412,
  PAYLOAD_TOO_LARGE: 413,
  IDEMPOTENCY_EXPIRED: 422,
  IDEMPOTENCY_MISMATCH: 422,
  UPGRADE_REQUIRED: 426,
  RATE_LIMITED: 429,
  STORE_UNAVAILABLE: 503,
  SERVER_BUSY: 503,
  REPLICA_BEHIND: 503,
  OUTCOME_UNKNOWN: 503,

  BAD_REQUEST: 400,
  UNTRUSTED_DOCUMENT: 400,
  NOT_FOUND: 404,
  METHOD_NOT_ALLOWED: 405,
  NOT_ACCEPTABLE: 406,
  REQUEST_TOO_SLOW: 408,
  UNSUPPORTED_MEDIA_TYPE: 415,
  INTERNAL_SERVER_ERROR: 500,
};

/**
 * Whether a client may send a failed request again. `same`: later, with the same idempotency key. `elsewhere`: to
 * another replica at once, or later. `never`: it would fail again, or has to change.
 */
export type Retry = 'never' | 'same' | 'elsewhere';

/** All codes but these are never sent again. */
const retryByCode: Readonly<Record<string, Retry>> = {
  TRANSACTION_CONFLICT: 'same',
  RATE_LIMITED: 'same',
  UPGRADE_REQUIRED: 'same',
  PRESENCE_FULL: 'same',
  OUTCOME_UNKNOWN: 'same',
  REQUEST_TOO_SLOW: 'same',
  INTERNAL_SERVER_ERROR: 'same',
  SERVER_BUSY: 'elsewhere',
  STORE_UNAVAILABLE: 'elsewhere',
  REPLICA_BEHIND: 'elsewhere',
  TOO_MANY_SUBSCRIPTIONS: 'elsewhere',
};

export const retryOf = (code: unknown): Retry => retryByCode[String(code)] ?? 'never';

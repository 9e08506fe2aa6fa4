/**
 * Makes errors safe for clients: ours keep their codes, GraphQL's get the customary ones, and all others are hidden.
 */
import { GraphQLError, type GraphQLErrorOptions, Kind } from 'graphql';
import { type Refusal, refusalIn } from '../../access/refusals.ts';
import { asError } from '../../common/as-error.ts';
import { hiddenMessage, retryOf, TidelineError, withoutStack } from '../../common/errors.ts';
import type { Logger } from '../../common/logger.ts';
import { placeInVariable } from '../../schema/graphql-versions.ts';

/** GraphQL quotes whole values in its messages, however long they are. */
const messageCharacters = 1_000;

const shorten = (message: string) =>
  message.length <= messageCharacters ? message : `${message.slice(0, messageCharacters)}…`;

/**
 * Creates an error that the client may see. Its code decides whether the client may send the request again, unless
 * it says `never`, or `same` in place of `elsewhere` or together with `retryAfterSeconds` or `retryAssumed`.
 */
export function clientError(message: string, { extensions, ...options }: GraphQLErrorOptions): GraphQLError {
  const given = extensions?.retry;
  const usual = retryOf(extensions?.code);
  const hasWait = typeof extensions?.retryAfterSeconds === 'number';
  const isTemporary = usual !== 'never' || hasWait || extensions?.retryAssumed === true;
  const retry = given === 'never' || (given === 'same' && isTemporary) ? given : usual;
  return withoutStack(() => new GraphQLError(message, { ...options, extensions: { ...extensions, retry } }));
}

/** A fault of the request itself, for which common/errors.ts has no class. */
export const requestError = (message: string, code: string) => clientError(shorten(message), { extensions: { code } });

/** Own code may import another build or copy of graphql, as under Vitest. All of them give their errors this tag. */
export const isGraphQLError = (error: unknown): error is GraphQLError =>
  error instanceof GraphQLError ||
  (error instanceof Error && Reflect.get(error, Symbol.toStringTag) === 'GraphQLError');

/** The error and its causes: GraphQL wraps what a resolver or a scalar throws, sometimes twice. */
export function causes(error: unknown): readonly unknown[] {
  const chain: unknown[] = [error];
  for (let next = error; isGraphQLError(next) && next.originalError != null;) {
    next = next.originalError;
    chain.push(next);
  }
  return chain;
}

/**
 * The variable with the invalid value, and the place in it: `operations.0.increment.by`. GraphQL says this only in its
 * message.
 */
function variableOf({ nodes, message }: GraphQLError): string | undefined {
  const [node] = nodes ?? [];
  if (node?.kind !== Kind.VARIABLE_DEFINITION) return undefined;
  const { value: name } = node.variable.name;
  return `${name}${placeInVariable(message, name).replace(/\[(\d+)\]/g, '.$1')}`;
}

/** Recursion over a client's input overflows the stack if the input is nested deeply enough. */
export const isStackOverflow = (error: unknown): boolean =>
  error instanceof RangeError && error.message === 'Maximum call stack size exceeded';

const refusals = new WeakMap<GraphQLError, Refusal>();

/** The operator's account of a public error that access rules have caused. */
export const refusalBehind = (error: GraphQLError): Refusal | undefined => refusals.get(error);

function causedBy(cause: TidelineError, shown: GraphQLError): GraphQLError {
  const refusal = refusalIn(cause);
  if (refusal !== undefined) refusals.set(shown, refusal);
  return shown;
}

const originals = new WeakMap<object, Error>();

/** What a resolver has thrown, unless that is one of the server's own refusals. Only plugins may see it. */
export const originalBehind = (error: GraphQLError): Error | undefined => originals.get(error);

function standingFor(original: Error | undefined, shown: GraphQLError): GraphQLError {
  if (original !== undefined) originals.set(shown, original);
  return shown;
}

/**
 * Whether only an error's code makes it temporary. Internal errors are left out, because clients count these attempts
 * themselves.
 */
function isTemporaryByCodeAlone({ code, retry, retryAfterSeconds }: GraphQLError['extensions']): boolean {
  const isSaid = retry !== undefined || retryAfterSeconds !== undefined;
  return !isSaid && retryOf(code) !== 'never' && code !== 'INTERNAL_SERVER_ERROR';
}

/**
 * The error as the client sees it. An error that was not thrown on purpose is logged, and becomes `Unexpected error`.
 * Idempotent.
 */
export function publicError(error: unknown, logger: Logger): GraphQLError {
  const chain = causes(error);
  const root = chain.at(-1);
  if (isStackOverflow(root)) {
    logger.warn({ err: root }, 'a request is nested too deeply');
    return requestError('the request is nested too deeply: make it flatter', 'BAD_USER_INPUT');
  }
  const known = chain.find((cause) => cause instanceof TidelineError);
  if (!isGraphQLError(error)) {
    if (known === undefined) {
      logger.error({ err: error }, 'a request failed unexpectedly');
      return standingFor(asError(error), requestError(hiddenMessage, 'INTERNAL_SERVER_ERROR'));
    }
    return causedBy(known, clientError(shorten(known.message), { extensions: { code: known.code, ...known.details } }));
  }
  const { message, nodes, source, positions, path, extensions } = error;
  const visible = (text: string, fields: object) =>
    clientError(text, { nodes, source, positions, path, extensions: { ...fields } });
  if (known !== undefined) return causedBy(known, visible(shorten(message), { code: known.code, ...known.details }));
  if (!isGraphQLError(root)) {
    logger.error({ err: root, path }, 'a resolver failed unexpectedly');
    return standingFor(asError(root), visible(hiddenMessage, { code: 'INTERNAL_SERVER_ERROR' }));
  }
  const argument = variableOf(error);
  const shown = visible(shorten(message), {
    code: 'BAD_USER_INPUT',
    ...(argument === undefined ? {} : { argument }),
    ...extensions,
    ...(isTemporaryByCodeAlone(extensions) && { retryAssumed: true }),
  });
  return standingFor(originalBehind(root) ?? (root === error ? undefined : root), shown);
}

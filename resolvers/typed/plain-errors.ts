/** With `api: { maskErrors: false }`, a plain `Error` of a resolver keeps its message, at the server and on devices. */
import { TidelineError } from '../../common/errors.ts';
import { InvariantError } from '../../common/invariant.ts';

/** The engine throws these for mistakes in code, and their messages would show that code. */
const mistakes = [TypeError, ReferenceError, RangeError, SyntaxError, InvariantError];

/** Node's errors about files and sockets have a `syscall`, and their messages name paths and hosts. */
export function isPlainError(error: unknown): error is Error {
  if (!(error instanceof Error) || error instanceof TidelineError) return false;
  return !('syscall' in error) && !mistakes.some((kind) => error instanceof kind);
}

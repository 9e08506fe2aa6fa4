/** The argument `ifUnchangedSince` of an update or a removal. */

import { decodeToken } from '../replica/names/causality-token.ts';
import type { SharedWriter } from './shared-context.ts';

export interface PreconditionArguments {
  readonly ifUnchangedSince?: string | null | undefined;
}

/** Call it in the request, before the write. @returns the id @throws {PreconditionFailedError} */
export type Precondition = (writer: SharedWriter, id: string) => string;

const none: Precondition = (_, id) => id;

/** @throws {BadUserInputError} */
export function checkPrecondition(collection: string, { ifUnchangedSince }: PreconditionArguments): Precondition {
  if (ifUnchangedSince == null) return none;
  const token = decodeToken(ifUnchangedSince, 'ifUnchangedSince');
  return (writer, id) => {
    writer.requireUnchanged(collection, id, token);
    return id;
  };
}

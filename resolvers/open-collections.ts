/** The generic API reaches a collection with `api: false`, or with secrets, only for the admin. */

import type { Principal } from '../access/principal.ts';
import { ForbiddenError } from '../common/errors.ts';
import { isSecretCollection } from '../replica/values/collections.ts';
import { checkCollection } from './arguments.ts';
import type { SharedDefinitions } from './shared-context.ts';

export interface Asker {
  readonly definitions: SharedDefinitions;
  readonly principal: Principal;
}

export const isOpenTo = ({ definitions, principal }: Asker, collection: string): boolean =>
  principal.isAdmin || (definitions.get(collection)?.api !== false && !isSecretCollection(collection));

/** @throws {ForbiddenError} */
export function checkOpenTo(asker: Asker, collection: string, argument: string): void {
  if (isOpenTo(asker, collection)) return;
  throw new ForbiddenError(
    `${JSON.stringify(collection)} has api: false, so only the admin and custom resolvers reach it`,
    { argument },
  );
}

/** Checks the argument that names a collection. @throws {BadUserInputError} @throws {ForbiddenError} */
export function openCollection(asker: Asker, name: string, argument = 'collection'): string {
  checkOpenTo(asker, name, argument);
  return checkCollection(name, argument);
}

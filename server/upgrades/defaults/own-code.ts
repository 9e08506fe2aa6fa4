/**
 * With `api.nonNull`, the app's own code misses incomplete documents, and reads defaults. A check such as "is there a
 * ban?" can then pass. No server can tell what that code reads, so each collection counts.
 */
import type { CollectionDefinition, Definitions } from '../../../definitions/definitions.ts';
import { impliedFieldsOf } from '../../../definitions/implied-defaults.ts';
import { completeFilter } from '../../../definitions/non-null.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { leavesQuestionOpen } from './tested-fields.ts';

/** A collection whose documents the app's own code may read in another way than without `api.nonNull`. */
export interface ReadCollection {
  readonly definition: CollectionDefinition;
  /** The fields with a default, unless the app has decided that defaults count. */
  readonly defaulted: readonly Path[];
}

const hasOwnCode = ({ collections, extend, ownSchema, schedules = [], sinks = [] }: Definitions): boolean =>
  extend !== undefined ||
  ownSchema !== undefined ||
  schedules.length > 0 ||
  sinks.some(({ filter, target }) => filter !== undefined || target?.kind === 'sink') ||
  collections.some(({ beforeCommit }) => beforeCommit !== undefined);

/** Empty if the app has stated `api.nonNull`. */
export function readByOwnCode(definitions: Definitions): readonly ReadCollection[] {
  if (definitions.api.stated.nonNull !== undefined || !hasOwnCode(definitions)) return [];
  return definitions.collections.flatMap((definition) => {
    const defaulted = leavesQuestionOpen(definitions) ? impliedFieldsOf(definition).map(({ key }) => [key]) : [];
    return completeFilter(definition) || defaulted.length > 0 ? [{ definition, defaulted }] : [];
  });
}

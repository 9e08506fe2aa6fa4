/**
 * Finds the changed defaults that older documents read as implied values (D14). Neither the schema nor an export shows
 * such a change.
 */

import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { ShownField, ShownFields } from '../../definitions/shown-types.ts';
import { quoted } from '../client/notation.ts';
import type { Change } from './definition-changes.ts';

export function defaultChanges(
  definition: CollectionDefinition,
  before: ShownFields,
  after: ShownFields,
  above = '',
): readonly Change[] {
  const { name, plural } = definition;
  const remedy = `to keep what they read, run before the deploy: npx tideline migrate ${quoted(name)} --defaults`;
  return Object.entries(after).flatMap(([key, is]): readonly Change[] => {
    const was = Object.hasOwn(before, key) ? before[key] : undefined;
    const field = `${above}${key}`;
    if (was?.fields && is.fields) return defaultChanges(definition, was.fields, is.fields, `${field}.`);
    const what = was && changeOf(was, is);
    return what === undefined ? [] : [{ effect: 'additive', plural, field, what: `${what}; ${remedy}` }];
  });
}

function changeOf(was: ShownField, is: ShownField): string | undefined {
  if (!was.required || was.default === undefined) return undefined;
  const isSet = is.kind === 'setOf';
  const older = isSet ? 'documents that store no whole set' : 'documents that store no value';
  const former = JSON.stringify(was.default);
  if (!is.required && isSet) return `is optional: ${older} lose the members ${former}`;
  if (!is.required) return `is optional: ${older} read null instead of ${former}`;
  const fate = isSet ? 'lose its members' : 'become incomplete';
  if (is.default === undefined) return `loses its default: ${older} ${fate}`;
  const present = JSON.stringify(is.default);
  return present === former ? undefined : `has another default: ${older} read ${present} instead of ${former}`;
}

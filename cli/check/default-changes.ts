/** D14. Finds the changes of defaults that older documents read. No schema shows them, and no export. */
import type { ShownField, ShownFields } from '../../definitions/shown-types.ts';
import type { Change } from './definition-changes.ts';

export function defaultChanges(plural: string, before: ShownFields, after: ShownFields, above = ''): readonly Change[] {
  return Object.entries(after).flatMap(([key, is]): readonly Change[] => {
    const was = Object.hasOwn(before, key) ? before[key] : undefined;
    const field = `${above}${key}`;
    if (was?.fields && is.fields) return defaultChanges(plural, was.fields, is.fields, `${field}.`);
    const what = was && changeOf(was, is);
    return what === undefined ? [] : [{ effect: 'additive', plural, field, what }];
  });
}

function changeOf(was: ShownField, is: ShownField): string | undefined {
  if (!was.required || was.default === undefined) return undefined;
  const older = 'documents that store no value';
  const former = JSON.stringify(was.default);
  if (!is.required) return `is optional: ${older} read null instead of ${former}`;
  const fate = is.kind === 'setOf' ? 'lose its members' : 'become incomplete';
  if (is.default === undefined) return `loses its default: ${older} ${fate}, so write ${former} to them first`;
  const present = JSON.stringify(is.default);
  return present === former ? undefined : `has another default: ${older} read ${present} instead of ${former}`;
}

/** Finds the fields that would be read from another key, where no schema shows it, as with `was: 'Flight Date'`. */
import { isGraphqlName } from '../../definitions/check-fields.ts';
import type { FieldDefinitions } from '../../definitions/definitions.ts';
import { reservedFields, storedKey } from '../../definitions/names.ts';
import type { ShownFields } from '../../definitions/shown-types.ts';
import { fieldAt } from '../../definitions/values.ts';
import { shown } from '../client/notation.ts';
import type { Change } from './definition-changes.ts';

export function movedKeys(plural: string, before: ShownFields, after: FieldDefinitions, above = ''): readonly Change[] {
  const isInSchema = (key: string) => isGraphqlName(key) && !(above === '' && reservedFields.has(key));
  return Object.entries(before).flatMap(([was, { renamed: name = was, fields }]): readonly Change[] => {
    const key = storedKey(after, name);
    const [field, is] = [`${above}${name}`, fieldAt(after, key)];
    if (is === undefined) return [];
    if (key === was) return fields && is.kind === 'map' ? movedKeys(plural, fields, is.fields, `${field}.`) : [];
    if (isInSchema(was) && isInSchema(key)) return [];
    const remedy =
      was === (is.renamed ?? key) ? 'leave out its option was' : `put ${shown(was)} first in its option was`;
    const what = `is stored as ${shown(was)}, and would be read from ${shown(key)}: ${remedy}`;
    return [{ effect: 'breaking', plural, field, what }];
  });
}

/** Checks the option `search` of a collection, and derives its text index. */

import { DefinitionError } from '../common/errors.ts';
import { indexLimits } from '../common/limits/indexes.ts';
import { isIdPath } from '../replica/query/filters/fields.ts';
import type { IndexDefinition } from '../replica/query/indexes/index-shape.ts';
import { wordsVersion } from '../replica/query/text/words.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { reported } from './check-conditions.ts';
import type { CollectionDefinition, FieldDefinitions } from './definitions.ts';
import { queriedPath } from './field-comparison.ts';
import { fieldNamed, isNames } from './indexes.ts';
import { type Condition, hasClaims } from './rules.ts';
import { kindName } from './values.ts';

/** The keypaths of the fields as queries read them; undefined without the option. */
export function checkSearch(
  source: unknown,
  fields: FieldDefinitions,
  fault: (problem: string) => void,
): readonly Path[] | undefined {
  if (source === undefined) return undefined;
  if (!isNames(source) || source.length === 0) {
    fault("its search must be a list of fields, the most important first, such as ['title', 'description']");
    return undefined;
  }
  if (source.length > indexLimits.searchFields)
    fault(`its search has ${source.length} fields, and may have ${indexLimits.searchFields}: leave out the last ones`);
  const paths: Path[] = [];
  for (const name of source) {
    reported('search', fault, () => {
      const { path: stored, field } = fieldNamed(name, fields);
      const path = queriedPath(stored, field);
      if (('of' in field ? field.of : field).kind !== 'string')
        throw new DefinitionError(`${name} is ${kindName(field)}: name strings, or lists, sets or mapOfs of strings`);
      if (isAmong(path, paths)) throw new DefinitionError(`it has ${name} twice: remove one`);
      paths.push(path);
    });
  }
  return paths;
}

const isAmong = (path: Path, paths: readonly Path[]): boolean => paths.map(formatKeypath).includes(formatKeypath(path));

/**
 * Another version of Node may split a text differently. The index's name has the versions of its tables, so a change
 * rebuilds it.
 */
const version = `${wordsVersion}, ICU ${process.versions.icu}, Unicode ${process.versions.unicode}`;

/** The text index of a collection, if it has one. */
export function textIndexOf({ name, search, access }: CollectionDefinition): readonly IndexDefinition[] {
  if (search === undefined) return [];
  // A rule without a condition, such as that of a role, reads all tenants with any index.
  const conditions = (access?.read ?? []).flatMap(({ where }) => where ?? []);
  const tenant = fixedBy({ kind: 'or', conditions }).find((path) => !isIdPath(path));
  return [{ collection: name, fields: [{ kind: 'words', path: [], paths: search, tenant, version }] }];
}

/** The fields that have one of a few values wherever a condition holds, which differ from user to user. */
function fixedBy(condition: Condition): readonly Path[] {
  switch (condition.kind) {
    case 'and':
      return condition.conditions.flatMap(fixedBy);
    case 'or': {
      const [first = [], ...others] = condition.conditions.map(fixedBy);
      return first.filter((path) => others.every((paths) => isAmong(path, paths)));
    }
    case 'is':
      return [condition.path];
    case 'eq':
    case 'in': {
      const { path, operand } = condition;
      return hasClaims(operand) && path.every((key) => typeof key === 'string') ? [path] : [];
    }
    default:
      return [];
  }
}

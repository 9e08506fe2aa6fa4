/** Checks the keys of a collection: its unique fields and combinations, and the fields that choose a sequence. */
import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { indexLimits } from '../common/limits/indexes.ts';
import { pathAs, withoutForm } from '../replica/query/filters/fields.ts';
import type { Path } from '../replica/values/keypath.ts';
import { reported } from './check-conditions.ts';
import type { FieldDefinition, FieldDefinitions, Sequence } from './definitions.ts';
import { fieldNamed, isNames, spelled } from './indexes.ts';
import { definedFields, kindName } from './values.ts';

type Fault = (problem: string) => void;

/** The fields with `unique: true`, then the combinations of the option `unique`; undefined if there are none. */
export function checkUnique(source: unknown, fields: FieldDefinitions, fault: Fault): (readonly Path[])[] | undefined {
  const keys = definedFields({ fields }).flatMap(({ path, field }) => {
    const unique = 'unique' in field && field.unique;
    return unique ? [[unique !== true && unique.ignoreCase ? pathAs(path, 'folded') : path]] : [];
  });
  const combinations = Array.isArray(source) ? source.map(combinationOf) : source === undefined ? [] : [undefined];
  if (!combinations.every((combination) => combination !== undefined)) {
    const examples = "[['project', 'user']] or [{ fields: ['project', 'name'], ignoreCase: true }]";
    fault(`its unique must be a list of lists of fields, such as ${examples}`);
    return undefined;
  }
  for (const { names, ignoreCase } of combinations) {
    reported(`unique ${spelled(names)}`, fault, () => {
      if (names.length === 0) throw new DefinitionError('it needs at least one field');
      const key = keyOf(names, fields, ignoreCase);
      if (ignoreCase && key.every((path) => path === withoutForm(path)))
        throw new DefinitionError('it has no string, whose case it could ignore: remove ignoreCase');
      if (keys.some((other) => textOf(other) === textOf(key)))
        throw new DefinitionError('these fields are unique already: remove one of the two');
      keys.push(key);
    });
  }
  return keys.length === 0 ? undefined : keys;
}

function combinationOf(source: unknown): { names: readonly string[]; ignoreCase: boolean } | undefined {
  const { fields: names, ignoreCase = false, ...others } = isRecord(source) ? source : { fields: source };
  const fits = isNames(names) && typeof ignoreCase === 'boolean' && Object.keys(others).length === 0;
  return fits ? { names, ignoreCase } : undefined;
}

/** Undefined if there are none. */
export function checkSequences(fields: FieldDefinitions, fault: Fault): Sequence[] | undefined {
  const sequences: Sequence[] = [];
  for (const { path, field } of definedFields({ fields })) {
    const source = sequenceIn(field);
    if (source === undefined) continue;
    const { per: names, reserve } = source;
    reported(`the sequence ${path.join('.')}`, fault, () => {
      const numbered = names.find((name) => sequenceIn(fieldNamed(name, fields).field) !== undefined);
      if (numbered !== undefined) throw new DefinitionError(`its per names a sequence: remove ${numbered}`);
      sequences.push({ path, per: keyOf(names, fields), reserve });
    });
  }
  return sequences.length === 0 ? undefined : sequences;
}

function sequenceIn(field: FieldDefinition) {
  const source = 'serverValue' in field ? field.serverValue?.source : undefined;
  return source?.kind === 'sequence' ? source : undefined;
}

/** Their values merge or have no plain equality. */
const unfitKinds: readonly FieldDefinition['kind'][] = ['list', 'setOf', 'mapOf', 'json', 'counter', 'attachment'];

/** @throws {DefinitionError} */
function keyOf(names: readonly string[], fields: FieldDefinitions, ignoreCase = false): Path[] {
  if (names.length > indexLimits.indexFields)
    throw new DefinitionError(`it may have at most ${indexLimits.indexFields} fields`);
  return names.map((name, place) => {
    const { path, field } = fieldNamed(name, fields);
    if (unfitKinds.includes(field.kind))
      throw new DefinitionError(
        `${name} is ${kindName(field)}: name fields with one value, such as a string or a reference`,
      );
    const isSame = (other: string) => String(fieldNamed(other, fields).path) === String(path);
    if (names.findIndex(isSame) < place) throw new DefinitionError(`it has ${name} twice: remove one`);
    return ignoreCase && field.kind === 'string' ? pathAs(path, 'folded') : path;
  });
}

const textOf = (key: readonly Path[]): string => JSON.stringify(key.map(withoutForm).map(String).sort());

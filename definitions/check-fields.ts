/** Checks the fields of a collection definition. */
import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { documentLimits } from '../common/limits/documents.ts';
import { isCollation } from '../replica/values/collators.ts';
import { valueFromJson } from '../replica/values/json.ts';
import type { Value } from '../replica/values/value.ts';
import { asDefinition, type Members, suggestion } from './check-conditions.ts';
import { serverValueOf } from './check-server-values.ts';
import type {
  FieldDefinition,
  FieldDefinitions,
  ReferenceDefinition,
  ScalarDefinition,
  ValueChecks,
} from './definitions.ts';
import { readAs } from './kinds.ts';
import { idField, idsField, isFieldKey, reservedFields } from './names.ts';
import { compareNumbers } from './value-checks.ts';
import { described, kindName } from './values.ts';
import { checkValue } from './written-values.ts';

/** GraphQL reserves the names that begin with two underscores. */
export const isGraphqlName = (name: string): boolean => /^(?!__)[_A-Za-z][_0-9A-Za-z]*$/.test(name);

export const isTypeName = (name: unknown): name is string => typeof name === 'string' && /^[A-Z]\w*$/.test(name);

const everywhere = ['description', 'deprecated', 'was', 'read', 'write'];
const ofValues = ['required', 'default', 'index'];
const ofCompared = ['unique', 'onCreate', 'onWrite'];
const ofPlainValues = [...ofValues, ...ofCompared];
const ofNumbers = [...ofPlainValues, 'min', 'max'];

/** The options of each kind of field, besides those that every field has. */
const optionsByKind: Readonly<Record<FieldDefinition['kind'], readonly string[]>> = {
  string: [...ofPlainValues, 'minLength', 'maxLength', 'pattern', 'collation'],
  id: ofPlainValues,
  enumeration: ofPlainValues,
  int: ofNumbers,
  int64: ofNumbers,
  uint64: ofNumbers,
  float: ofNumbers,
  decimal: [...ofNumbers, 'scale'],
  boolean: ofPlainValues,
  date: ofPlainValues,
  dateTime: [...ofPlainValues, 'expires'],
  json: ofValues,
  counter: ['index', 'min'],
  attachment: ['required', 'index'],
  reference: ['required', 'index', 'reverse', 'onRemove', 'mustExist', ...ofCompared],
  list: ofValues,
  setOf: ofValues,
  map: ['required'],
  mapOf: ['required', 'index'],
};

/** What a field inside a list or a mapOf cannot have, as errors name it. */
const ofKeypaths = new Map([
  ['was', 'a former name'],
  ['read', 'read or write'],
  ['write', 'read or write'],
  ['index', 'an index'],
  ['required', 'required'],
  ['default', 'a default'],
  ['unique', 'unique'],
  ['collation', 'a collation'],
  ['onCreate', 'onCreate'],
  ['onWrite', 'onWrite'],
  ['expires', 'expires'],
]);

/** Members that the functions of the language set themselves, besides `kind`. */
const structureByKind: Partial<Record<FieldDefinition['kind'], readonly string[]>> = {
  string: ['format'],
  int: ['sequencePer', 'sequenceReserve'],
  enumeration: ['name', 'values'],
  reference: ['to'],
  list: ['of'],
  setOf: ['of'],
  mapOf: ['of'],
  map: ['fields'],
};

const isKind = (kind: unknown): kind is FieldDefinition['kind'] =>
  typeof kind === 'string' && Object.hasOwn(optionsByKind, kind);

/** The place of a field definition in a collection; `inValue` is true inside a list, a set or a mapOf. */
interface Place {
  readonly path: readonly string[];
  readonly inValue: boolean;
  /** Whether it is inside a list, which merges as one value. */
  readonly inList?: boolean;
  /** Whether it defines the members of a set. */
  readonly isMember?: boolean;
  readonly fault: (path: readonly string[], problem: string) => void;
}

/**
 * Undefined if there are no fields. Leaves out faulty ones.
 * @returns the fields by the keys under which documents store them
 */
export function checkFieldsOf(source: unknown, place: Place): FieldDefinitions | undefined {
  if (!isRecord(source) || Object.keys(source).length === 0) return undefined;
  const fields: Record<string, FieldDefinition> = Object.create(null);
  const formerNames = new Set<string>();
  for (const [name, value] of Object.entries(source)) {
    const path = [...place.path, name];
    const { kind, was, of } = isRecord(value) ? value : {};
    const isSet = kind === 'setOf';
    const isReference = (isSet && isRecord(of) ? of.kind : kind) === 'reference';
    const idOf = isSet ? idsField : idField;
    const hasTakenId = (reference: string) => isReference && Object.hasOwn(source, idOf(reference));
    if (hasTakenId(name))
      place.fault(path, `the API shows its id as ${idOf(name)}, which is a field already: rename one of them`);
    const problem = problemOfName(name, place);
    if (problem !== undefined) {
      place.fault(path, problem);
      continue;
    }
    const field = checkField(value, { ...place, path });
    if (field === undefined) continue;
    const former: readonly unknown[] = [was].flat();
    const names = former.filter(
      (each, at): each is string =>
        typeof each === 'string' && (at === 0 ? isStorable(each, place) : !problemOfName(each, place)),
    );
    const [key, ...interimNames] = names;
    const taken = names.find(
      (each, at) =>
        Object.hasOwn(source, each) || formerNames.has(each) || hasTakenId(each) || names.indexOf(each) < at,
    );
    for (const each of names) formerNames.add(each);
    if (was === undefined) fields[name] = field;
    else if (key === undefined || names.length < former.length) place.fault(path, faultyWas);
    else if (taken !== undefined)
      place.fault(path, `its former name, ${taken}, is that of another field: rename one of them`);
    else {
      const hidesKey = problemOfName(key, place) !== undefined;
      const more = { ...(interimNames.length > 0 && { interimNames }), ...(hidesKey && { hidesKey }) };
      fields[key] = { ...field, renamed: name, ...more };
    }
  }
  return fields;
}

const faultyWas =
  'its option was must be the former name of the field, or a list of them, the oldest first: ' +
  'that one may be any stored key but _id and __proto__, the others are GraphQL names';

const isStorable = (key: string, { path }: Place): boolean => isFieldKey(key) && (path.length > 0 || key !== '_id');

function problemOfName(name: string, { path }: Place): string | undefined {
  if (!isGraphqlName(name))
    return 'its name must be a GraphQL name: letters, digits and _, not beginning with a digit or __';
  return path.length === 0 && reservedFields.has(name)
    ? `the name ${name} is reserved by the API: choose another`
    : undefined;
}

/** Undefined if the field, or a member of it, is faulty. */
function checkField(source: unknown, place: Place): FieldDefinition | undefined {
  try {
    return fieldOf(source, place);
  } catch (error) {
    if (!(error instanceof DefinitionError)) throw error;
    place.fault(place.path, error.message);
    return undefined;
  }
}

/** @throws {DefinitionError} */
function fieldOf(source: unknown, place: Place): FieldDefinition | undefined {
  const { path, inValue } = place;
  if (path.length > documentLimits.documentDepth)
    throw new DefinitionError(`it is nested more than ${documentLimits.documentDepth} levels deep`);
  if (!isRecord(source))
    throw new DefinitionError('it must be made with string(), int(), … of the definition language');
  const { kind } = source;
  if (!isKind(kind)) throw new DefinitionError(`${String(kind)} is not a kind of field`);
  checkOptions(source, kind, place);
  const options = {
    description: optionalText(source, 'description'),
    deprecated: optionalText(source, 'deprecated'),
    // `checkFieldRules` refuses all else, once it knows the other collections.
    read: source.read as FieldDefinition['read'],
    write: source.write as FieldDefinition['write'],
    required: flagOf(source, 'required'),
  };
  switch (kind) {
    case 'map': {
      const fields = checkFieldsOf(source.fields, place);
      if (fields === undefined) throw new DefinitionError('a map needs an object with at least one field');
      return { kind, fields, ...options };
    }
    case 'list':
    case 'mapOf': {
      const inList = kind === 'list' || place.inList === true;
      const of = checkField(source.of, { ...place, path: [...path, '*'], inValue: true, inList });
      if (of === undefined) return undefined;
      const field = { of, ...options, index: flagOf(source, 'index') };
      return kind === 'mapOf' ? { kind, ...field } : withDefault({ kind, ...field }, source);
    }
    case 'setOf': {
      const of = memberOf(source, place);
      return of && withDefault({ kind, of, ...options, index: flagOf(source, 'index') }, source);
    }
    default: {
      if (kind === 'counter' && place.inList)
        throw new DefinitionError('a counter cannot be inside a list: use a mapOf');
      const field = {
        ...options,
        index: flagOf(source, 'index'),
        unique: uniqueOf(source),
        collation: collationOf(source),
        expires: flagOf(source, 'expires'),
        serverValue: serverValueOf(source, inValue),
      };
      if (kind === 'reference') return { kind, ...field, ...referenceOf(source, place) };
      const scalar = kind === 'enumeration' ? { kind, ...enumerationOf(source), ...field } : { kind, ...field };
      return withDefault({ ...scalar, ...checksOf(source, scalar) }, source);
    }
  }
}

const memberKinds: readonly unknown[] = ['string', 'id', 'int', 'enumeration', 'reference'];

/** The definition of a set's members; undefined if it is faulty. @throws {DefinitionError} */
function memberOf({ of }: Members, place: Place): FieldDefinition | undefined {
  if (place.inValue) throw new DefinitionError('a set cannot be inside a list or a mapOf: give it a field of its own');
  if (!isRecord(of) || !memberKinds.includes(of.kind))
    throw new DefinitionError('its members must be string(), id(), int(), an enumeration or a reference');
  return checkField(of, { ...place, path: [...place.path, '*'], inValue: true, isMember: true });
}

/** @throws {DefinitionError} the kind of field does not have the option, or not at this place */
function checkOptions(source: Members, kind: FieldDefinition['kind'], { inValue, isMember }: Place): void {
  const known = [...everywhere, ...optionsByKind[kind]];
  if (source.index && !known.includes('index'))
    throw new DefinitionError(`a ${kind} cannot have an index: give one to its fields`);
  for (const [name, option] of Object.entries(source)) {
    if (name === 'kind' || structureByKind[kind]?.includes(name) || option === undefined) continue;
    if (kind === 'setOf' && ['reverse', 'onRemove', 'mustExist'].includes(name))
      throw new DefinitionError(`${name} is an option of its members: write setOf(reference(…, { ${name}: … }))`);
    if (!known.includes(name))
      throw new DefinitionError(`${name} is not an option of ${kindName({ kind })}: ${suggestion(name, known)}`);
    const needsKeypath = inValue && option !== false ? ofKeypaths.get(name) : undefined;
    if (needsKeypath === undefined) continue;
    const field = isMember ? 'a member of a set' : 'a field inside a list or a mapOf';
    throw new DefinitionError(`${field} cannot have ${needsKeypath}: it has no keypath of its own`);
  }
}

function optionalText(source: Members, name: string): string | undefined {
  const text = source[name];
  if (text === undefined || typeof text === 'string') return text;
  throw new DefinitionError(`its ${name} must be a string`);
}

function flagOf(source: Members, name: string): boolean | undefined {
  const flag = source[name];
  if (flag === undefined || typeof flag === 'boolean') return flag;
  throw new DefinitionError(`its ${name} must be true or false`);
}

function uniqueOf({ kind, unique }: Members): ScalarDefinition['unique'] {
  if (unique === undefined || typeof unique === 'boolean') return unique;
  const { ignoreCase = false, ...others } = isRecord(unique) ? unique : { unique };
  if (typeof ignoreCase !== 'boolean' || Object.keys(others).length > 0)
    throw new DefinitionError('its unique must be true, false or { ignoreCase: true }');
  if (ignoreCase && kind !== 'string') throw new DefinitionError('only a string has a case: write unique: true');
  return ignoreCase ? { ignoreCase } : true;
}

function collationOf({ collation }: Members): string | undefined {
  if (collation === undefined) return undefined;
  if (typeof collation === 'string' && isCollation(collation)) return Intl.getCanonicalLocales(collation)[0];
  throw new DefinitionError(
    "its collation must be a language tag that Node knows, such as 'sv' or 'de-u-co-phonebk', or 'und' for no language",
  );
}

/** The field with its default, which must pass its checks. */
function withDefault<Field extends FieldDefinition>(field: Field, source: Members): Field {
  if (source.default === undefined) return field;
  if (source.default === null) throw new DefinitionError('its default cannot be null: leave it out');
  return {
    ...field,
    default: asDefinition(() => checkValue(field, fixedValue(source, 'default'), 'default')),
  };
}

/** @throws {DefinitionError} @throws {BadUserInputError} */
function fixedValue(source: Members, name: 'default' | 'min' | 'max'): Value {
  const given = source[name];
  if ([given].flat().some((one) => isRecord(one) && ('$claim' in one || '$now' in one)))
    throw new DefinitionError(`its ${name} must be a fixed value: for a claim or the time, use onCreate or onWrite`);
  return valueFromJson(given, name);
}

function enumerationOf({ name, values }: Members): { readonly name: string; readonly values: readonly string[] } {
  if (!isTypeName(name))
    throw new DefinitionError('the name of its enumeration must be a GraphQL name with a capital first letter');
  const texts = Array.isArray(values) ? values.filter((value) => typeof value === 'string') : [];
  if (!Array.isArray(values) || values.length === 0 || texts.length < values.length)
    throw new DefinitionError(`the enumeration ${name} needs a list of names, such as ['DRAFT', 'PUBLISHED']`);
  for (const [index, value] of texts.entries()) {
    if (!isGraphqlName(value) || ['true', 'false', 'null'].includes(value))
      throw new DefinitionError(
        `${JSON.stringify(value)} cannot be a value of an enumeration: GraphQL allows letters, digits and _`,
      );
    if (texts.indexOf(value) < index) throw new DefinitionError(`the enumeration ${name} has ${value} twice`);
  }
  return { name, values: texts };
}

function referenceOf(source: Members, { inValue, isMember }: Place): Omit<ReferenceDefinition, 'kind'> {
  const { to, onRemove, required } = source;
  if (inValue && !isMember)
    throw new DefinitionError(
      'a reference cannot be inside a list or a mapOf: give it a field of its own, or use setOf',
    );
  if (isMember && onRemove === 'removeDependents')
    throw new DefinitionError("the onRemove of a set's members can only be 'clear', which discards the member");
  if (typeof to !== 'string')
    throw new DefinitionError("a reference needs the name of a collection: reference('people')");
  if (onRemove !== undefined && onRemove !== 'clear' && onRemove !== 'removeDependents')
    throw new DefinitionError("its onRemove must be 'clear' or 'removeDependents'");
  if (onRemove === 'clear' && required)
    throw new DefinitionError("it is required, so that onRemove cannot clear it: choose 'removeDependents'");
  return {
    to,
    onRemove,
    reverse: optionalText(source, 'reverse'),
    mustExist: flagOf(source, 'mustExist'),
  };
}

/** @param field the field, whose kind the limits must have */
function checksOf(source: Members, field: ScalarDefinition): ValueChecks {
  const { format, pattern } = source;
  const checks = {
    min: limitOf(source, 'min', field),
    max: limitOf(source, 'max', field),
    scale: countOf(source, 'scale'),
    minLength: countOf(source, 'minLength'),
    maxLength: countOf(source, 'maxLength'),
  };
  const { min, max, minLength = 0, maxLength = minLength } = checks;
  if (min !== undefined && max !== undefined && compareNumbers(min, max) > 0)
    throw new DefinitionError(`its min, ${min}, is greater than its max, ${max}`);
  if (minLength > maxLength)
    throw new DefinitionError(`its minLength, ${minLength}, is greater than its maxLength, ${maxLength}`);
  if (pattern !== undefined && !(pattern instanceof RegExp && !pattern.global && !pattern.sticky))
    throw new DefinitionError('its pattern must be a regular expression without the flags g and y, such as /^[a-z]+$/');
  if (format !== undefined && format !== 'email' && format !== 'url')
    throw new DefinitionError(`${String(format)} is not a format: use email(), url(), or the option pattern`);
  return { ...checks, pattern, format };
}

function limitOf(source: Members, name: 'min' | 'max', field: ScalarDefinition): Value | undefined {
  if (source[name] === undefined) return undefined;
  const value = asDefinition(() => fixedValue(source, name));
  const read = readAs(field, value);
  if ('value' in read && value !== null) return read.value;
  throw new DefinitionError(`its ${name} is ${described(value)}, and the field ${kindName(field)}`);
}

function countOf(source: Members, name: 'scale' | 'minLength' | 'maxLength'): number | undefined {
  const count = source[name];
  if (count === undefined || (typeof count === 'number' && Number.isSafeInteger(count) && count >= 0)) return count;
  throw new DefinitionError(`its ${name} must be a whole number, 0 or more`);
}

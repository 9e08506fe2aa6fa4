/** Checks the rules of a collection, and those of a field. */

import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { type Path, parseKeypath } from '../replica/values/keypath.ts';
import {
  asDefinition,
  checkCondition,
  checkRulePath,
  type Members,
  nameOf,
  type Scope,
  suggestion,
} from './check-conditions.ts';
import type { FieldDefinition, FieldDefinitions } from './definitions.ts';
import type {
  AccessRules,
  AllowedOperations,
  Condition,
  FieldRules,
  Grantee,
  Rule,
  RulePath,
  UpdateRule,
} from './rules.ts';
import { discardable, writtenPlace } from './set-rules.ts';
import { definedFields, holds } from './values.ts';

const actions = ['read', 'create', 'update', 'remove', 'history'];
const operations = ['set', 'remove', 'increment', 'setAttachment'];

/** @param fault receives each fault, with the rule that has it */
export function checkAccess(source: unknown, scope: Scope, fault: (problem: string) => void): AccessRules | undefined {
  if (source === undefined) return undefined;
  if (!isRecord(source)) {
    fault('its access must be an object: { read: …, create: …, update: …, remove: … }');
    return undefined;
  }
  for (const name of Object.keys(source)) {
    if (!actions.includes(name)) fault(`access.${name} is not an action: ${suggestion(name, actions)}`);
  }
  const rulesOf = <Checked>(action: string, check: (rule: unknown) => readonly Checked[]) =>
    checkList(source[action], `access.${action}`, check, fault) ?? [];
  return {
    read: rulesOf('read', (rule) => checkReadRule(rule, scope)),
    create: rulesOf('create', (rule) => checkWriteRule(rule, scope, checkRule)),
    update: rulesOf('update', (rule) => checkWriteRule(rule, scope, checkUpdateRule)),
    remove: rulesOf('remove', (rule) => checkWriteRule(rule, scope, checkRule)),
    ...(source.history !== undefined && { history: rulesOf('history', (rule) => checkReadRule(rule, scope)) }),
  };
}

/**
 * The options `read` and `write` of all fields; undefined if none has one.
 * @param fault receives each fault, with the field that has it
 */
export function checkFieldRules(
  scope: Scope & { readonly fields: FieldDefinitions },
  fault: (path: Path, problem: string) => void,
): readonly FieldRules[] | undefined {
  const checkWrite = (rule: Members) => {
    if (rule.only !== undefined) throw new DefinitionError('only is for rules of update');
    return checkUpdateRule(rule, scope);
  };
  const rules = definedFields(scope).flatMap(({ path, field }) => {
    const ofField = (problem: string) => fault(path, problem);
    const read = checkList(field.read, 'read', (rule) => checkReadRule(rule, scope), ofField);
    const write = checkList(field.write, 'write', (rule) => checkWriteRule(rule, scope, checkWrite), ofField);
    return read === undefined && write === undefined ? [] : { path, read, write };
  });
  return rules.length === 0 ? undefined : rules;
}

/** One rule, or a list of them. Leaves out faulty ones. */
function checkList<Checked>(
  given: unknown,
  place: string,
  check: (rule: unknown) => readonly Checked[],
  fault: (problem: string) => void,
): readonly Checked[] | undefined {
  if (given === undefined) return undefined;
  return listOf(given).flatMap((rule, index) => {
    try {
      return check(rule);
    } catch (error) {
      if (!(error instanceof DefinitionError)) throw error;
      fault(`${place}${Array.isArray(given) ? `.${index}` : ''}: ${error.message}`);
      return [];
    }
  });
}

const listOf = (given: unknown): readonly unknown[] => (Array.isArray(given) ? given : [given]);

const isThrough = (rule: unknown): rule is Members => isRecord(rule) && rule.to === 'through';

/** @throws {DefinitionError} */
function checkReadRule(rule: unknown, scope: Scope): readonly Rule[] {
  if (isThrough(rule)) throw new DefinitionError('through is for create, update, remove and the write rule of a field');
  const members = membersOf(rule);
  return [{ ...checkRule(members, scope), ...(members.where === true && { statesAll: true }) }];
}

/** `through` becomes one rule for each that it encloses. @throws {DefinitionError} */
function checkWriteRule<Checked extends Rule | UpdateRule>(
  rule: unknown,
  scope: Scope,
  check: (rule: Members, scope: Scope) => Checked,
): readonly Checked[] {
  if (!isThrough(rule)) return [check(membersOf(rule), scope)];
  if (scope.fields === undefined)
    throw new DefinitionError('through needs a defined collection, because custom mutations write to no other');
  const through = checkMutations(rule.mutations);
  const enclosed = listOf(rule.rules ?? []);
  if (enclosed.length === 0) throw new DefinitionError(`through needs a rule after its mutations, ${throughExample}`);
  if (enclosed.some(isThrough))
    throw new DefinitionError('through cannot enclose another through: list all mutations in one');
  return enclosed.map((one) => ({ ...check(membersOf(one), scope), through }));
}

const throughExample = "such as through(['vote'], signedIn)";

/** Only the schema knows whether these mutations exist. @throws {DefinitionError} */
function checkMutations(given: unknown): readonly string[] {
  const names: readonly unknown[] = Array.isArray(given) ? given : [];
  const texts = names.filter((name) => typeof name === 'string');
  if (texts.length === 0 || texts.length < names.length)
    throw new DefinitionError(`through needs a list with the name of at least one mutation, ${throughExample}`);
  return [...new Set(texts)];
}

const grantees = "anyone, signedIn or role('name')";

/** The members of a rule. `anyone`, `signedIn` and roles are functions, and also rules if they are not called. */
function membersOf(rule: unknown): Members {
  if (typeof rule === 'function') return { ...rule };
  if (!isRecord(rule)) throw new DefinitionError(`a rule must be ${grantees}, or one of them called with a filter`);
  const { to, roles, where, only, otherOptions, ...others } = rule;
  // A misspelt `only` would allow every update. A filter without a grantee gets the message for that.
  const [unknown] = to === undefined ? [] : Object.keys({ ...others, ...(isRecord(otherOptions) && otherOptions) });
  if (unknown === undefined) return rule;
  throw new DefinitionError(`${unknown} is not an option of a rule: ${suggestion(unknown, ['only'])}`);
}

/** @throws {DefinitionError} */
function granteeOf({ to, roles }: Members): Grantee {
  if (to === 'anyone' || to === 'signedIn') return { to };
  if (to !== 'roles') throw new DefinitionError(`a rule must begin with ${grantees}`);
  const names: readonly unknown[] = Array.isArray(roles) ? roles : [];
  const texts = names.filter((name) => typeof name === 'string' && name !== '');
  if (texts.length === 0 || texts.length < names.length) {
    throw new DefinitionError("role needs the names of roles, such as role('editor')");
  }
  return { to, roles: texts.map(String) };
}

/** Users, where there is no document for a filter to judge. @throws {DefinitionError} */
export function checkGrantee(source: unknown): Grantee {
  const rule = membersOf(source);
  if ('where' in rule) throw new DefinitionError(`it takes ${grantees}, without a filter`);
  return granteeOf(rule);
}

function checkRule(rule: Members, scope: Scope): Rule {
  const grantee = granteeOf(rule);
  if (rule.only !== undefined) throw new DefinitionError('only is for rules of update');
  if (isSides(rule.where)) throw new DefinitionError('before and after are for rules of update');
  return { grantee, where: checkWhere(rule, 'where', scope) };
}

function checkUpdateRule(rule: Members, scope: Scope): UpdateRule {
  const grantee = granteeOf(rule);
  const only = rule.only === undefined ? undefined : checkOnly(rule.only, scope.fields);
  if (!isSides(rule.where)) {
    const where = checkWhere(rule, 'where', scope);
    return { grantee, before: where, after: where, only };
  }
  const sides = rule.where;
  if (Object.keys(sides).length !== 2 || !('before' in sides) || !('after' in sides)) {
    throw new DefinitionError(
      "before and after stand together, and alone: write true for one that does not matter, and path('before') for a field of this name",
    );
  }
  return { grantee, before: checkWhere(sides, 'before', scope), after: checkWhere(sides, 'after', scope), only };
}

const isSides = (where: unknown): where is Members => isRecord(where) && ('before' in where || 'after' in where);

/** Undefined if the rule holds for all documents. */
function checkWhere(rule: Members, name: string, scope: Scope): Condition | undefined {
  if (!(name in rule) || rule[name] === true) return undefined;
  // An undefined variable must not open the collection.
  if (rule[name] === undefined) {
    throw new DefinitionError('the filter is undefined: leave out the parentheses if you mean all documents');
  }
  return checkCondition(rule[name], scope);
}

function checkOnly(source: unknown, fields: FieldDefinitions | undefined): AllowedOperations {
  if (!isRecord(source)) throw new DefinitionError("only must be an object, such as { increment: ['likes'] }");
  for (const name of Object.keys(source)) {
    if (!operations.includes(name)) {
      const remedy =
        name === 'add' || name === 'discard' ? 'set allows add and discard too' : suggestion(name, operations);
      throw new DefinitionError(`only.${name} is not an operation: ${remedy}`);
    }
  }
  const pathsOf = (name: string, fits: (field: FieldDefinition) => boolean = () => true): readonly RulePath[] => {
    const paths = source[name] ?? [];
    if (!Array.isArray(paths)) throw new DefinitionError(`only.${name} must be a list of fields`);
    return paths.map((each) => {
      const { path, field } = writtenPlace(writtenPath(each, `only.${name}`), fields);
      if (field === undefined || field.kind === 'json' || fits(field)) return path;
      throw new DefinitionError(`only.${name}: ${nameOf(path)} is defined as ${field.kind}`);
    });
  };
  const set = pathsOf('set');
  return {
    set,
    remove: [...pathsOf('remove'), ...discardable(set, fields)],
    increment: pathsOf('increment', (field) => holds(field, 'counter')),
    setAttachment: pathsOf('setAttachment', ({ kind }) => kind === 'attachment'),
  };
}

/** A keypath as text, or made by `path`. */
function writtenPath(source: unknown, place: string): RulePath {
  if (isRecord(source)) return checkRulePath(source.$path);
  if (typeof source !== 'string') throw new DefinitionError(`${place} must name fields`);
  return asDefinition(() => parseKeypath(source, place));
}

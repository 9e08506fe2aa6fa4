/** Checks the option `roles`. Its documents give rights everywhere, so only users with a role may write them. */
import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import type { IndexDefinition } from '../replica/query/indexes/index-shape.ts';
import { reported, suggestion } from './check-conditions.ts';
import type { CollectionDefinition, Definitions, FieldDefinition, RolesDefinition } from './definitions.ts';
import { serves } from './indexes.ts';
import { referenceShownBy, storedKey } from './names.ts';
import { type Grantee, noRules, type Rule, type UpdateRule } from './rules.ts';
import { fieldAt, hasItems, kindName } from './values.ts';

const options = ['collection', 'subject', 'role'];
const example = "{ collection: 'staff', subject: 'userId', role: 'role' }";

/** @param defined the names of all collections, also of the faulty ones */
export function checkRoles(
  source: unknown,
  { collections, spokes }: Pick<Definitions, 'collections' | 'spokes'>,
  defined: readonly string[],
  faults: string[],
): RolesDefinition | undefined {
  if (source === undefined) return undefined;
  let roles: RolesDefinition | undefined;
  reported(
    'roles',
    (problem) => faults.push(problem),
    () => {
      const names = namesIn(source, defined);
      const definition = collections.find(({ name }) => name === names.collection);
      if (definition === undefined) return;
      roles = {
        collection: definition.name,
        ...subjectIn(definition, names.subject),
        ...roleIn(definition, names.role),
      };
      if (roles.subject === roles.role) throw new DefinitionError('its subject and its role must be two fields');
      faults.push(...openWrites(definition, roles), ...unsharedRoles(spokes, roles));
    },
  );
  return roles;
}

/** Adds the index that finds the documents of a subject, unless another serves. */
export function withIndexOfRoles(roles: RolesDefinition | undefined, others: readonly IndexDefinition[]) {
  if (roles === undefined || roles.subject === '_id') return others;
  const needed: IndexDefinition = { collection: roles.collection, fields: [{ kind: 'value', path: [roles.subject] }] };
  return others.some((index) => serves(index, needed)) ? others : [...others, needed];
}

/** @throws {DefinitionError} */
function namesIn(source: unknown, defined: readonly string[]) {
  const given = isRecord(source) ? source : {};
  const unknown = Object.keys(given).find((name) => !options.includes(name));
  if (unknown !== undefined) throw new DefinitionError(`${unknown} is not an option: ${suggestion(unknown, options)}`);
  const { collection, subject, role } = given;
  if (typeof collection !== 'string' || typeof subject !== 'string' || typeof role !== 'string')
    throw new DefinitionError(`it needs the names of a collection and of two of its fields, such as ${example}`);
  if (!defined.includes(collection))
    throw new DefinitionError(`the collection ${collection} is not defined: ${suggestion(collection, defined)}`);
  return { collection, subject, role };
}

/** @throws {DefinitionError} */
function fieldNamed({ name: collection, fields }: CollectionDefinition, name: string) {
  const stored = storedKey(fields, name);
  const key = fieldAt(fields, stored) ? stored : (referenceShownBy(fields, name) ?? name);
  const field = fieldAt(fields, key);
  if (field !== undefined) return { key, field };
  const names = Object.entries(fields).map(([other, { renamed }]) => renamed ?? other);
  throw new DefinitionError(`${collection} has no top-level field ${name}: ${suggestion(name, names)}`);
}

/** @throws {DefinitionError} */
function subjectIn(definition: CollectionDefinition, name: string): Pick<RolesDefinition, 'subject'> {
  if (name === '_id') return { subject: name };
  const { key, field } = fieldNamed(definition, name);
  if (field.kind === 'string' || field.kind === 'id' || field.kind === 'reference') return { subject: key };
  throw new DefinitionError(`its subject, ${name}, is ${kindName(field)}: name a string, an id, a reference or _id`);
}

/** @throws {DefinitionError} */
function roleIn(definition: CollectionDefinition, name: string): Pick<RolesDefinition, 'role' | 'roleField'> {
  const { key, field } = fieldNamed(definition, name);
  const { kind } = hasItems(field) ? field.of : field;
  if (kind === 'string' || kind === 'enumeration') return { role: key, roleField: field };
  const given = hasItems(field) ? `${kindName(field)} whose items are each ${kindName({ kind })}` : kindName(field);
  throw new DefinitionError(`its role, ${name}, is ${given}: name a string, an enumeration, or a list or set of them`);
}

/** Whether a rule serves a user without a role. With `through`, the app's own mutation decides what is written. */
const isOpen = ({ grantee, through }: { readonly grantee: Grantee } & Pick<Rule, 'through'>): boolean =>
  grantee.to !== 'roles' && through === undefined;

/** The ways in which a user without a role could gain one. */
function openWrites(definition: CollectionDefinition, roles: RolesDefinition): readonly string[] {
  // Only the app's own code and the admin reach such a collection.
  if (definition.api === false) return [];
  const { create, update } = definition.access ?? noRules;
  const place = `collection ${JSON.stringify(definition.name)}`;
  const openUpdates = update.filter(isOpen);
  const ofFields = [roles.subject, roles.role].flatMap((key) => {
    const field = fieldAt(definition.fields, key);
    const remedy = field && remedyFor(definition, key, field, openUpdates);
    const name = field?.renamed ?? key;
    return remedy
      ? `${place}, field ${name}: it decides roles, and access.update lets a user without a role write it: ${remedy}`
      : [];
  });
  const openCreate = `${place}: its documents give roles, and access.create lets a user without a role create one: limit that rule with role(…) or through(…)`;
  return [...(create.some(isOpen) ? [openCreate] : []), ...ofFields];
}

/** Undefined if none of these rules lets a user without a role change the field. */
function remedyFor(
  { fieldRules = [] }: CollectionDefinition,
  key: string,
  field: FieldDefinition,
  updates: readonly UpdateRule[],
): string | undefined {
  if (updates.length === 0) return undefined;
  const serverValue = 'serverValue' in field ? field.serverValue : undefined;
  if (serverValue !== undefined) return serverValue.on === 'write' ? 'remove its onWrite' : undefined;
  const { read, write } = fieldRules.find(({ path }) => path.length === 1 && path[0] === key) ?? {};
  const isGuarded = read?.some(isOpen) === false || write?.some(isOpen) === false;
  if (isGuarded || !updates.some((rule) => mayWrite(rule, key))) return undefined;
  return "give the field write: role(…), or list the other fields in that rule's only";
}

/** A claim in the place of a field's name can name any field. */
const mayWrite = ({ only }: UpdateRule, key: string): boolean =>
  only === undefined || [...only.set, ...only.remove].some(([first]) => typeof first !== 'string' || first === key);

/** Such a spoke would refuse the queued writes of all staff, and would take its own documents for the hub's. */
const unsharedRoles = (spokes: Definitions['spokes'], { collection }: RolesDefinition): readonly string[] =>
  [...(spokes ?? [])]
    .filter(([, scope]) => !scope.some((shared) => shared.collection === collection))
    .map(
      ([kind]) =>
        `spoke ${JSON.stringify(kind)}: its users would lack their roles, which come from ${collection}: add ${collection}: { read: true } to its scope`,
    );

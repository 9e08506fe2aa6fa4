/** Definitions for a manifest. Members are copied by name, so a new option stays on the server until it is listed. */
import type { ApiNames } from '../definitions/api-names.ts';
import type {
  ApiOptions,
  CollectionDefinition,
  FieldDefinition,
  FieldDefinitions,
  ServerValue,
} from '../definitions/definitions.ts';
import { serverFieldsOf } from '../definitions/server-fields.ts';
import { isClosed } from '../definitions/strict.ts';
import { keyedPath, uniqueKeysOf } from '../definitions/unique-keys.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import { isWithin, overlaps, type Path } from '../replica/values/keypath.ts';
import type { ManifestCollection, ManifestField } from '../resolvers/manifest.ts';
import { passingClaims } from '../resolvers/typed/shared-tools.ts';

export interface SeenCollection {
  readonly definition: CollectionDefinition;
  readonly hidden: readonly Path[];
  /** The fields that the user may read only in some documents. */
  readonly masked: readonly Path[];
  /** Whether the user may neither read nor write the fields that the definition lacks. */
  readonly hidesUndefined: boolean;
  /** The fields that take a claim which the device must not get. */
  readonly withheld: readonly Path[];
}

const isConcealed = ({ hidden, masked }: SeenCollection, path: Path): boolean =>
  [...hidden, ...masked].some((other) => isWithin(path, other));

/** Whether a device can give a provisional value to a field that the server sets. */
const isForeseen = (seen: SeenCollection, path: Path, { source }: ServerValue): boolean =>
  !isConcealed(seen, path) &&
  !seen.withheld.some((other) => isWithin(path, other)) &&
  (source.kind === 'now' || (source.kind === 'claim' && !passingClaims.has(source.path[0])));

/** A device leaves a sequence without a value. */
const unforeseen: ServerValue = { on: 'create', source: { kind: 'sequence', per: [] } };

export const claimsUsedBy = (seen: SeenCollection): readonly Path[] =>
  serverFieldsOf(seen.definition).flatMap((field) =>
    field.source.kind === 'claim' && isForeseen(seen, field.path, field) ? [field.source.path] : [],
  );

/** @param known the names of the manifest's collections */
export function manifestCollection(
  seen: SeenCollection,
  known: ReadonlySet<string>,
  names: ApiNames,
  api: ApiOptions,
): ManifestCollection {
  const { definition, hidden, masked } = seen;
  const { name, plural, type, search, strict, impliesDefaults, required = [] } = definition;
  const { create, upsertMany, updateMany, removeMany, aggregateField } = names.derived(name);
  const unset = serverFieldsOf(definition).filter((field) => !isForeseen(seen, field.path, field));
  const unsure = [...hidden, ...masked, ...unset.map(({ path }) => path)];
  return {
    name,
    plural,
    type,
    search,
    // A device writes only as resolvers do.
    strict: seen.hidesUndefined || isClosed(definition, api) || strict,
    ifRemoved: definition.ifRemoved,
    impliesDefaults,
    hidden,
    names: { create, upsertMany, updateMany, removeMany, aggregateField },
    fields: manifestFields(definition.fields, [], seen, known),
    // Only these indexes limit what may be written.
    indexes: [definition.indexes.flat().filter(({ kind, path }) => kind !== 'value' && !isConcealed(seen, path))],
    uniqueKeys: openKeysOf(seen),
    // At the server, `migrate` may fill what an older app leaves out.
    required: definition.migrate ? [] : required.filter((path) => !unsure.some((other) => overlaps(path, other))),
    referencedBy: definition.referencedBy?.filter(({ collection }) => known.has(collection)),
    dependents: definition.dependents?.filter(({ collection }) => known.has(collection)),
  };
}

/** Undefined if there are none. A key of a concealed field is left out, like the other checks of its value. */
function openKeysOf(seen: SeenCollection): ManifestCollection['uniqueKeys'] {
  const open = uniqueKeysOf(seen.definition).filter(
    ({ fields }) => !fields.some(({ path }) => isConcealed(seen, path)),
  );
  return open.length > 0 ? open.map(({ fields }) => fields.map(keyedPath)) : undefined;
}

const manifestFields = (fields: FieldDefinitions, above: Path, seen: SeenCollection, known: ReadonlySet<string>) =>
  Object.fromEntries(
    Object.entries(fields).map(([key, field]) => [key, manifestField(field, [...above, key], seen, known)]),
  );

const membersOf = (field: FieldDefinition, names: readonly string[]) =>
  Object.entries(field).filter(([name, member]) => names.includes(name) && member !== undefined);

function manifestField(
  field: FieldDefinition,
  path: Path,
  seen: SeenCollection,
  known: ReadonlySet<string>,
): ManifestField {
  const isOpen = !isConcealed(seen, path);
  const serverValue = 'serverValue' in field ? field.serverValue : undefined;
  // Defaults do not create a map that would lack a required member.
  const blocksDefaults = path.length > 1 && field.required && membersOf(field, ['default']).length === 0;
  return {
    kind: field.kind,
    ...Object.fromEntries(membersOf(field, ['renamed', 'interimNames', 'hidesKey', 'name', 'values', 'collation'])),
    // Stray values and suggestions depend on whether a field has rules, but not on what these say.
    ...Object.fromEntries(membersOf(field, ['read', 'write']).map(([right]) => [right, []])),
    ...(isOpen ? checksOf(field) : blocksDefaults && { required: true }),
    ...(serverValue && { serverValue: isForeseen(seen, path, serverValue) ? serverValue : unforeseen }),
    ...(field.kind === 'reference' &&
      (known.has(field.to) ? { to: field.to, mustExist: isOpen ? field.mustExist : undefined } : { to: '' })),
    ...('of' in field && { of: manifestField(field.of, path, seen, known) }),
    ...('fields' in field && { fields: manifestFields(field.fields, path, seen, known) }),
  };
}

function checksOf(field: FieldDefinition): Partial<ManifestField> {
  // Only the server judges the `min` of a counter: a device may not know of the latest increments.
  if (field.kind === 'counter') return {};
  const values = membersOf(field, ['default', 'min', 'max']).map(([name, value]) => [name, jsonFromValue(value)]);
  return {
    ...Object.fromEntries(membersOf(field, ['required', 'scale', 'minLength', 'maxLength', 'format'])),
    ...(values.length > 0 && { json: Object.fromEntries(values) }),
    ...('pattern' in field && field.pattern && { pattern: [field.pattern.source, field.pattern.flags] }),
  };
}

/**
 * Finds what a change of definitions takes out of typed reads: a document that lacks a value which has become required,
 * or a value that its field's new kind does not accept. What the former definitions hid as well is no loss, so data
 * alone never causes one.
 */
import { isRemnant } from '../replica/crdt/unsettled.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { formatKeypath } from '../replica/values/keypath.ts';
import { isValueObject, type Value } from '../replica/values/value.ts';
import type { CollectionDefinition, Definitions, FieldDefinition, FieldDefinitions } from './definitions.ts';
import type { Fields } from './migrate.ts';
import { fitsWhole } from './misfits.ts';
import { isNonNullAt } from './non-null.ts';
import { defaultsOf, memberAt } from './required.ts';
import { shownFields } from './shown.ts';
import type { ShownField, ShownFields } from './shown-types.ts';
import { definedValueAt } from './stray-values.ts';
import { type DefinedField, definedFields, fieldBelow } from './values.ts';

/** The part of a collection's definition that decides what typed reads show, as JSON. */
export type Shape = {
  readonly fields: ShownFields;
  /** The keypaths of the fields without whose value a document is hidden. */
  readonly needed: readonly string[];
};

/** That of a collection without a definition. */
const noShape: Shape = { fields: {}, needed: [] };

export const shapeOf = (definition: CollectionDefinition): Shape => ({
  fields: shownFields(definition.fields, []),
  needed: definedFields(definition)
    .filter((defined) => isNeeded(definition, defined))
    .map(({ path }) => formatKeypath(path)),
});

/** A missing set reads as empty. A default counts even under `readDefaults: false`, by which an app chooses to hide. */
const isNeeded = (definition: CollectionDefinition, { path, field }: DefinedField): boolean =>
  isNonNullAt(definition, path) && field.kind !== 'setOf' && defaultsOf({ field }) === undefined;

export type Loss =
  | { readonly kind: 'missing'; readonly field: ChangedField }
  | { readonly kind: 'misfit'; readonly field: ChangedField; readonly value: Value };

export interface ChangedField extends DefinedField {
  /** Undefined for a new field. */
  readonly former: FieldDefinition | undefined;
  readonly isNonNull: boolean;
  readonly isNeeded: boolean;
  readonly wasNeeded: boolean;
}

/**
 * The collections in which a document can have a loss.
 * @param shapes by collection, as the site has last served it
 * @param hasBeenNonNull whether the site is known to have left incomplete documents out
 */
export function narrowingChanges(
  { collections, api }: Definitions,
  shapes: ReadonlyMap<string, Shape>,
  hasBeenNonNull: boolean,
): readonly ShapeChange[] {
  // A site without shapes may have had these very definitions, and its incomplete documents must not stop it.
  if (shapes.size === 0 && (hasBeenNonNull || api.stated.nonNull === true)) return [];
  return collections
    .map((definition) => new ShapeChange(shapes.get(definition.name) ?? noShape, definition))
    .filter(({ isNarrowing }) => isNarrowing);
}

/** A collection's definition beside the shape that its documents were last served in. */
export class ShapeChange {
  readonly definition: CollectionDefinition;
  readonly #fields: readonly ChangedField[];
  readonly #narrowed: readonly ChangedField[];

  constructor(former: Shape, definition: CollectionDefinition) {
    const formerRoot: FieldDefinition = { kind: 'map', fields: fieldsOf(former.fields) };
    this.definition = definition;
    this.#fields = definedFields(definition).map((defined) => ({
      ...defined,
      former: fieldBelow(formerRoot, defined.path),
      isNonNull: isNonNullAt(definition, defined.path),
      isNeeded: isNeeded(definition, defined),
      wasNeeded: former.needed.includes(formatKeypath(defined.path)),
    }));
    this.#narrowed = this.#fields.filter(isNarrowed);
  }

  /** False if no document can have a loss, so that none need be read. */
  get isNarrowing(): boolean {
    return this.#narrowed.length > 0;
  }

  /**
   * @param document as it is stored, without implied values
   * @param migrated values that stand in for the document's
   */
  lossesIn(document: StoredDocument, migrated?: Fields): readonly Loss[] {
    if (isRemnant(document.state)) return [];
    const topValue = (key: string) =>
      migrated?.has(key) ? migrated.get(key) : definedValueAt(this.definition, document, [key]);
    const faultOf = (field: ChangedField) => faultIn(field, topValue(field.path[0] ?? ''));
    const losses = this.#narrowed.flatMap(faultOf).filter(isNew);
    const wasHidden = () => this.#fields.flatMap(faultOf).some((fault) => fault.field.isNonNull && !isNew(fault));
    return losses.length === 0 || wasHidden() ? [] : losses;
  }
}

/** @param top the value of the top-level field that has the field */
function faultIn(field: ChangedField, top: Value | undefined): readonly Loss[] {
  const within = field.path.slice(1);
  const value = memberAt(top, within) ?? null;
  if (value !== null) return fitsWhole(field.field, value) ? [] : [{ kind: 'misfit', field, value }];
  const hasParent = within.length === 0 || isValueObject(memberAt(top, within.slice(0, -1)));
  return field.isNeeded && hasParent ? [{ kind: 'missing', field }] : [];
}

function isNew(fault: Loss): boolean {
  const { former, isNeeded, isNonNull, wasNeeded } = fault.field;
  if (fault.kind === 'missing') return !wasNeeded;
  if (former === undefined) return isNonNull;
  return fitsWhole(former, fault.value) || (isNeeded && !wasNeeded);
}

/** A new field that may be null hides nothing, as no typed read has shown what documents store under its name. */
function isNarrowed({ field, former, isNonNull, isNeeded, wasNeeded }: ChangedField): boolean {
  if (isNeeded && !wasNeeded) return true;
  return former === undefined ? isNonNull : !acceptsAllOf(field, former);
}

/** The members of a map are not compared here, as each is a field of its own. */
function acceptsAllOf(field: FieldDefinition, former: FieldDefinition): boolean {
  if (field.kind === 'json') return true;
  if (field.kind !== former.kind) return false;
  if ('values' in field && 'values' in former) return former.values.every((value) => field.values.includes(value));
  return 'of' in field && 'of' in former ? acceptsAllOf(field.of, former.of) : true;
}

const fieldsOf = (fields: ShownFields): FieldDefinitions =>
  Object.fromEntries(Object.entries(fields).map(([key, field]) => [key, fieldOf(field)]));

function fieldOf({ kind, values = [], of = { kind: 'json' }, fields = {} }: ShownField): FieldDefinition {
  switch (kind) {
    case 'enumeration':
      return { kind, name: '', values };
    case 'reference':
      return { kind, to: '' };
    case 'list':
    case 'setOf':
    case 'mapOf':
      return { kind, of: fieldOf(of) };
    case 'map':
      return { kind, fields: fieldsOf(fields) };
    default:
      return { kind };
  }
}

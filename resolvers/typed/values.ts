/** Values in the typed view: null stands for a value that does not fit the type of its field. */

import type { FieldDefinition } from '../../definitions/definitions.ts';
import { readStored } from '../../definitions/kinds.ts';
import { definedValueAt } from '../../definitions/stray-values.ts';
import { fieldAt } from '../../definitions/values.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { jsonFromValue } from '../../replica/values/json.ts';
import { memoryOf } from '../../replica/values/memory-costs.ts';
import { AttachmentToken, isValueObject, type Value, type ValueObject } from '../../replica/values/value.ts';
import { attachmentIn } from '../../uploads/records/attachments.ts';
import { typedDocument } from '../complete.ts';
import { type ConflictShape, conflictsIn } from '../document.ts';
import type { TypedDocument } from '../nodes.ts';
import type { SharedContext } from '../shared-context.ts';

export const documentField = ({ definition, document }: TypedDocument, name: string): Value | undefined =>
  definedValueAt(definition, document, [name]);

/** The conflicts of defined fields. */
export const typedConflicts = ({ definition, document }: TypedDocument): readonly ConflictShape[] =>
  conflictsIn(document, definition).filter(({ field }) => fieldAt(definition.fields, field) !== undefined);

/** A map in a document; its members are fields of their own. */
export interface MapInDocument {
  readonly document: StoredDocument;
  readonly map: ValueObject;
}

export const memberField = ({ map }: MapInDocument, name: string): Value | undefined =>
  Object.hasOwn(map, name) ? map[name] : undefined;

/** The value in its GraphQL form: JSON for `json` and `mapOf`, an Attachment for a token, a MapInDocument for a map. */
export function shownValue(
  field: FieldDefinition,
  stored: Value | undefined,
  document: StoredDocument,
  context: SharedContext,
): unknown {
  if (stored === undefined) return field.kind === 'counter' ? 0 : field.kind === 'setOf' ? [] : null;
  const value = readStored(field, stored) ?? null;
  if (value === null) return null;
  switch (field.kind) {
    case 'json':
      context.memory.retainValue(value, document);
      return jsonFromValue(value);
    case 'mapOf':
      context.memory.retainValue(value, document);
      return jsonFromValue(fittingPart(field, value));
    case 'attachment':
      return value instanceof AttachmentToken ? attachmentIn(context.reader, value.id, document) : null;
    case 'reference':
      return typeof value === 'string' ? referencedDocument(field.to, value, context) : null;
    case 'list':
    case 'setOf': {
      if (!Array.isArray(value)) return null;
      context.memory.retain(value.length * memoryOf.scalar, document);
      const items =
        field.of.kind === 'reference'
          ? documentsOf(field.of.to, value, context)
          : value.map((item: Value) => shownValue(field.of, item, document, context));
      // A set of references shows the documents that exist, and that the reader sees.
      return field.kind === 'setOf' ? items.filter((item) => item !== null) : items;
    }
    case 'map':
      return { document, map: value };
    default:
      if (typeof value === 'string') context.memory.retain(value.length, document);
      return value;
  }
}

export const shownText = (value: Value | undefined): string | null => (typeof value === 'string' ? value : null);

/** Null if the document does not exist or is incomplete, or if the principal does not see it. */
export function referencedDocument(
  collection: string,
  id: string,
  { definitions, reader }: SharedContext,
): TypedDocument | null {
  const definition = definitions.get(collection);
  const document = reader.target(collection, id);
  return (definition && typedDocument(definition, document)) ?? null;
}

function documentsOf(collection: string, ids: readonly Value[], context: SharedContext): (TypedDocument | null)[] {
  context.memory.retainBehindSet(ids.length);
  return ids.map((id) => {
    const typed = typeof id === 'string' ? referencedDocument(collection, id, context) : null;
    if (typed !== null) context.memory.hold(typed.document);
    return typed;
  });
}

/** The value, with null in place of each member that does not fit. */
function fittingPart(field: FieldDefinition, stored: Value): Value {
  const value = readStored(field, stored) ?? null;
  if (!isValueObject(value) || (field.kind !== 'map' && field.kind !== 'mapOf')) return value;
  const part: Record<string, Value> = Object.create(null);
  for (const [key, member] of Object.entries(value)) {
    const defined = field.kind === 'mapOf' ? field.of : fieldAt(field.fields, key);
    part[key] = defined === undefined ? member : fittingPart(defined, member);
  }
  return part;
}

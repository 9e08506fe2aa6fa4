/**
 * A40. A resolver that acts as the admin reads whole documents, and may return one to a user. The app's code sees only
 * the defined fields, so it cannot have meant to show the others, as `document`, `conflicts` or a `mapOf` would.
 */
import { undefinedFieldsOf } from '../access/undefined-fields.ts';
import { isSchemaless } from '../definitions/strict.ts';
import { withoutHidden } from '../replica/query/hidden-fields.ts';
import type { TypedDocument } from './complete.ts';
import type { Context } from './context.ts';

/** The document without the undefined fields that the operation's user may not read. The same one if it has none. */
export function declaredPart(typed: TypedDocument, { reader, definitions }: Context): TypedDocument {
  const { definition } = typed;
  if (isSchemaless(definition, definitions.api)) return typed;
  const document = withoutHidden(typed.document, [undefinedFieldsOf(definition)]);
  return document === typed.document || reader.isUnlimited ? typed : { ...typed, document };
}

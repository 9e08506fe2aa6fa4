/**
 * A row that is created offline references its author at once. So a query that shows authors needs its user's own row,
 * even before any write.
 */
import { claimAt } from '../../../definitions/claims.ts';
import type { FieldDefinition } from '../../../definitions/definitions.ts';
import { storedKey } from '../../../definitions/names.ts';
import { fieldAt } from '../../../definitions/values.ts';
import type { Api } from '../api.ts';
import type { Shape } from '../plan.ts';
import type { IdRead } from '../reads.ts';

type ReferenceField = Extract<FieldDefinition, { readonly kind: 'reference' }>;

/** The id that a reference gets if it names the user. A shared mutation may put the subject into any reference. */
function ownIdIn({ serverValue }: ReferenceField, { principal, resolvers }: Api): unknown {
  if (serverValue?.source.kind === 'claim') return claimAt(principal.claims, serverValue.source.path);
  return resolvers?.Mutation && principal.subject;
}

/** The user's own documents behind the selected references. */
export function ownRowsIn(shape: Shape, api: Api): IdRead[] {
  if (shape.kind === 'leaf') return [];
  if (shape.kind === 'list') return ownRowsIn(shape.item, api);
  if (shape.kind === 'abstract') return [...shape.types.values()].flatMap((one) => ownRowsIn(one, api));
  const { fields = {} } = api.definitions.collections.find(({ type }) => type === shape.name) ?? {};
  return shape.fields.flatMap((selected) => {
    const below = ownRowsIn(selected.shape, api);
    const field = fieldAt(fields, storedKey(fields, selected.name));
    if (field?.kind !== 'reference') return below;
    const id = ownIdIn(field, api);
    return typeof id === 'string' ? [{ collection: field.to, id }, ...below] : below;
  });
}

/** V65. A new row names its author at once, so a query that shows authors needs its user before their first write. */
import { claimAt } from '../../definitions/claims.ts';
import { storedKey } from '../../definitions/names.ts';
import { fieldAt } from '../../definitions/values.ts';
import type { Api } from '../api.ts';
import type { Shape } from '../plan.ts';
import type { IdRead } from '../reads.ts';

/** The documents that the user's claims name in the selected references. */
export function ownRowsIn(shape: Shape, api: Api): IdRead[] {
  if (shape.kind === 'leaf') return [];
  if (shape.kind === 'list') return ownRowsIn(shape.item, api);
  if (shape.kind === 'abstract') return [...shape.types.values()].flatMap((one) => ownRowsIn(one, api));
  const { fields = {} } = api.definitions.collections.find(({ type }) => type === shape.name) ?? {};
  return shape.fields.flatMap((selected) => {
    const below = ownRowsIn(selected.shape, api);
    const field = fieldAt(fields, storedKey(fields, selected.name));
    if (field?.kind !== 'reference' || field.serverValue?.source.kind !== 'claim') return below;
    const id = claimAt(api.principal.claims, field.serverValue.source.path);
    return typeof id === 'string' ? [{ collection: field.to, id }, ...below] : below;
  });
}

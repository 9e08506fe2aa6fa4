/** The shape in which a site has last served each defined collection. */
import type { CollectionDefinition } from '../../../definitions/definitions.ts';
import { type Shape, shapeOf } from '../../../definitions/losses.ts';
import { valueAt } from '../../../replica/crdt/document.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { SiteRecord } from '../defaults/site-record.ts';

const collection = '__shapes';

/** By the names of the collections. */
export const recordedShapes = ({ watches }: Replica): ReadonlyMap<string, Shape> =>
  new Map(
    Array.from(watches.reader.all(collection), ({ id, state }) => [id, JSON.parse(String(valueAt(state, ['shape'])))]),
  );

export function changedShapes(replica: Replica, collections: readonly CollectionDefinition[]): readonly SiteRecord[] {
  const recorded = recordedShapes(replica);
  return collections.flatMap((definition) => {
    const shape = JSON.stringify(shapeOf(definition));
    const isRecorded = shape === JSON.stringify(recorded.get(definition.name));
    return isRecorded ? [] : { collection, id: definition.name, fields: { shape } };
  });
}

import { isRemnant } from '../../../replica/crdt/unsettled.ts';
import type { Random } from '../random.ts';
import { type Request, upserting } from '../site.ts';
import type { Site } from './network.ts';
import { at, incrementing, removing, type Shops } from './shops.ts';

export const unsetting =
  (collection: string, id: string, ...path: string[]): Request =>
  (writer) =>
    writer.update(collection, id, [{ kind: 'remove', path }], () => false);

export const everything = (site: Site) => ['menu', 'stock', 'orders'].map((collection) => at(site, collection));

export async function recall({ network, hub, write }: Shops, ...spokes: string[]) {
  await network.until('the hub', () => hub.isReady);
  await write(hub, ...spokes.map((_id) => upserting('__recalls', { _id })));
}

export const pauseOf = ({ network, east }: Shops) =>
  network.until('a pause', () => east.line.bridge?.state === 'PAUSED');

/** Orders are never removed or moved: only the operator can repeat that. */
export function randomWrite(random: Random, store: string, collections: readonly string[], value: number): Request {
  const collection = random.pick(collections);
  const _id = `${collection === 'orders' ? store : 'item'}${random.below(2)}`;
  const change = random.pick([
    upserting(collection, { _id, a: value }),
    upserting(collection, { _id, m: { [random.pick(['x', 'y'])]: value } }),
    incrementing(collection, _id, value),
    incrementing(collection, _id, -value),
    unsetting(collection, _id, ...random.pick([['a'], ['n'], ['m'], ['m', 'x']])),
    ...(collection === 'orders' ? [] : [removing(collection, _id)]),
  ]);
  return (writer) => {
    const found = writer.get(collection, _id);
    return (found && !isRemnant(found.state) ? change : upserting(collection, found ? { _id } : { _id, store }))(
      writer,
    );
  };
}

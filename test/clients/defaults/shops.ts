/** A hub whose shops write orders and memberships. former-shops.ts has the release before the defaults. */
import { claim, collection, defineCollections, id, int, reference, setOf, signedIn, string } from 'tideline';

export function shops(hasDefaults: boolean) {
  const filled = <Value>(value: Value) => (hasDefaults ? { required: true, default: value } : {});
  const editor = signedIn({ members: { some: { user: { eq: claim('sub') }, role: { eq: 'EDITOR' } } } });
  return defineCollections(
    {
      teams: collection(
        'Team',
        { rank: int({ ...filled(3), index: true }), name: string() },
        { access: { read: editor } },
      ),
      members: collection('Member', {
        team: reference('teams', { reverse: 'members' }),
        user: id(),
        role: string(filled('EDITOR')),
      }),
      offers: collection('Offer', {
        title: string(),
        region: string(filled('north')),
        tags: setOf(string(), filled(['a', 'b'])),
      }),
      orders: collection(
        'Order',
        { store: string(), state: string(), series: string(filled('A')) },
        { unique: [['store', 'series']] },
      ),
    },
    {
      api: { nonNull: true },
      spokes: {
        shop: {
          teams: { write: true },
          members: { write: true },
          offers: { write: true, where: { region: { eq: 'north' }, tags: { contains: 'b' } } },
          orders: { write: true, where: { store: { eq: claim('store') }, state: { eq: 'open' } } },
        },
      },
    },
  );
}

export default shops(true);

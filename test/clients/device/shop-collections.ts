/** Has the names `sync` and `SyncEvent`, which the device client needs too, and resolvers that reach past a scope. */
import { collection, defineCollections, reference, role, sequence, signedIn, string } from 'tideline';

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };

export default defineCollections(
  {
    syncs: collection('Sync', { note: string() }, { access }),
    syncEvents: collection('SyncEvent', { note: string() }, { access }),
    orders: collection('Order', { code: string({ unique: true }), number: sequence(), note: string() }, { access }),
    deals: collection('Deal', { name: string({ required: true }), margin: string({ read: role('boss') }) }, { access }),
    lines: collection(
      'Line',
      { order: reference('orders', { mustExist: true, onRemove: 'removeDependents' }), kind: string() },
      { access },
    ),
  },
  {
    extend(builder, { transaction }) {
      builder.mutationFields((t) => ({
        crash: t.boolean({
          resolve() {
            throw new Error('a fault of the app');
          },
        }),
        dropOrder: t.boolean({
          args: { id: t.arg.id({ required: true }) },
          resolve(_, { id }, context) {
            transaction(context, ({ remove }) => {
              remove('orders', id);
              return [];
            });
            return true;
          },
        }),
        dropSync: t.boolean({
          args: { id: t.arg.id({ required: true }) },
          resolve(_, { id }, context) {
            transaction(context, ({ remove }) => {
              remove('syncs', id);
              return [];
            });
            return true;
          },
        }),
      }));
    },
  },
);

/** The page of the schedules, with TanStack DB. */
import { createCollection } from '@tanstack/db';
import { rowOf } from '../../../../clients/tanstack-db/changes.ts';
import {
  type Connection,
  type TidelineCollection,
  tidelineCollectionOptions,
} from '../../../../clients/tanstack-db/tanstack-db.ts';
import type { App, Card } from './app.ts';

export function cardsOf(connection: Connection, options: Partial<TidelineCollection<Card>>) {
  const quiet = { onError: () => undefined, onRefused: () => undefined };
  const cards = createCollection(
    tidelineCollectionOptions<Card>({ connection, collection: 'cards', ...quiet, ...options }),
  );
  cards.subscribeChanges(() => undefined);
  return cards;
}

export async function openTanStackApp(connection: Connection, offline: string): Promise<App> {
  const cards = cardsOf(connection, { offline });
  return {
    synced: cards.utils,
    rows: async () => [...cards.keys()].flatMap((id) => rowOf(cards, id) ?? []),
    async edit(id, change) {
      const shown = rowOf(cards, id);
      const edited = change(shown);
      if (edited === shown) return;
      if (edited === undefined) cards.delete(id);
      else if (shown === undefined) cards.insert(edited);
      else cards.update(id, (draft) => void Object.assign(draft, edited));
    },
    close: () => cards.cleanup(),
  };
}

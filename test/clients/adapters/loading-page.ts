/** A page for the bench `app`. It loads the issues into IndexedDB with one adapter, and notes when a query shows them. */
import { createCollection, createLiveQueryCollection } from '@tanstack/db';
import { createRxDatabase, type RxCollection } from 'rxdb';
import { getRxStorageDexie } from 'rxdb/plugins/storage-dexie';
import { replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import { Connection, tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';

interface Issue {
  readonly _id: string;
  readonly title?: string;
}

type Show = (issues: readonly Issue[]) => void;

function withTanStack(connection: Connection, show: Show): void {
  const options = tidelineCollectionOptions<Issue>({ connection, collection: 'issues', offline: 'member' });
  const issues = createCollection(options);
  const query = createLiveQueryCollection((builder) => builder.from({ issues }));
  query.subscribeChanges(() => show(query.toArray), { includeInitialState: true });
}

async function withRxDb(connection: Connection, show: Show): Promise<void> {
  const database = await createRxDatabase({ name: 'member', storage: getRxStorageDexie() });
  const properties = { _id: { type: 'string', maxLength: 100 } } as const;
  const schema = { version: 0, primaryKey: '_id', type: 'object', properties, required: ['_id'] } as const;
  const { issues } = await database.addCollections<{ issues: RxCollection<Issue> }>({ issues: { schema } });
  replicateTideline({ collection: issues, connection });
  issues.find().$.subscribe((found) => show(found.map((issue) => issue.toJSON())));
}

const asked = new URLSearchParams(location.search);
const connection = new Connection({ url: asked.get('url') ?? '', accessToken: () => asked.get('token') ?? undefined });
const begun = performance.now();
const seen = { firstMilliseconds: 0, allMilliseconds: 0, titled: 0 };
Object.assign(globalThis, { seen });
await (asked.get('adapter') === 'RxDB' ? withRxDb : withTanStack)(connection, (issues) => {
  if (issues.length > 0) seen.firstMilliseconds ||= performance.now() - begun;
  seen.titled = issues.filter(({ title }) => title?.startsWith('changed')).length;
  const isAll = issues.length === Number(asked.get('rows')) && seen.titled >= Number(asked.get('titled'));
  if (isAll) seen.allMilliseconds ||= performance.now() - begun;
});

/** A page whose user signs in and out, with the same notes in TanStack DB and in RxDB. The test calls `app` in it. */
import { createCollection } from '@tanstack/db';
import { createRxDatabase, type RxCollection } from 'rxdb';
import { getRxStorageDexie } from 'rxdb/plugins/storage-dexie';
import { Connection, replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import { tidelineCollectionOptions } from '../../../clients/tanstack-db/tanstack-db.ts';

interface Note {
  readonly _id: string;
  readonly project: string;
  readonly text: string;
  readonly tags?: object;
}

const url = new URLSearchParams(location.search).get('server') ?? '';
let isSlow = false;
const present = () => localStorage.getItem('token') ?? undefined;
/** A slow one returns in a later task of the page, which a page that is left does not get. */
const token = () => (isSlow ? new Promise((later) => setTimeout(later)).then(present) : present());
const connection = new Connection({ url, accessToken: token });
const reports = new Set<string>();

async function open(user: string) {
  const rows = createCollection(
    tidelineCollectionOptions<Note>({
      connection,
      collection: 'notes',
      offline: user,
      onError: ({ code }) => reports.add(`TanStack DB ${code}`),
      onRefused: (_, { code }) => reports.add(`TanStack DB ${code}`),
    }),
  );
  rows.subscribeChanges(() => undefined);
  const database = await createRxDatabase({ name: user, storage: getRxStorageDexie() });
  const properties = { _id: { type: 'string', maxLength: 100 } } as const;
  const schema = { version: 0, primaryKey: '_id', type: 'object', properties, required: ['_id'] } as const;
  const { notes } = await database.addCollections<{ notes: RxCollection<Note> }>({ notes: { schema } });
  replicateTideline({ collection: notes, connection, retryTime: 100 }).error$.subscribe(({ parameters }) => {
    for (const { code } of parameters.errors ?? []) reports.add(`RxDB ${code}`);
  });
  return { user, rows, notes };
}

let opened: Awaited<ReturnType<typeof open>> | undefined;

const app = {
  /** What the former user had open stays open. */
  async open(user: string) {
    opened = await open(user);
  },
  async write(text: string, tags: object = {}) {
    const note = { project: opened?.user ?? '', text, tags };
    opened?.rows.insert({ _id: `TanStack DB ${text}`, ...note });
    await opened?.notes.insert({ _id: `RxDB ${text}`, ...note }).catch(({ code }) => reports.add(`RxDB ${code}`));
  },
  writeAndLeave(texts: readonly string[]) {
    for (const text of texts) opened?.rows.insert({ _id: text, project: opened.user, text });
    location.reload();
  },
  async writeAndCleanUp(texts: readonly string[]) {
    isSlow = true;
    for (const text of texts) opened?.rows.insert({ _id: text, project: opened.user, text });
    await opened?.rows.cleanup();
    location.reload();
  },
  async shown() {
    const lists = [opened?.rows.toArray, await opened?.notes.find().exec()];
    return lists.map((notes = []) => notes.map(({ _id }) => _id).sort());
  },
  reports: () => [...reports],
};

export type App = typeof app;

Object.assign(globalThis, { app });

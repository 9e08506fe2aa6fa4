/** The same small app with TanStack DB and with RxDB, for stories that both adapters must pass. */
import type { TestServer } from '../../servers/tideline.ts';
import { Random } from '../../simulation/random.ts';
import { Device } from './device.ts';
import type { Account } from './members.ts';
import { Page } from './page.ts';
import { TestBrowser } from './rxdb-browser.ts';

interface Report {
  readonly code: unknown;
  readonly message: string;
  readonly written?: unknown;
}

export interface App extends AsyncDisposable {
  shown(): Promise<readonly { readonly _id: string; readonly text?: string | undefined }[]>;
  /** Resolves once the app shows the write. */
  insert(note: { readonly _id: string; readonly [field: string]: unknown }): Promise<unknown>;
  change(id: string, fields: object): Promise<unknown>;
  remove(id: string): Promise<unknown>;
  setOnline(isOnline: boolean): void;
  reload(): Promise<void>;
  /** The code and message of each error that the app was told, and the write that it was handed with it. */
  reports(): readonly Report[];
}

let apps = 0;

/** TanStack DB adds fields such as `$synced` to each row. */
const withoutVirtualFields = (row: { readonly _id: string }) => ({
  ...Object.fromEntries(Object.entries(row).filter(([name]) => !name.startsWith('$'))),
  _id: row._id,
});

async function openTanStack(server: Pick<TestServer, 'url'>, account: Account): Promise<App> {
  apps += 1;
  const offline = `app ${apps}`;
  const device = Device.open(server);
  const reports: Report[] = [];
  const open = () =>
    new Page(
      device,
      {
        collection: 'notes',
        offline,
        onError: ({ code, message }) => reports.push({ code, message }),
        onRefused: ([row], { code, message }) => reports.push({ code, message, written: row?.after }),
      },
      account,
    );
  let page = open();
  return {
    shown: async () => page.collection.toArray.map(withoutVirtualFields).sort((a, b) => (a._id < b._id ? -1 : 1)),
    insert: async (note) => void page.collection.insert(note),
    change: async (id, fields) => void page.collection.update(id, (draft) => void Object.assign(draft, fields)),
    remove: async (id) => void page.collection.delete(id),
    setOnline: (isOnline) => (isOnline ? device.goOnline(0) : device.goOffline()),
    async reload() {
      await page.close();
      page = open();
    },
    reports: () => reports,
    [Symbol.asyncDispose]: () => page.close(),
  };
}

export async function openRxDb(
  server: Pick<TestServer, 'url'>,
  account: Account,
): Promise<App & { readonly browser: TestBrowser }> {
  apps += 1;
  const browser = new TestBrowser(`app-${apps}`, 'notes', new Random(1), { accessToken: () => account.token });
  await browser.open(server.url);
  const thrown: Report[] = [];
  const note =
    (written: object) =>
    ({ code, message }: Report) =>
      thrown.push({ code, message, written });
  return {
    browser,
    shown: () => browser.shown(),
    insert: (fields) => browser.notes.insert(fields).catch(note(fields)),
    change: async (id, fields) =>
      (await browser.notes.findOne(id).exec(true)).incrementalPatch(fields).catch(note(fields)),
    remove: async (id) => (await browser.notes.findOne(id).exec(true)).incrementalRemove(),
    setOnline(isOnline) {
      browser.network = isOnline ? 'online' : 'offline';
    },
    async reload() {
      browser.crash();
      await browser.open(server.url);
    },
    reports: () => [
      ...thrown,
      ...browser.errors.flatMap(({ parameters: { errors = [], pushRows } }) =>
        errors.map(({ code, message }) => ({ code, message, written: pushRows?.[0]?.newDocumentState })),
      ),
    ],
    [Symbol.asyncDispose]: () => browser.close(),
  };
}

export const adapters = [
  ['TanStack DB', openTanStack],
  ['RxDB', openRxDb],
] as const;

/** The clinic's page. Its watches tell the recorder all that they show. */
import type { Client, ClientOptions, Result } from '../../../clients/client/types.ts';
import type { Device, Tab } from '../device.ts';
import type { Name, Screen } from '../model/journal.ts';
import { queryOfShelves } from './library.ts';
import { overview, receipts, replies, topics } from './queries.ts';
import type { Recorder } from './recorder.ts';
import type { ScopeName } from './steps.ts';

const ofTopic = { parentId: { eq: 'ta' } };
export const scopes = {
  all: { collection: 'replies' },
  filtered: { collection: 'replies', where: ofTopic },
  'by reference': { collection: 'replies', where: { parent: { is: { body: { exists: true } } } } },
  window: { collection: 'replies', where: ofTopic, orderBy: { title: 'ASC' }, first: 2 },
} as const;

/** The arguments of the list that each scope covers. */
const lists = {
  all: 'first: 100',
  filtered: 'where: { parentId: { eq: "ta" } }',
  'by reference': 'where: { parent: { is: { body: { exists: true } } } }',
  window: 'where: { parentId: { eq: "ta" } }, orderBy: { title: ASC }, first: 2',
  scrolled: 'where: { parentId: { eq: "ta" } }, orderBy: { title: ASC }, first: 4',
};

const options: Partial<ClientOptions> = {
  sync: [
    ...['wards', 'posts', 'notes', 'topics', 'slips', 'receipts'].map((collection) => ({ collection })),
    { collection: 'charts', files: true },
  ],
  optimistic: {
    visit({ chart, by, number }, { update, upsert }) {
      update('charts', String(chart), { increment: { visits: Number(by) } });
      upsert('slips', { number });
      return upsert('receipts', { _id: String(number) });
    },
  },
};

export interface Watch {
  readonly query: string;
  result?: Result;
}

export class AppTab {
  readonly name: string;
  readonly tab: Tab;
  readonly client: Client;
  readonly watches = new Map<string, Watch>();
  /** The last overview, unless the server gave it. */
  shown: Screen | undefined;
  readonly #user: string;
  readonly #recorder: Recorder;
  readonly #known: Set<number>;
  #shelves: { readonly count: number; stop(): void } | undefined;

  /** @param stored the writes that the device has queued so far */
  constructor(device: Device, recorder: Recorder, stored: readonly number[]) {
    this.name = `a tab of ${device.name}`;
    this.tab = device.openTab(options);
    this.client = this.tab.client;
    this.#user = device.name;
    this.#recorder = recorder;
    this.#known = new Set(stored);
    this.#watch('overview', `{ ${overview} }`);
    this.#watchApart();
  }

  watchList(list: ScopeName | 'scrolled'): void {
    if (!this.watches.has(list)) this.#watch(list, `{ ${receipts} ${topics} ${replies(lists[list])} }`);
  }

  watchShelves(count: number): void {
    this.#shelves?.stop();
    this.watches.delete('shelves');
    this.#shelves = count > 0 ? { count, stop: this.#watch('shelves', queryOfShelves(count)) } : undefined;
  }

  /** A mutation shows by the time that it resolves. */
  expectShown(number: number): void {
    this.#known.add(number);
    const result = this.watches.get('overview')?.result;
    if (result && !this.shown?.receipts.has(number)) this.#report('overview', result);
  }

  #watch(name: string, query: string): () => void {
    const watch: Watch = { query };
    this.watches.set(name, watch);
    return this.client.watch(query, {}, (result) => {
      watch.result = result;
      this.#report(name, result);
    });
  }

  #report(name: string, { data, errors, extensions: { source } }: Result): void {
    const reader = `${this.name} (${name}, from the ${source})`;
    if (errors?.some(({ extensions }) => !['NOT_SYNCED', 'REPLICA_BEHIND'].includes(String(extensions?.code))))
      this.#recorder.fault('failed read', `${reader} gets ${JSON.stringify(errors)}`);
    if (!data || errors) return;
    if (name === 'shelves') {
      this.#recorder.shelves(data, reader, this.#shelves?.count ?? 0);
      return;
    }
    // The server's answers travel beside the sync, so either may be ahead.
    const ofDevice = source === 'device' && { device: this.#user, known: new Set(this.#known) };
    const ofList = name in lists &&
      name !== 'all' && { asksFor: (document: Name) => this.#lists(name, screen, document) };
    const screen: Screen = this.#recorder.screen(data, { reader, user: this.#user, ...ofDevice, ...ofList });
    if (name === 'overview') this.shown = source === 'device' ? screen : undefined;
    if (source !== 'device') return;
    for (const number of screen.receipts) this.#known.add(number);
  }

  /** Whether a filtered list must have the document. The end of a schedule compares each list with the server's. */
  #lists(list: string, { rows }: Screen, document: Name): boolean {
    const changes = this.#recorder.journal.writes.flatMap((write) => write.changes);
    const parent = changes.find((change) => change.document === document && change.field === 'parent')?.value;
    if (!parent?.startsWith('topics/')) return false;
    // A remnant has no parent.
    if (changes.some((change) => !change.field && [document, parent].includes(change.document))) return false;
    if (list === 'by reference') return Boolean(rows.get(parent)?.body.length);
    return list === 'filtered' && parent === 'topics/ta';
  }

  /** A page renders after a run of listeners, so separate watches must agree by then. */
  #watchApart(): void {
    let parts: Record<string, unknown> = {};
    const render = () => {
      if (parts.receipts && parts.topics)
        this.#report('two watches', { data: parts, extensions: { source: 'device' } });
    };
    for (const query of [`subscription { ${topics} }`, `{ ${receipts} }`])
      this.client.watch(query, {}, ({ data, extensions }) => {
        parts = data && extensions.source === 'device' ? { ...parts, ...data } : {};
        queueMicrotask(render);
      });
  }
}

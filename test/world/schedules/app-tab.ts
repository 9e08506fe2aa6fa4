/** The clinic's page. Its watches tell the recorder all that they show. */
import { isDeepStrictEqual } from 'node:util';
import type { Client, ClientOptions, Result } from '../../../clients/client/api/types.ts';
import type { Device, Tab } from '../device.ts';
import {
  collectionOf,
  idOf,
  type Name,
  type Receipts,
  type Screen,
  type Sight,
  type View,
  type Write,
} from '../model/journal.ts';
import { passingCodesOf } from '../model/storage.ts';
import type { Outages } from '../storage/outages.ts';
import { resolvers } from './clinic.ts';
import { queryOfShelves } from './library.ts';
import { contentOf, home, notes, overview, receipts, replies, topics } from './queries.ts';
import type { Recorder } from './recorder.ts';
import type { Budget, Edit, ScopeName } from './steps.ts';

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

const optimistic: NonNullable<ClientOptions['optimistic']> = {
  visit({ chart, by, number }, { update, upsert }) {
    update('charts', String(chart), { increment: { visits: Number(by) } });
    upsert('slips', { number });
    return upsert('receipts', { _id: String(number) });
  },
  saveAtServer({ isNote, id, parent, title, number }, { upsert }) {
    upsert(isNote ? 'notes' : 'replies', { _id: String(id), parent, title });
    return upsert('receipts', { _id: String(number) });
  },
};

const declared = [
  ...['wards', 'posts', 'notes', 'topics', 'slips', 'receipts'].map((collection) => ({ collection })),
  { collection: 'charts', files: true },
];

const autoSyncOptions: Readonly<Record<Budget, ClientOptions['autoSync']>> = {
  'the default budget': undefined,
  'room for one query': { queries: 1 },
  'room for no row': { bytes: 1 },
};

/** The options in which the devices of a schedule differ. */
export interface Setup {
  /** Undefined for a device with declared scopes. */
  readonly budget: Budget | undefined;
  readonly awaitsVerdicts: boolean;
}

const optionsOf = ({ budget, awaitsVerdicts }: Setup): Partial<ClientOptions> => ({
  optimistic,
  ...(budget ? { autoSync: autoSyncOptions[budget], resolvers } : { sync: declared }),
  ...(!awaitsVerdicts && { waitFor: 'device' }),
});

/** An open form, with what its user saw when it called `basedOn()`. */
export interface Form {
  readonly basedOn: string;
  readonly sight: Sight;
}

export interface Watch {
  readonly query: string;
  result?: Result;
}

export class AppTab {
  readonly name: string;
  readonly tab: Tab;
  readonly client: Client;
  readonly watches = new Map<string, Watch>();
  /** The writes whose calls have not resolved. */
  readonly unanswered = new Set<Write>();
  /** By the name of its watch, the last whole answer. */
  readonly #views = new Map<string, View>();
  readonly #device: Device;
  readonly #budget: Budget | undefined;
  readonly #user: string;
  readonly #recorder: Recorder;
  readonly #outages: Outages;
  /** What the device had queued when this tab opened. The tab cannot know it while the storage fails. */
  readonly #inherited: readonly number[];
  readonly #queued: number[] = [];
  readonly #known = new Set<number>();
  #shelves: { readonly count: number; stop(): void } | undefined;
  #page: { readonly name: string; readonly asksFor: Screen['asksFor']; stop(): void } | undefined;
  #form: Form | undefined;

  /** @param stored the writes that the device has queued so far */
  constructor(device: Device, recorder: Recorder, stored: readonly number[], setup: Setup, outages: Outages) {
    const { budget } = setup;
    this.name = `a tab of ${device.name}`;
    this.tab = device.openTracedTab(optionsOf(setup));
    this.#device = device;
    this.#budget = budget;
    this.client = this.tab.client;
    this.#user = device.name;
    this.#recorder = recorder;
    this.#outages = outages;
    this.#inherited = [...stored];
    outages.follow(this.tab);
    this.#watch('overview', `{ ${budget ? home : overview} }`);
    if (!budget) this.#watchApart();
  }

  /** Undefined until the home page has shown. */
  sight(): Sight | undefined {
    const first = this.#views.get('overview');
    const others = [...this.#views.values()].filter((view) => view !== first);
    return first && { views: [first, ...others], contactAt: this.#device.line.lastAnswerAt };
  }

  /** With declared scopes, the user waits for the first load, and the app has no shared resolvers. */
  canWrite(edit: Edit): boolean {
    const screen = this.#views.get('overview')?.screen;
    if (this.#budget) return screen !== undefined;
    const isShared = edit.kind === 'amend' || (edit.kind === 'save' && edit.through === 'shared');
    const isLoaded = this.#outages.isOn ? screen !== undefined : screen?.device !== undefined;
    return isLoaded && !isShared;
  }

  /** Shows a note or a reply, in place of the former page. */
  openPage(document: Name, page: 'row' | 'list'): void {
    this.leavePage();
    const collection = collectionOf(document);
    const name = `the page of ${page === 'row' ? document : collection}`;
    const args = page === 'row' ? `where: { _id: { eq: "${idOf(document)}" } }` : undefined;
    const query = `{ ${receipts} ${collection === 'notes' ? notes(args) : replies(args)} }`;
    const asksFor = (other: Name) => (page === 'row' ? other === document : collectionOf(other) === collection);
    this.#page = { name, asksFor, stop: () => stop() };
    const stop = this.#watch(name, query);
  }

  leavePage(): boolean {
    const page = this.#page;
    if (!page) return false;
    page.stop();
    this.#page = undefined;
    this.watches.delete(page.name);
    // A device goes on syncing the rows of a page that it has kept.
    if (this.#budget !== 'room for no row') this.#outdate(page.name);
    return true;
  }

  /** The result of a read or a mutation may have shown later versions of their rows. */
  outdateLeftPages(): void {
    for (const name of this.#views.keys()) if (!this.watches.has(name)) this.#outdate(name);
  }

  openForm(): boolean {
    const sight = this.sight();
    this.#form = sight && { basedOn: this.client.basedOn(), sight };
    return sight !== undefined;
  }

  /** Closes the form, for the write that saves it. */
  takeForm(): Form | undefined {
    const form = this.#form;
    this.#form = undefined;
    return form;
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
    this.#queued.push(number);
    const result = this.watches.get('overview')?.result;
    if (result && !this.#views.get('overview')?.screen.receipts.has(number)) this.#report('overview', result);
  }

  #watch(name: string, query: string): () => void {
    const watch: Watch = { query };
    this.watches.set(name, watch);
    return this.client.watch(query, {}, (result) => {
      watch.result = result;
      this.#report(name, result);
    });
  }

  #outdate(name: string): void {
    const view = this.#views.get(name);
    if (view) this.#views.set(name, { ...view, isLatest: false });
  }

  #report(name: string, { data, errors, extensions }: Result): void {
    const { source, stale, partial } = extensions;
    const reader = `${this.name} (${name}, from the ${source})`;
    const passingCodes = passingCodesOf(this.#outages.isOn);
    if (errors?.some(({ extensions }) => !passingCodes.includes(String(extensions?.code))))
      this.#recorder.fault('failed read', `${reader} gets ${JSON.stringify(errors)}`);
    // A marked result may have the device's topics beside an older list of the server.
    const hasNoVersion = name === 'shelves' && (stale || partial);
    if (!data || errors || hasNoVersion) this.#outdate(name);
    else if (name === 'shelves') this.#recorder.shelves(data, reader, this.#shelves?.count ?? 0);
    else if (stale || partial) this.#takeMarked(name, data);
    else this.#takeWhole(name, data, reader, source);
  }

  #takeWhole(name: string, data: unknown, reader: string, source: Result['extensions']['source']): void {
    // The server's answers travel beside the sync, so either may be ahead.
    const ofDevice = source === 'device' && { device: this.#user, known: this.#dueWrites() };
    const ofList = name in lists &&
      name !== 'all' && { asksFor: (document: Name) => this.#lists(name, screen, document) };
    const ofPage = name === this.#page?.name && { asksFor: this.#page.asksFor };
    const screen: Screen = this.#recorder.screen(data, { reader, user: this.#user, ...ofDevice, ...ofList, ...ofPage });
    if (name !== 'two watches') this.#views.set(name, { screen, isLatest: true });
    if (source !== 'device') return;
    for (const number of screen.receipts) this.#known.add(number);
  }

  /**
   * The writes that the device must show. During an outage, it need not show those that it could not store. Once the
   * storage has healed, the stored rows replace those in memory, and are older until the device has caught up.
   */
  #dueWrites(): Receipts {
    if (!this.#outages.isOn) return new Set([...this.#inherited, ...this.#known]);
    if (!this.#outages.isBroken) return new Set(this.#queued);
    return new Set([...this.#known].filter((number) => !this.#recorder.write(number)?.mayBeFromMemory));
  }

  /**
   * A marked result may mix versions, so its receipts do not tell what its rows include. While the rows stay the same,
   * the user still sees the last whole answer.
   */
  #takeMarked(name: string, data: unknown): void {
    const { rows } = contentOf(data, this.#recorder.contentsByFileId);
    this.#recorder.trace(`${this.name} (${name}, marked)`, data);
    if (!isDeepStrictEqual(rows, this.#views.get(name)?.screen.rows)) this.#outdate(name);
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
      // Without the storage, the server takes a subscription over, and sends no event if it has nothing new to say.
      // So the source of the last event does not prove that the device still answers both watches.
      const { storage, isConnected } = this.client.status.get();
      const mayBeAtServer = storage !== 'ready' && isConnected;
      if (parts.receipts && parts.topics && !mayBeAtServer)
        this.#report('two watches', { data: parts, extensions: { source: 'device' } });
    };
    for (const query of [`subscription { ${topics} }`, `{ ${receipts} }`])
      this.client.watch(query, {}, ({ data, extensions }) => {
        parts = data && extensions.source === 'device' ? { ...parts, ...data } : {};
        queueMicrotask(render);
      });
  }
}

/**
 * Decides which optional chunks a session needs, and opens their parts. A feature's code loads as soon as the site's
 * manifest or the storage shows the feature, and not at its first use, which may come offline.
 */
import { ignore } from '../../../common/ignore.ts';
import { memoized } from '../../../common/memoized.ts';
import type { MaybePromise } from '../../../replica/environment/turns.ts';
import { hasWordFinder, registerWordFinder, type WordFinder } from '../../../replica/query/text/word-finder.ts';
import type { Manifest, ManifestField, ManifestType } from '../../../resolvers/manifest.ts';
import type { RequestError } from '../../connection/request-error.ts';
import { anySignal, timeoutSignal, unlessAborted } from '../../connection/signals.ts';
import { uncounted } from '../../connection/status.ts';
import { hasTextIndex } from '../../device/searches.ts';
import { entryPrefix, filesChannelOf } from '../../files/file-entries.ts';
import { joinTabs } from '../../storage/tabs.ts';
import type { SessionFiles } from '../files/session-files.ts';
import type { LostList } from '../lost/lost-list.ts';
import type { HeldNumbers } from '../mutations/held-numbers.ts';
import { lostChannelOf } from '../rows/lost-pages.ts';
import { partOf } from '../storage/user-storage.ts';
import type { ChunkLoader } from './chunk-loader.ts';
import type { OptionalChunks } from './optional-code.ts';
import type { FeatureParts, PartsOptions } from './second-chunk.ts';
import type { Session } from './session.ts';
import { SessionPart } from './session-part.ts';

/** The status shows a download only after this time, so that one from the browser's cache causes no flicker. */
const slowMilliseconds = 1_000;

/** Long enough for the browser's cache. A slower download must not keep the stored rows from the screen. */
const searchWaitMilliseconds = 500;

function isOfFiles(type: ManifestType): boolean {
  if ('scalar' in type) return type.scalar === 'Upload';
  return 'is' in type && type.is === 'attachment';
}

/** A field of JSON can name a file too, and the app may add its first one offline. */
function holdsFiles({ kind, of, fields = {} }: ManifestField): boolean {
  if (kind === 'attachment' || kind === 'json') return true;
  return [...(of ? [of] : []), ...Object.values(fields)].some(holdsFiles);
}

/** The app's own schema may show a collection's attachments as plain URLs, so the types alone do not tell. */
const hasFiles = memoized(({ types, collections }: Manifest): boolean => {
  const fields = collections.flatMap((collection) => Object.values(collection.fields));
  return fields.some(holdsFiles) || Object.values(types).some(isOfFiles);
});

export interface LaterOptions extends PartsOptions {
  readonly optional: OptionalChunks;
}

export class OptionalParts implements FeatureParts {
  readonly files: SessionPart<SessionFiles>;
  readonly lost: SessionPart<LostList>;
  readonly numbers: SessionPart<HeldNumbers>;
  /** Is wanted only if an engine had to begin without the code for searches. */
  readonly #lateSearch: SessionPart<'renewed'>;
  readonly #session: Session;
  readonly #second: ChunkLoader;
  readonly #options: LaterOptions;
  readonly #all: SessionPart<unknown>[] = [];
  /** Resolves once it is known whether the storage has files. */
  #checked: Promise<unknown> | undefined;

  constructor(session: Session, second: ChunkLoader, options: LaterOptions) {
    const { optional, storage, device, fileSettings } = options;
    this.#session = session;
    this.#second = second;
    this.#options = options;
    this.files = this.#partOf(optional.files, (code) =>
      new code.SessionFiles(session, storage, device, fileSettings).open(),
    );
    this.lost = this.#partOf(optional.lost, (code) => new code.LostList(session, device).open());
    this.numbers = this.#partOf(
      optional.numbers,
      (code) => new code.HeldNumbers(session, partOf(storage, session.user), device),
    );
    this.#lateSearch = this.#partOf(optional.search, ({ wordCode }) => this.#renewEngine(wordCode));
    session.store.awaitCode = () => this.#awaitSearch();
  }

  /** Call it once the stored state is shown. */
  start(): void {
    const { device } = this.#options;
    const { shown, signal } = this.#session;
    // Another tab may be the first to use a feature, and this tab may have to do its work as the leader.
    joinTabs(filesChannelOf(device), () => this.files.want(), anySignal([signal]));
    joinTabs(lostChannelOf(device), () => this.lost.want(), anySignal([signal]));
    void shown.files.asked.then(() => this.files.want());
    this.follow();
    this.#checked = this.mayHaveFiles();
  }

  /** Call it whenever the stored rows or the manifest have changed, as either may reveal a further feature. */
  follow(): void {
    const { store, shown } = this.#session;
    const manifest = store.copy.manifest?.manifest;
    // A row may still name a file in a field that the definitions no longer have.
    if (!this.files.isWanted && shown.attachments.length > 0) this.files.want();
    if (manifest && hasFiles(manifest)) this.files.want();
    if (manifest?.reserves) this.numbers.want();
    if (store.lost.pages.get().size > 0) this.lost.want();
  }

  /** Looks into the storage too, whose files may wait for their upload or for the clean-up, and wants them if so. */
  async mayHaveFiles(): Promise<boolean> {
    if (this.files.isWanted) return true;
    const entries = await partOf(this.#options.storage, this.#session.user).read(entryPrefix).catch(ignore);
    if (entries?.size) this.files.want();
    return this.files.isWanted;
  }

  /** @see SessionPart.openedIfLoaded */
  async openedIfLoaded(): Promise<void> {
    await Promise.all(this.#all.map((part) => part.openedIfLoaded()));
  }

  async opened(): Promise<void> {
    await this.#checked;
    await Promise.all(this.#all.filter(({ isWanted }) => isWanted).map((part) => part.get()));
  }

  /** To wait a moment for this code is cheaper than to fill a second engine once it is here. */
  #awaitSearch(): Promise<void> | undefined {
    const manifest = this.#session.store.copy.manifest?.manifest;
    if (hasWordFinder() || this.#lateSearch.isWanted) return undefined;
    if (manifest === undefined || !hasTextIndex(manifest)) return undefined;
    const loading = unlessAborted(this.#options.optional.search.load(), timeoutSignal(searchWaitMilliseconds));
    return loading.then(
      ({ wordCode }) => registerWordFinder(wordCode),
      () => this.#lateSearch.want(),
    );
  }

  async #renewEngine(wordCode: WordFinder): Promise<'renewed'> {
    const { shown, store } = this.#session;
    registerWordFinder(wordCode);
    shown.renewEngine();
    await store.load([]);
    return 'renewed';
  }

  #partOf<Code, Part>(chunk: ChunkLoader<Code>, open: (code: Code) => MaybePromise<Part>): SessionPart<Part> {
    const status = this.#session.status.part();
    const load = async () => {
      const timer = setTimeout(() => status.set({ loading: uncounted }), slowMilliseconds);
      const report = (error: RequestError | undefined) => {
        clearTimeout(timer);
        status.set({ loading: undefined, error });
      };
      const loading = Promise.all([chunk.load(), this.#second.load()]);
      loading.then(() => report(undefined), report);
      const [code] = await loading;
      return () => open(code);
    };
    const isLoaded = () => chunk.loaded !== undefined && this.#second.loaded !== undefined;
    const part = new SessionPart(this.#session, { load, isLoaded });
    this.#all.push(part);
    return part;
  }
}

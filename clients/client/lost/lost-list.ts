/**
 * Has the server judge the suspects of a session, and lists the lost rows for the app.
 * V54. Lost rows and their files stay until the app dismisses them, or a round finds them erased, hidden or back.
 */

import type { LossVerdict } from '../../../common/loss-verdicts.ts';
import { lossDocument } from '../../../common/sync-documents.ts';
import { BlockedError, RequestError, raise } from '../../connection/request-error.ts';
import { inRounds } from '../../connection/rounds.ts';
import { anySignal } from '../../connection/signals.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';
import { idOf } from '../../sync/row-changes.ts';
import type { LostRows } from '../api/types.ts';
import type { OperationFiles } from '../files/operation-files.ts';
import type { FormerRow, Page } from '../rows/lost-pages.ts';
import { type LostStore, noLostRows } from '../rows/lost-store.ts';
import type { Session } from '../session/session.ts';
import { judgedPages, sampleOf } from './verdicts.ts';

/** A firewall, a proxy or the server may refuse a request for what its rows contain. */
const isAboutContent = (error: unknown): boolean =>
  error instanceof BlockedError ||
  (error instanceof RequestError && ['PAYLOAD_TOO_LARGE', 'BAD_USER_INPUT'].includes(error.code));

export class LostList {
  /** Changes only in a task of the session's store. */
  entries: readonly LostRows[] = noLostRows;
  readonly #session: Session;
  readonly #store: LostStore;
  readonly #files: OperationFiles;
  readonly #tellTabs: TellTabs<'changed'>;
  readonly #entriesByPage = new WeakMap<Page, LostRows>();
  /** Undefined unless the server is being asked. */
  #judging: Promise<void> | undefined;

  /** Call it before the files open, so that no lost file is swept. @param name the same in all tabs of the store */
  constructor(session: Session, files: OperationFiles, name: string) {
    const { store, connection } = session;
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([session.signal]);
    this.#session = session;
    this.#store = store.lost;
    this.#files = files;
    this.#tellTabs = joinTabs(`tideline lost ${name}`, () => void store.inTurn(() => store.lost.load()), signal);
    store.lost.pages.subscribe(() => {
      this.#show();
      if (session.queue.isReady()) void this.#judge();
    });
    this.#show();
    inRounds(connection, (round) => this.#checkAgain(round), signal);
  }

  /** Resolves once all suspects are judged, or the server has refused that. The next round then tries again. */
  async settled(): Promise<void> {
    const { queue, store } = this.#session;
    // The leader tells only of verdicts.
    if (!queue.isReady()) await store.inTurn(() => store.lost.load());
    await this.#judge();
  }

  #judge(): Promise<void> {
    this.#judging ??= this.#judgeSuspects()
      .catch(() => undefined)
      .finally(() => {
        this.#judging = undefined;
      });
    return this.#judging;
  }

  async #judgeSuspects(): Promise<void> {
    const asked = new Set<Page>();
    for (;;) {
      // An erasure passes from page to page, so all suspects of a batch are judged together.
      await this.#session.store.settled();
      const due = [...this.#store.pages.get().values()].filter((page) => !page.isJudged && !asked.has(page));
      if (due.length === 0) return;
      for (const page of due) asked.add(page);
      await this.#check(due, this.#session.signal);
    }
  }

  /** By chance, each page gets its turn even if the app never stays open for a second round. */
  async #checkAgain(round: AbortSignal): Promise<void> {
    if (!this.#session.queue.isReady()) return;
    const judged = [...this.#store.pages.get().values()].filter(({ isJudged, rows }) => isJudged && rows.length > 0);
    await this.#judge();
    if (judged.length > 0) await this.#check(sampleOf(judged, Math.random()), round);
  }

  async #check(pages: readonly Page[], signal: AbortSignal): Promise<void> {
    const verdicts = new Map<FormerRow, LossVerdict>();
    for (const page of pages) {
      const values = page.rows.map(({ value }) => value);
      const answers = await this.#ask(page, values, signal);
      for (const [place, row] of page.rows.entries()) if (answers[place]) verdicts.set(row, answers[place]);
    }
    await this.#change(() => judgedPages(this.#store.pages.get(), verdicts));
  }

  /** Halves a refused request, down to a row's bare id. @throws {RequestError} */
  async #ask(page: Page, rows: readonly FormerRow['value'][], signal: AbortSignal): Promise<readonly LossVerdict[]> {
    const { connection, user, store } = this.#session;
    const variables = { collection: page.collection, token: page.token, rows };
    const waiting = (error: RequestError) => isAboutContent(error) && raise(error);
    try {
      const options = { user, signal, waiting, token: store.copy.basedOn };
      type Data = { viewer: { lossVerdicts: readonly LossVerdict[] } };
      return (await connection.request<Data>(lossDocument, variables, options)).data.viewer.lossVerdicts;
    } catch (error) {
      const [first = {}] = rows;
      const isBare = rows.length === 1 && Object.keys(first).length === 1;
      if (isBare || !isAboutContent(error)) throw error;
      if (rows.length === 1) return await this.#ask(page, [{ _id: String(first._id) }], signal);
      const half = Math.ceil(rows.length / 2);
      const ofFirstHalf = await this.#ask(page, rows.slice(0, half), signal);
      return ofFirstHalf.concat(await this.#ask(page, rows.slice(half), signal));
    }
  }

  #change(changesNow: () => ReadonlyMap<string, Page | undefined>): Promise<void> {
    return this.#session.store.inTurn(async () => {
      const changes = changesNow();
      if (changes.size === 0) return;
      await this.#store.change(changes);
      this.#tellTabs('changed', { mustArrive: true });
    });
  }

  #show(): void {
    const pages = [...this.#store.pages.get()];
    this.#files.keepLost(new Map(pages.flatMap(([, page]) => filesOf(page))));
    const entries = pages.flatMap(([id, page]) => (page.isJudged ? this.#entryOf(id, page) : []));
    const shown = this.entries;
    if (entries.length !== shown.length || entries.some((entry, at) => entry !== shown[at])) this.entries = entries;
  }

  #entryOf(id: string, page: Page): LostRows {
    const entry = this.#entriesByPage.get(page) ?? {
      id,
      collection: page.collection,
      rows: page.rows.map((row) => ({ _id: idOf(row), before: row.value, after: row.after })),
      withheld: page.withheld ?? 0,
      files: [...new Map(filesOf(page)).keys()],
      dismiss: () => this.#change(() => new Map([[id, undefined]])),
    };
    this.#entriesByPage.set(page, entry);
    return entry;
  }
}

const filesOf = ({ rows }: Page) => rows.flatMap(({ attachments = {} }) => Object.entries(attachments));

/**
 * Asks the server which suspects a restore has really lost, and lists these rows for the app in `status.lost`.
 * Lost rows and their files stay until the app dismisses them, or a periodic check finds that they were erased, hidden
 * or written again.
 */

import { ignore } from '../../../common/ignore.ts';
import type { LossVerdict } from '../../../common/loss-verdicts.ts';
import { lossDocument } from '../../../common/sync-documents.ts';
import type { Connection } from '../../connection/connection.ts';
import { BlockedError, RequestError, raise } from '../../connection/request-error.ts';
import { inRounds } from '../../connection/rounds.ts';
import { anySignal } from '../../connection/signals.ts';
import type { User } from '../../connection/users.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';
import { idOf } from '../../sync/row-changes.ts';
import type { LostRows } from '../api/types.ts';
import type { DeviceStore } from '../rows/device-store.ts';
import { type FormerRow, filesOf, lostChannelOf, type Page } from '../rows/lost-pages.ts';
import type { LostStore } from '../rows/lost-store.ts';
import { noLostRows } from './no-lost-rows.ts';
import { judgedPages, sampleOf } from './verdicts.ts';

/** A firewall, a proxy or the server may refuse a request for what its rows contain. */
const isAboutContent = (error: unknown): boolean =>
  error instanceof BlockedError ||
  (error instanceof RequestError && ['PAYLOAD_TOO_LARGE', 'BAD_USER_INPUT'].includes(error.code));

export interface LostListContext {
  readonly connection: Connection;
  readonly user: User;
  readonly signal: AbortSignal;
  readonly store: Pick<DeviceStore, 'copy' | 'lost' | 'inTurn' | 'settled'>;
  /** The queue is ready only in the leader. */
  readonly queue: { isReady(): boolean };
}

export class LostList {
  /** Changes only in a task of the `DeviceStore`. */
  entries: readonly LostRows[] = noLostRows;
  readonly #context: LostListContext;
  readonly #store: LostStore;
  readonly #tellTabs: TellTabs<'changed'>;
  readonly #entriesByPage = new WeakMap<Page, LostRows>();
  /** Undefined unless the server is being asked. */
  #judging: Promise<void> | undefined;

  /** @param name names the channel, so it must be the same in all tabs of the store */
  constructor(context: LostListContext, name: string) {
    const { store, connection } = context;
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([context.signal]);
    this.#context = context;
    this.#store = store.lost;
    this.#tellTabs = joinTabs(lostChannelOf(name), () => void store.inTurn(() => store.lost.load()), signal);
    inRounds(connection, (round) => this.#checkAgain(round), signal);
  }

  /** Call it in a task of the `DeviceStore`. */
  async open(): Promise<this> {
    const follow = () => {
      this.#show();
      if (this.#context.queue.isReady()) void this.#judge();
    };
    // Another tab may have changed the pages while this code was loading.
    await this.#store.load().catch(ignore);
    this.#store.pages.subscribe(follow);
    follow();
    return this;
  }

  /** Resolves once all suspects are judged, or a request has failed. The next periodic check then tries again. */
  async settled(): Promise<void> {
    await this.#judge();
  }

  #judge(): Promise<void> {
    this.#judging ??= this.#judgeSuspects()
      .catch(ignore)
      .finally(() => {
        this.#judging = undefined;
      });
    return this.#judging;
  }

  async #judgeSuspects(): Promise<void> {
    const asked = new Set<Page>();
    for (;;) {
      // An erased row may own rows in other pages, so all suspects of a batch are judged together.
      await this.#context.store.settled();
      const due = [...this.#store.pages.get().values()].filter((page) => !page.isJudged && !asked.has(page));
      if (due.length === 0) return;
      for (const page of due) asked.add(page);
      await this.#check(due, this.#context.signal);
    }
  }

  /** The sample is random, so that each page gets its turn even if the app never stays open for a second check. */
  async #checkAgain(round: AbortSignal): Promise<void> {
    if (!this.#context.queue.isReady()) return;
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

  /** Splits a refused request in halves, and at last sends only a row's id. @throws {RequestError} */
  async #ask(page: Page, rows: readonly FormerRow['value'][], signal: AbortSignal): Promise<readonly LossVerdict[]> {
    const { connection, user, store } = this.#context;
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
    return this.#context.store.inTurn(async () => {
      const changes = changesNow();
      if (changes.size === 0) return;
      await this.#store.change(changes);
      this.#tellTabs('changed', { mustArrive: true });
    });
  }

  #show(): void {
    const pages = [...this.#store.pages.get()];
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

/** Gathers the hub's pages until they make a refresh, and appends that. */

import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { type DocumentName, keyOf, type Numbers } from '../../crdt/delta.ts';
import { showsSame } from '../../crdt/document.ts';
import { type Head, noOthers, type Origin } from '../../crdt/version.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { retainedBytes } from '../../state/prefix/retained-bytes.ts';
import type { OwnSite } from '../connection/site.ts';
import type { Wire } from '../connection/wire.ts';
import type { ListedDocument, Message } from '../messages.ts';
import { withAnswers } from '../questions.ts';
import type { Settings } from '../records.ts';
import { hubRequestsCollection } from '../requests/request-records.ts';
import type { Comparison } from './comparison.ts';
import { dropsOf } from './dropping.ts';
import { IncomingMarks } from './incoming-marks.ts';
import { LossAudit } from './loss-audit.ts';
import { Owed } from './owed.ts';
import type { Refreshes } from './refreshes.ts';
import { changedLosses } from './stored-numbers.ts';

export interface IncomingParts {
  readonly site: OwnSite;
  readonly prefix: Prefix;
  readonly wire: Wire;
  readonly refreshes: Refreshes;
  /** The hash of the scope. */
  readonly scope: string;
  /** Collections of the scope that stay local. */
  readonly heldBack: ReadonlySet<string>;
  readonly isLossAccepted: () => boolean;
}

/** What the refresh after a comparison sets. */
export interface Compared {
  readonly comparison: Comparison;
  readonly settings: Partial<Settings>;
  /** The hub's numbers of the origins whose lost writes an operator has accepted (S15). */
  readonly lowered: Numbers;
}

const bytesOf = ({ listed }: ListedDocument) => (typeof listed === 'string' ? 0 : retainedBytes(listed, undefined));

export class Incoming {
  readonly #parts: IncomingParts;
  #documents = new Map<string, ListedDocument>();
  #bytes = 0;
  /** Those documents in `__incoming` that may be owed. */
  readonly #storedKeys = new Set<string>();
  readonly #owed: Owed;
  /** The hub's numbers of the spoke's origins that differ from those in the log. */
  #confirmed: Map<Origin, number>;
  /**
   * The cursor's numbers from all pages since the last refresh (S37). Only the first page of a connection can have all
   * origins.
   */
  #atCursor = { isWhole: false, numbers: new Map<string, number>() };
  /** The hub's answers about tokens, by question (S19). */
  readonly #answers = new Map<string, boolean>();
  #marks = new IncomingMarks();
  /** Undefined unless the last page had an end. */
  #cursor: Head | undefined;
  #differences = 0;
  /** The next refresh waits until the hub has confirmed the record of the backlog with this count. */
  #awaitedCount = 0;
  compared: Compared | undefined;
  /** S37. Inspects the pages of the next refresh. */
  audit: LossAudit | undefined;
  /** While it is set, pages are only gathered. */
  isHeld = false;
  /** The number of pages that had an end. */
  ends = 0;
  /** Whether a refresh of this connection is in place. */
  hasRefreshed = false;

  constructor(parts: IncomingParts) {
    this.#parts = parts;
    this.#owed = new Owed(parts.prefix.hub, parts.wire);
    // The first page with an end has all numbers that the hub knows.
    this.#confirmed = new Map([...parts.prefix.hub.numbers('confirmed').keys()].map((origin) => [origin, 0]));
  }

  /** While it does, further writes would make further documents owed. */
  get waitsForOwed(): boolean {
    return this.#owed.isMissing;
  }

  /** S37. Whether the pages so far would bring something back that no operator has accepted. */
  get revives(): boolean {
    return this.audit?.problem !== undefined && !this.#parts.isLossAccepted();
  }

  async add({ untouched, end, atCursor, marks, ...page }: Message<'page'>): Promise<void> {
    const { site, heldBack } = this.#parts;
    const documents = page.documents.filter(({ collection }) => !heldBack.has(collection));
    const sizes = documents.map(bytesOf);
    const pageBytes = sizes.reduce((sum, bytes) => sum + bytes, 0);
    // Two refreshes are better than a large one, for which requests would wait.
    if (!this.#hasRoom(documents.length, pageBytes)) await this.finish();
    if (this.audit) await site.turns.inBackground(this.audit.inspect(documents));
    await this.#awaitSecondRuns(documents);
    if (untouched.length > 0) await this.#countDifferences(documents, untouched);
    for (const [index, document] of documents.entries()) {
      const [key, bytes = 0] = [keyOf(document), sizes[index]];
      if (!this.#hasRoom(1, bytes)) await this.#putAway();
      this.#bytes += bytes;
      this.#documents.set(key, document);
      this.#owed.came(key);
    }
    this.#owed.ask();
    this.#cursor = end?.cursor;
    if (end) this.ends += 1;
    if (end && marks) this.#marks.add(marks, end.cursor);
    for (const [origin, number] of end?.confirmed ?? []) this.#confirmed.set(origin, number);
    for (const { question, isReached } of end?.answers ?? []) this.#answers.set(question, isReached);
    const { numbers } = this.#atCursor;
    if (atCursor?.isWhole) this.#atCursor.isWhole = true;
    for (const [alias, number] of atCursor?.numbers ?? [])
      numbers.set(alias, Math.max(number, numbers.get(alias) ?? 0));
  }

  /** Appends a refresh, if the pages so far make one. */
  async finish(): Promise<void> {
    const { site, prefix, wire, refreshes, scope } = this.#parts;
    const { hub } = prefix;
    const head = this.#cursor;
    if (head === undefined || this.waitsForOwed || this.isHeld || this.revives) return;
    const confirmed = new Map([...this.#confirmed].filter(([origin, at]) => at !== hub.number('confirmed', origin)));
    const checked = new Map([...confirmed.keys()].map((origin) => [origin, hub.number('previous', origin)]));
    if (this.#replaysTooMuch(confirmed) || this.#isUnconfirmed(this.#awaitedCount, confirmed)) return;
    await site.turns.inBackground(this.#owed.find(confirmed, (document) => this.#has(document)));
    if (this.waitsForOwed) return this.#owed.ask();
    if (hub.settings.stored > 0) await this.#putAway();
    const { stored } = hub.settings;
    const drops = dropsOf(hub, site.timers.now(), confirmed);
    const cursor = [head.log, head.position, head.mark, scope] as const;
    const placing = stored > 0 ? ([0, stored] as const) : null;
    const compared = this.compared && { ...this.compared.settings, differences: this.#differences };
    const keptAnswers = compared?.answers ?? hub.settings.answers;
    const answered = this.#answers.size > 0 && { answers: withAnswers(keptAnswers, this.#answers) };
    const lowered = this.compared?.lowered ?? noOthers;
    // Under other filters, a returning write may be new to the spoke.
    const forgetsAll = this.audit === undefined || this.#parts.isLossAccepted() || hub.settings.cursor?.[3] !== scope;
    const losses = await site.turns.inBackground(
      changedLosses(prefix, this.#atCursor, forgetsAll ? 'all' : [...lowered.keys()]),
    );
    const marks = this.#marks.changeOf(prefix, head);
    wire.check();
    await refreshes.append({
      documents: [...this.#documents.values(), ...drops.documents, ...losses, ...marks.documents],
      settings: {
        ...compared,
        ...drops.settings,
        ...marks.settings,
        ...answered,
        cursor,
        ...(placing && { placing, stored: 0 }),
      },
      ...{ confirmed, checked, lowered, atCursor: this.#atCursor },
    });
    await refreshes.place();
    this.hasRefreshed = true;
    this.#awaitedCount = 0;
    this.audit = LossAudit.of(prefix);
    [this.#documents, this.#bytes, this.#confirmed] = [new Map(), 0, new Map()];
    [this.#cursor, this.compared] = [undefined, undefined];
    this.#atCursor = { isWhole: false, numbers: new Map() };
    this.#marks = new IncomingMarks();
    this.#answers.clear();
    this.#storedKeys.clear();
    this.#owed.everMissing.clear();
  }

  #hasRoom(documents: number, bytes: number): boolean {
    const { refreshDocuments, refreshBytes } = siteLimits;
    return this.#documents.size + documents <= refreshDocuments && this.#bytes + bytes <= refreshBytes;
  }

  #has(document: DocumentName): boolean {
    const key = keyOf(document);
    return this.#documents.has(key) || this.#storedKeys.has(key) || !!this.compared?.comparison.isStored(document);
  }

  /** A first refresh never waits: the spoke is not ready without it. */
  #replaysTooMuch(confirmed: Numbers): boolean {
    const { hub } = this.#parts.prefix;
    return hub.cursor !== undefined && this.#isUnconfirmed(hub.newest - siteLimits.replayedTransactions, confirmed);
  }

  #isUnconfirmed(count: number, confirmed: Numbers): boolean {
    const { hub } = this.#parts.prefix;
    const record = hub.record(count);
    if (!record) return false;
    const { origin, number } = record.delta;
    return number > (confirmed.get(origin) ?? hub.number('confirmed', origin));
  }

  /**
   * A page may bring the hub's run of a request that has run here too. Replayed on top of it, the backlog would
   * count that request twice, and its later writes would miss the hub's entries.
   */
  async #awaitSecondRuns(documents: readonly ListedDocument[]): Promise<void> {
    const { site, prefix } = this.#parts;
    const { hub, unsettled } = prefix;
    const requests = documents.filter(({ collection }) => collection === hubRequestsCollection);
    if (requests.length === 0 || hub.settled === hub.newest) return;
    await site.turns.inBackground(unsettled.reach(hub, hub.settled));
    if (requests.some(({ id }) => unsettled.countOfKey(id) > hub.settled)) this.#awaitedCount = hub.newest;
  }

  /** @returns whether a record that is not settled writes to a document */
  async #unsettledWrites(): Promise<(document: DocumentName) => boolean> {
    const { site, prefix } = this.#parts;
    const { hub, unsettled } = prefix;
    await site.turns.inBackground(unsettled.reach(hub, hub.settled));
    const [{ touches }, { settled }] = [unsettled, hub];
    return (document) => (touches(document).at(-1)?.[0] ?? 0) > settled;
  }

  /** S10. If neither site has written to a document since the cursor, only a fault can have made it differ. */
  async #countDifferences(documents: readonly ListedDocument[], untouched: readonly DocumentName[]): Promise<void> {
    const keys = new Set(untouched.map(keyOf));
    const own = this.#parts.prefix.documents;
    const differing = documents.filter(
      ({ collection, id, listed }) =>
        keys.has(keyOf({ collection, id })) &&
        !showsSame(own.peek(collection, id), typeof listed === 'string' ? undefined : listed),
    );
    const isWritten = await this.#unsettledWrites();
    this.#differences += differing.filter((document) => !isWritten(document)).length;
  }

  async #putAway(): Promise<void> {
    const { prefix, wire, refreshes } = this.#parts;
    const { everMissing } = this.#owed;
    const documents = [...this.#documents.values()];
    if (documents.length === 0) return;
    [this.#documents, this.#bytes] = [new Map(), 0];
    wire.check();
    // Nobody reads a spoke before its first refresh, so its documents go to their places at once.
    const { cursor, stored } = prefix.hub.settings;
    if (!cursor && stored === 0 && everMissing.size === 0) return refreshes.append({ documents });
    const isWritten = await this.#unsettledWrites();
    for (const document of documents)
      if (isWritten(document) || everMissing.has(keyOf(document))) this.#storedKeys.add(keyOf(document));
    await refreshes.store(documents);
  }
}

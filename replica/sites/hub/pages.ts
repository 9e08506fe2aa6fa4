/** S10. The documents that a spoke must get, and the pages in which they go there. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { type DocumentName, keyOf } from '../../crdt/delta.ts';
import type { Head, Origin, Position } from '../../crdt/version.ts';
import type { Turns } from '../../environment/turns.ts';
import { packMarks } from '../../log/mark-block.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { retainedBytes } from '../../state/prefix/retained-bytes.ts';
import { attachmentsCollection } from '../../values/collections.ts';
import { Unanswered } from '../connection/unanswered.ts';
import type { Wire } from '../connection/wire.ts';
import type { ListedDocument, PageMarks } from '../messages.ts';
import type { SpokeAttachments } from './attachments.ts';
import type { Scope } from './scope.ts';
import { ScopeWriters } from './scope-writers.ts';

export class Pages {
  readonly writers: ScopeWriters;
  readonly #prefix: Prefix;
  readonly #scope: Scope;
  readonly #attachments: SpokeAttachments;
  readonly #wire: Wire;
  readonly #turns: Turns;
  readonly #waiting = new Map<string, DocumentName>();
  /** The numbers of the spoke's origins that have changed since it was last told. */
  #confirmed = new Map<Origin, number>();
  /** Since the last page that had a document. */
  readonly #sentRecords = new Set<string>();
  /** The answers for the spoke's questions about tokens, by question (S19). */
  readonly #answers = new Map<string, boolean>();
  readonly #unread = new Unanswered();
  #isEndDue = false;
  #toldUpTo: Head | undefined;
  isFollowed = false;
  /** The position of the cursor at which the connection has continued. */
  continuedAt: Position | undefined;
  /** The position up to which the spoke has the chain hashes of this history (S19). Undefined if it wants none. */
  marksUpTo: Position | 'none' | undefined;

  constructor(prefix: Prefix, scope: Scope, attachments: SpokeAttachments, wire: Wire, turns: Turns) {
    this.writers = new ScopeWriters(scope.spoke);
    this.#prefix = prefix;
    this.#scope = scope;
    this.#attachments = attachments;
    this.#wire = wire;
    this.#turns = turns;
  }

  get size(): number {
    return this.#waiting.size;
  }

  add({ collection, id }: DocumentName): void {
    const name = { collection, id };
    this.#waiting.set(keyOf(name), name);
    if (this.size > siteLimits.waitingDocuments) this.#wire.end('the spoke reads too slowly, and will compare');
    this.#changed();
  }

  confirm(origin: Origin, number: number): void {
    this.#confirmed.set(origin, number);
    this.#changed();
  }

  answer(question: string, isReached: boolean): void {
    if (this.#answers.size < siteLimits.answers) this.#answers.set(question, isReached);
    this.#changed();
  }

  /** From now on, the last of the waiting documents go with the hub's head. */
  follow(): void {
    this.isFollowed = true;
    this.#changed();
  }

  /** Keeps the spoke's cursor within the hub's recent history. */
  moveCursor(): void {
    if (this.#toldUpTo !== this.#prefix.head) this.#changed();
  }

  taken(messages: number): void {
    for (let left = messages; left > 0; left -= 1)
      if (!this.#unread.answered()) this.#wire.fail('the spoke took a page that was never sent');
    this.#wire.wake();
  }

  /** Waits until the spoke takes further bytes. */
  hasRoom(): Promise<void> {
    return this.#wire.until(() => this.#maySend && this.size < siteLimits.pageDocuments);
  }

  noteSent(bytes: number): void {
    this.#unread.add(bytes);
  }

  get #maySend(): boolean {
    return this.#unread.bytes < siteLimits.unreadBytes && this.#unread.size < siteLimits.unreadMessages;
  }

  /** Runs until the connection ends. */
  async send(): Promise<void> {
    const hasWork = () => this.size > 0 || (this.isFollowed && this.#isEndDue);
    for (;;) {
      await this.#wire.until(() => hasWork() && this.#maySend);
      // The changes of one turn go together, and the writer's client gets its answer first.
      await this.#turns.later('background');
      this.#sendPage();
      this.#wire.wake();
    }
  }

  /** The page and its end are of one turn, so of one state. */
  #sendPage(): void {
    const documents: ListedDocument[] = [];
    const untouched: DocumentName[] = [];
    let bytes = 0;
    const isFull = () => documents.length >= siteLimits.pageDocuments || bytes >= siteLimits.pageBytes;
    let hasDocument = false;
    page: for (const [key, name] of this.#waiting) {
      if (isFull()) break;
      const listed = this.#scope.listed(name, () =>
        this.#prefix.documents.peek(this.#scope.sourceOf(name.collection), name.id),
      );
      if (typeof listed === 'object') {
        // The records of attachments go before their document, so no reader finds an attachment without its record
        // (S21). They may fill many pages.
        for (const [id, record] of this.#attachments.recordsIn(name, listed, this.#sentRecords)) {
          if (isFull()) break page;
          this.#sentRecords.add(id);
          bytes += retainedBytes(record, undefined);
          documents.push({ collection: attachmentsCollection, id, listed: record });
        }
        bytes += retainedBytes(listed, undefined);
      }
      documents.push({ ...name, listed });
      if (this.#isUntouched(name)) untouched.push(name);
      this.#waiting.delete(key);
      hasDocument = true;
    }
    if (hasDocument) this.#sentRecords.clear();
    const isLast = this.isFollowed && this.size === 0;
    const answers = Array.from(this.#answers, ([question, isReached]) => ({ question, isReached }));
    const end = isLast ? { cursor: this.#prefix.head, confirmed: this.#confirmed, answers } : undefined;
    if (end) this.#answers.clear();
    const knowsWriters = this.continuedAt !== undefined || this.#toldUpTo !== undefined;
    const atCursor = end && this.writers.take(knowsWriters ? undefined : this.#prefix.origins);
    const marks = end && this.#takeMarks();
    this.noteSent(this.#wire.send({ kind: 'page', documents, untouched, end, atCursor, marks }));
    if (end) [this.#confirmed, this.#isEndDue, this.#toldUpTo] = [new Map(), false, end.cursor];
  }

  #takeMarks(): PageMarks | undefined {
    const { marksUpTo } = this;
    if (marksUpTo === undefined) return undefined;
    const { head, storedMarks } = this.#prefix;
    const after = Math.max(marksUpTo === 'none' ? 0 : marksUpTo, head.position - siteLimits.pageMarks);
    this.marksUpTo = head.position;
    return { after, continues: after === marksUpTo, bytes: packMarks(storedMarks.last(head.position - after)) };
  }

  #isUntouched({ collection, id }: DocumentName): boolean {
    if (this.continuedAt === undefined || this.#toldUpTo || !this.#scope.get(collection)) return false;
    return (this.#prefix.touchOf(this.#scope.sourceOf(collection), id) ?? 0) <= this.continuedAt;
  }

  #changed(): void {
    this.#isEndDue = true;
    this.#wire.wake();
  }
}

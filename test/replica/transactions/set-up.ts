import { StoreUnavailableError } from '../../../common/errors.ts';
import { HybridClock } from '../../../replica/crdt/clock.ts';
import type { StagedTransaction } from '../../../replica/history/staged.ts';
import type { Eviction } from '../../../replica/log/journal.ts';
import { Standing } from '../../../replica/readers/standing.ts';
import type { CommitQueue } from '../../../replica/transactions/commit-queue.ts';
import { IdempotentRequests } from '../../../replica/transactions/idempotent-requests.ts';
import { SiteOrder } from '../../../replica/transactions/site-order.ts';
import { Transactions } from '../../../replica/transactions/transactions.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import { Inside, TestJournal, TestSite, write } from '../sync/inside.ts';

export const me = 'a.aaaaaaaa';
export const other = 'b.bbbbbbbb';

/** A commit queue that answers when the test says so. */
class Queue implements CommitQueue {
  numbers = new Map<string, number>();
  lastNumber = 0;
  withdrawnCount = 0;
  readonly pushed: StagedTransaction[] = [];
  isOpen = true;
  answers = 0;
  fails: Error | undefined;

  checkOpen(): void {
    if (!this.isOpen) throw new StoreUnavailableError('this replica is stopping');
  }
  async push(transaction: StagedTransaction): Promise<string> {
    this.pushed.push(transaction);
    this.lastNumber = transaction.number;
    if (this.fails !== undefined) throw this.fails;
    this.answers += 1;
    return `answer ${this.answers}`;
  }
  async settled(): Promise<string | undefined> {
    return this.pushed.length > 0 ? 'settled' : undefined;
  }
}

class EvictingJournal extends TestJournal {
  readonly saved: Eviction[] = [];
  override async saveEvictions(added: readonly Eviction[]): Promise<void> {
    if (this.isFull) throw new StoreUnavailableError('no space left on device');
    this.saved.push(...added);
  }
}

export function setUp({ lastNumber = 0, appliedDocuments = 1_000 } = {}, stepsPerTurn?: number) {
  const site = new TestSite(stepsPerTurn);
  const inside = new Inside(site).open();
  const queue = new Queue();
  const journal = new EvictingJournal();
  const clock = new HybridClock(() => site.timers.now(), 60_000);
  const { state } = inside;
  const random = (bytes: number) => Buffer.alloc(bytes, 7);
  const waiters = { wait: async () => {} };
  const idempotent = new IdempotentRequests({
    state,
    waiters,
    hidden: inside.unsent,
  });
  const transactions = new Transactions({
    hubCollections: () => undefined,
    ...{ state, queue, journal, clock, random, lastNumber, idempotent, appliedDocuments },
    order: new SiteOrder({ state, link: inside.link, timers: site.timers, newOrigin: () => 'a.cccccccc' }),
    format: { ask: () => 'written' },
    standing: new Standing(state, inside.link),
    timers: site.timers,
    origin: me,
    turns: site.turns,
  });
  /** Begins a transaction that writes `n` of a document. */
  const upsert = (n: number, id = 'vw') => {
    const transaction = transactions.begin();
    transaction.request((writer) => writer.upsert('cars', id, objectFromJson({ n }, 'document'), 'MERGE', noCounter));
    return transaction;
  };
  /** Stages another write of this replica. */
  const stage = (n: number, id = 'vw') => {
    const staged = write(me, n, { id });
    inside.state.staging.add(staged);
    queue.pushed.push(staged);
    queue.lastNumber = n;
    queue.numbers.set(me, n);
  };
  return { site, inside, queue, journal, transactions, upsert, stage };
}

export const noCounter = () => false;

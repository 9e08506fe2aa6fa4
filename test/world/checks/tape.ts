/** Records the entries that replicas apply, in every history of the log, and the ways by which they reach a verdict. */
import type { Head } from '../../../replica/crdt/version.ts';
import type { Steps } from '../../../replica/environment/turns.ts';
import { isAncestor } from '../../../replica/history/closed-logs.ts';
import { markAtStart } from '../../../replica/log/entry.ts';
import type { ClosedLog } from '../../../replica/log/snapshots.ts';
import { EarlierInEntry } from '../../../replica/state/prefix/judging.ts';
import { Prefix, type PreparedEntry } from '../../../replica/state/prefix/prefix.ts';
import { Summaries } from '../../../replica/state/prefix/summaries.ts';
import { ChunkLabels } from '../../../replica/sync/snapshots/chunk-labels.ts';
import type { Fault } from '../model/journal.ts';
import type { World } from '../world.ts';
import type { Logged } from './judge.ts';

interface Entry {
  /** The chain hash before it. */
  readonly before: string;
  readonly transactions: readonly Logged[];
}

export class Tape {
  readonly faults: Fault[] = [];
  readonly effects: string[] = [];
  /** By the chain hash after them. A healed log begins with an empty one, which leads to the healer's history. */
  readonly #entries = new Map<string, Entry>();
  readonly #world: World;
  #isJudging = false;

  constructor(world: World) {
    this.#world = world;
    const tape = this;
    const { prepare } = Prefix.prototype;
    const { fails } = EarlierInEntry.prototype;
    const { in: summaryIn } = Summaries.prototype;
    const { coversAny } = ChunkLabels.prototype;
    world.replacements.set(Prefix.prototype, {
      *prepare(this: Prefix, ...values: Parameters<typeof prepare>) {
        const prepared = yield* prepare.apply(this, values);
        tape.#record(this, prepared);
        return prepared;
      },
    });
    world.replacements.set(EarlierInEntry.prototype, {
      fails(this: EarlierInEntry, ...values: Parameters<typeof fails>) {
        return tape.#judging(fails.apply(this, values));
      },
    });
    world.replacements.set(Summaries.prototype, {
      in(this: Summaries, ...values: Parameters<typeof summaryIn>) {
        if (tape.#isJudging) tape.effects.push('verdict from the whole state');
        return summaryIn.apply(this, values);
      },
    });
    world.replacements.set(ChunkLabels.prototype, {
      coversAny(this: ChunkLabels, position: number) {
        const isCovered = coversAny.call(this, position);
        if (isCovered) tape.effects.push('verdict from a snapshot');
        return isCovered;
      },
    });
  }

  /** The transactions that lead to a head, oldest first, through all logs that have grown from each other. */
  historyOf({ log, mark }: Head, closedLogs: readonly ClosedLog[] = []): readonly Logged[] {
    this.#link(log, closedLogs);
    return this.#historyAt(mark);
  }

  #historyAt(mark: string): readonly Logged[] {
    const entries: Entry[] = [];
    for (let entry = this.#entries.get(mark); entry; entry = this.#entries.get(entry.before)) entries.push(entry);
    return entries.reverse().flatMap(({ transactions }) => transactions);
  }

  /** @see Evidence.tape */
  historyUpTo(name: string): readonly Logged[] {
    const isIt = (logged: Logged) => logged.name === name && !logged.isVoid;
    const [mark] = this.#entries.entries().find(([, { transactions }]) => transactions.some(isIt)) ?? [];
    const history = mark === undefined ? [] : this.#historyAt(mark);
    return history.slice(0, history.findLastIndex(isIt) + 1);
  }

  /** Marks the steps of a verdict, between which other work runs. */
  *#judging<Result>(steps: Steps<Result>): Steps<Result> {
    for (;;) {
      this.#isJudging = true;
      const step = steps.next();
      this.#isJudging = false;
      if (step.done) return step.value;
      yield step.value;
    }
  }

  #link(log: string, closedLogs: readonly ClosedLog[]): void {
    const ancestors = closedLogs.filter(isAncestor);
    for (const [index, { marks }] of ancestors.entries()) {
      const start = markAtStart(ancestors[index + 1]?.log ?? log);
      this.#entries.set(start, { before: marks[0]?.mark ?? '', transactions: [] });
    }
  }

  #record({ closedLogs }: Prefix, { entry, transactions: prepared }: PreparedEntry): void {
    this.#link(entry.log, closedLogs);
    const transactions = prepared.map(({ delta: { origin, number, operations, conditions }, isVoid }) => ({
      name: `${origin} ${number}`,
      documents: operations.map(({ collection, id }) => `${collection}/${id}`),
      isConditional: conditions !== undefined,
      isVoid,
    }));
    const known = this.#entries.get(entry.mark)?.transactions;
    if (known === undefined) this.#add(entry.mark, { before: entry.before, transactions }, entry.first);
    for (const [index, { name, documents, isVoid }] of transactions.entries())
      if (known && known[index]?.isVoid !== isVoid)
        this.faults.push({ kind: 'verdicts differ', text: `only some replicas void ${name}, of ${documents}` });
  }

  #add(mark: string, entry: Entry, first: number): void {
    this.#entries.set(mark, entry);
    for (const [index, { name, documents, isVoid }] of entry.transactions.entries()) {
      this.#world.trace.add('* log', () => `${first + index}: ${name} ${isVoid ? 'is void' : 'counts'}: ${documents}`);
      if (isVoid) this.effects.push('void transaction');
    }
  }
}

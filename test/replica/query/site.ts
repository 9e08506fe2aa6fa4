/**
 * Replicas of one site without I/O: the real states, and an array as the log. Every kind of change to a replica's
 * state occurs here.
 */

import { TidelineError } from '../../../common/errors.ts';
import { type Head, noOthers } from '../../../replica/crdt/version.ts';
import { atOnce } from '../../../replica/environment/turns.ts';
import type { StagedTransaction } from '../../../replica/history/staged.ts';
import { makeEntry, markAtStart } from '../../../replica/log/entry.ts';
import type { LogEntry } from '../../../replica/log/log.ts';
import type { Prefix } from '../../../replica/state/prefix/prefix.ts';
import type { PrefixDocuments } from '../../../replica/state/prefix/prefix-documents.ts';
import { ReplicaState } from '../../../replica/state/state.ts';
import type { TableChange } from '../../../replica/table/table.ts';
import type { EarlierWrite } from '../../../replica/transaction.ts';
import { ClientSight } from '../../../replica/transactions/client-sight.ts';
import { PrivateView } from '../../../replica/transactions/private-view.ts';
import { batchOf } from '../encoders.ts';
import { giveAll, type PrefixContents, prefixAt, settle } from '../prefixes.ts';

export type SiteStep =
  /** Appends the unsent transactions. They come back when the replica follows the log. */
  | { readonly kind: 'send' }
  | { readonly kind: 'follow'; readonly entries: number }
  /** `cutOff` journals the pending transactions, and nothing is sent until `reach`. */
  | { readonly kind: 'cutOff' | 'reach' }
  /** Refuses the pending transactions that were never sent. */
  | { readonly kind: 'refuse' }
  /** Loads another state, and replaces the present one by it. */
  | { readonly kind: 'load' }
  /** Begins to write the prefix to its table, or ends that. */
  | { readonly kind: 'keep'; readonly isWritten: boolean };

const log = 'log';
const start: Head = { log, position: 0, mark: markAtStart(log) };

interface Unsent {
  readonly transaction: StagedTransaction;
  isJournaled: boolean;
  isSent: boolean;
}

export class Site {
  readonly log: LogEntry[] = [];
  time = 1;
}

/** Lets all replicas send everything, and follow the log to its end. */
export function settleAll(site: Site, replicas: readonly { step(step: SiteStep): void }[]): void {
  for (const replica of replicas) for (const kind of ['reach', 'send'] as const) replica.step({ kind });
  for (const replica of replicas) replica.step({ kind: 'follow', entries: site.log.length });
}

export class SiteReplica {
  readonly state: ReplicaState;
  readonly #site: Site;
  readonly #origin: string;
  readonly #contents: PrefixContents;
  #unsent: Unsent[] = [];
  #number = 0;
  #isCutOff = false;
  #writing: { readonly documents: PrefixDocuments; readonly change: TableChange } | undefined;

  constructor(site: Site, origin: string, contents: PrefixContents) {
    this.#site = site;
    this.#origin = origin;
    this.#contents = contents;
    this.state = new ReplicaState({ prefix: prefixAt(start, contents), now: () => 0, viewMilliseconds: 1 });
  }

  step(step: SiteStep): void {
    switch (step.kind) {
      case 'send':
        this.#send();
        break;
      case 'follow':
        this.#follow(step.entries);
        break;
      case 'cutOff':
        this.#isCutOff = true;
        for (const unsent of this.#unsent) this.#journal(unsent);
        break;
      case 'reach':
        this.#isCutOff = false;
        break;
      case 'refuse':
        for (const { transaction } of this.#unsent.filter(isRefusable)) this.state.unstage(transaction);
        this.#unsent = this.#unsent.filter((unsent) => !isRefusable(unsent));
        break;
      case 'load':
        this.loadBeside().swap(true);
        break;
      case 'keep':
        this.#keep(step.isWritten);
        break;
    }
  }

  /** Does one transaction. */
  write(requests: (view: PrivateView) => void, made?: EarlierWrite): void {
    this.#number += 1;
    this.#site.time += 1;
    const base = this.state.staging.views.open('');
    const name = { origin: this.#origin, number: this.#number, time: this.#site.time * 1024 };
    const sight = made && new ClientSight(made, this.state.prefix, { places: () => true });
    const view = new PrivateView(base, name, { sight });
    try {
      requests(view);
    } catch (error) {
      // If one request fails, the whole transaction is dropped.
      if (!(error instanceof TidelineError)) throw error;
      base.close();
      return;
    }
    const [operations, evictions] = [atOnce(view.checkedOperations()), view.evictions()];
    base.close();
    if (operations.length > 0) {
      const { head, origins } = this.state.prefix;
      const numberBefore = this.#unsent.at(-1)?.transaction.number ?? origins.get(this.#origin) ?? 0;
      const context = { log, position: head.position, numberBefore, others: noOthers };
      const { number, time } = name;
      const delta = { origin: this.#origin, number, context, time, operations, earlier: view.earlier };
      const bytes = new Uint8Array();
      const transaction = { origin: this.#origin, number, numberBefore, bytes, context: head, delta };
      const unsent = { transaction, isJournaled: false, isSent: false };
      this.state.staging.add(transaction);
      this.#unsent.push(unsent);
      if (this.#isCutOff) this.#journal(unsent);
    }
    // Only the first step: the indexes must be right without the others.
    this.state.evict(evictions).next();
  }

  #journal(unsent: Unsent): void {
    if (!unsent.isJournaled) this.state.journal(unsent.transaction, true);
    unsent.isJournaled = true;
  }

  #send(): void {
    if (this.#isCutOff) return;
    const sent = this.#unsent.filter(({ isSent }) => !isSent);
    for (const unsent of sent) unsent.isSent = true;
    const offers = sent.map(({ transaction: { delta } }) => ({ delta, isOverdue: false }));
    const { shared, transactions } = batchOf(log, offers);
    const [first, ...others] = transactions;
    if (first === undefined) return;
    const { last, mark } = this.#site.log.at(-1) ?? { last: 0, mark: start.mark };
    this.#site.log.push(makeEntry(log, last, mark, shared, [first, ...others]));
  }

  #follow(entries: number): void {
    const { position } = this.state.prefix.head;
    for (const entry of this.#site.log.filter(({ last }) => last > position).slice(0, entries)) {
      for (const transaction of atOnce(this.state.prefix.prepare(entry)).transactions) {
        const { origin, number } = transaction.delta;
        const own = origin === this.#origin ? this.#take(number) : undefined;
        const at = { log, position: transaction.position, mark: entry.mark };
        this.state.apply(transaction, at, own?.transaction);
      }
      this.state.prefix.advance(entry);
    }
  }

  #take(number: number): Unsent | undefined {
    const own = this.#unsent.find(({ transaction }) => transaction.number === number);
    this.#unsent = this.#unsent.filter((unsent) => unsent !== own);
    return own;
  }

  /**
   * Loads the state at the end of the log. `swap` replaces the present one by it, with or without a
   * list of the changes.
   */
  loadBeside(): { readonly prefix: Prefix; swap(isListed: boolean): void } {
    const { position } = this.state.prefix.head;
    const loaded = prefixAt(start, this.#contents);
    const changed: [string, string][] = [];
    for (const entry of this.#site.log) {
      for (const transaction of atOnce(loaded.prepare(entry)).transactions) {
        loaded.put(transaction);
        if (transaction.position <= position) continue;
        for (const { collection, id } of transaction.delta.operations) changed.push([collection, id]);
      }
      loaded.advance(entry);
    }
    return { prefix: loaded, swap: (isListed) => this.#swap(loaded, isListed ? changed : undefined) };
  }

  #swap(loaded: Prefix, changed: readonly [string, string][] | undefined): void {
    const last = loaded.origins.get(this.#origin) ?? 0;
    this.#unsent = this.#unsent.filter(({ transaction }) => transaction.number > last);
    const waiting = (isJournaled: boolean) =>
      this.#unsent.filter((unsent) => unsent.isJournaled === isJournaled).map(({ transaction }) => transaction);
    const next = { prefix: loaded, journaled: waiting(true), pending: waiting(false) };
    if (changed === undefined) this.state.replace(next);
    else this.state.swap(next, changed);
  }

  #keep(isWritten: boolean): void {
    const { documents } = this.state.prefix;
    if (this.#writing?.documents !== documents) this.#writing = { documents, change: giveAll(documents) };
    else {
      if (isWritten) void documents.table.write(this.#writing.change);
      settle(documents, isWritten);
      this.#writing = undefined;
    }
  }
}

const isRefusable = ({ isSent, isJournaled }: Unsent): boolean => !isSent && !isJournaled;

/**
 * Takes requests to forget, and does this replica's part of them. Each step may be repeated, and only the last step
 * notes that a request is done.
 */

import { StoreUnavailableError } from '../../../common/errors.ts';
import { forgettingLimits } from '../../../common/limits/erasure.ts';
import { logLimits } from '../../../common/limits/log.ts';
import { timeAt } from '../../crdt/clock.ts';
import type { Origin, Position } from '../../crdt/version.ts';
import { ageOf } from '../../environment/timers.ts';
import { tombstoneAt } from '../../erasure/tombstones.ts';
import type { Forgetting, ForgettingReplica, ForgettingStatus } from '../../forgetting.ts';
import type { IsErased, Journal } from '../../log/journal.ts';
import type { Log } from '../../log/log.ts';
import { decodeToken } from '../../names/causality-token.ts';
import type { Replica } from '../../replica.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Tables } from '../../table/table.ts';
import type { ValueObject } from '../../values/value.ts';
import { forgettingCollection, positionOfRequest, type RecordId, recordIn, requestsIn } from '../forgetting-records.ts';
import type { Heartbeat } from '../heartbeat.ts';
import type { Link } from '../link.ts';
import { nameOf, type Peers } from '../peers.ts';
import { GivenUp } from '../snapshots/renewing.ts';
import type { SnapshotWriter } from '../snapshots/snapshot-writer.ts';
import type { TableWriter } from '../table-writer.ts';
import { Roster } from './roster.ts';
import { Rounds, type RoundsOptions } from './rounds.ts';
import type { Scrubbing } from './scrubbing.ts';

export interface ForgetterOptions extends RoundsOptions {
  readonly replica: Pick<Replica, 'begin' | 'commit'>;
  readonly origin: Origin;
  readonly state: { readonly prefix: Prefix };
  readonly log: Log;
  readonly journal: Journal | undefined;
  readonly tables: Tables;
  readonly link: Link;
  readonly peers: Peers;
  readonly scrubbing: Scrubbing;
  readonly tableWriter: TableWriter;
  /** Undefined in an embedded site. */
  readonly snapshotWriter: SnapshotWriter | undefined;
  readonly newLogKeepMilliseconds: number;
}

const cutOff = 'this replica is cut off from its site';

export class Forgetter implements Forgetting {
  readonly roster = new Roster();
  readonly #options: ForgetterOptions;
  readonly #own: Rounds;
  readonly #site: Rounds;
  /** Stands in for tables that note no request. */
  readonly #forgotten = new WeakMap<Prefix, number>();
  /** The log that this replica follows, and since when. */
  #following = { log: '', since: 0 };
  readonly #followed = new Set<string>();
  #rounds = 0;

  constructor(options: ForgetterOptions) {
    this.#options = options;
    this.#own = new Rounds(options);
    this.#site = new Rounds(options);
  }

  async request(): Promise<number> {
    const { state } = this.#options;
    if (!this.#isAttached) throw new StoreUnavailableError(cutOff);
    // Redis frees a trimmed entry only with its whole node of the stream, so the padding makes this entry end its node.
    // It has the position, because an unchanged value might not be written.
    const padding = `${state.prefix.head.position}`.padEnd(forgettingLimits.paddingBytes);
    const token = await this.#write('requests', { padding });
    if (decodeToken(token, 'token').journaled.size > 0) throw new StoreUnavailableError(cutOff);
    return requestsIn(state.prefix);
  }

  status(request = requestsIn(this.#options.state.prefix)): ForgettingStatus {
    const { state, origin, peers, snapshotWriter } = this.#options;
    const running = [{ origin, ...this.heartbeat }, ...peers.heartbeats].map(
      ({ origin, forgotten = 0, forgettingProblem: problem }): ForgettingReplica => {
        return { name: nameOf(origin), state: forgotten >= request ? 'DONE' : 'WORKING', problem };
      },
    );
    const away = this.#away()
      .slice(0, forgettingLimits.awayReplicas)
      .map(({ name, forgotten }): ForgettingReplica => {
        return { name, state: forgotten >= request ? 'DONE' : 'AWAY', problem: undefined };
      });
    const site = recordIn(state.prefix, 'site');
    const ofSite = site.log === state.prefix.head.log ? site.request : 0;
    const isSiteDone = (snapshotWriter ? ofSite : this.#done) >= request;
    const isDone = isSiteDone && this.#knowsPeers && running.every(({ state }) => state === 'DONE');
    return {
      isDone,
      isSiteDone,
      replicas: [...running, ...away],
      ...(site.left !== '' && { leftSnapshots: site.left }),
    };
  }

  get heartbeat(): Pick<Heartbeat, 'forgotten' | 'forgettingProblem'> {
    const problem = this.#own.problem ?? this.#site.problem;
    return { forgotten: this.#done || undefined, forgettingProblem: problem?.slice(0, 1_000) };
  }

  beat(): void {
    if (this.#isAttached) this.#followed.add(this.#options.state.prefix.head.log);
    this.#own.beat(() => this.#ownRound());
    this.#site.beat(() => this.#siteRound());
  }

  /** Settles once nothing writes to the data folder any more. Abort the signal first. */
  async stopped(): Promise<void> {
    await this.#own.working;
  }

  get #done(): number {
    return this.#options.tables.forgotten ?? this.#forgotten.get(this.#options.state.prefix) ?? 0;
  }

  get #isAttached(): boolean {
    const { link, snapshotWriter, signal } = this.#options;
    return !signal.aborted && (link.kind === 'attached' || snapshotWriter === undefined);
  }

  get #knowsPeers(): boolean {
    return !this.#options.snapshotWriter || this.#options.peers.hasListened(logLimits.listeningHeartbeats);
  }

  /** Leaves out the replicas that count as retired. `since` is 0 until a replica is noted as missing. */
  #away(): readonly { readonly name: string; readonly forgotten: number; readonly since: number }[] {
    const { state, origin, peers, snapshotWriter, timers } = this.#options;
    const running = peers.heartbeats.map((peer) => peer.origin);
    return (snapshotWriter ? this.roster.away(state.prefix, origin, running) : [])
      .map(([name, forgotten]) => {
        const { request, since } = recordIn(state.prefix, `away ${name}`);
        return { name, forgotten, since: request === forgotten ? since : 0 };
      })
      .filter(({ since }) => since === 0 || timers.now() - since < forgettingLimits.retiredMilliseconds);
  }

  async #noteAway(): Promise<void> {
    const since = Math.floor(this.#options.timers.now());
    const missing = this.#away().filter((one) => one.since === 0 && one.forgotten < this.#done);
    for (const { name, forgotten } of missing)
      if (this.#isAttached) await this.#write(`away ${name}`, { request: forgotten, since });
  }

  async #ownRound(): Promise<void> {
    const { state, origin, snapshotWriter } = this.#options;
    if (requestsIn(state.prefix) > this.#done) await this.#forget(state.prefix);
    const id = `replica ${nameOf(origin)}` as const;
    if (snapshotWriter && this.#isAttached && recordIn(state.prefix, id).request < this.#done)
      await this.#write(id, { request: this.#done });
    if (this.#done > 0 && ++this.#rounds % forgettingLimits.patientHeartbeats === 0) await this.#noteAway();
  }

  async #forget(prefix: Prefix): Promise<void> {
    const { scrubbing, journal, log, tables, signal, logger } = this.#options;
    const [request, position] = [requestsIn(prefix), positionOfRequest(prefix)];
    const stamp = prefix.state(forgettingCollection, 'requests')?.lastStamp;
    const { indexes } = prefix.documents;
    const isErased: IsErased = (collection, id, writtenAt = 0) =>
      tombstoneAt(prefix, { collection, id }, timeAt(writtenAt)) !== undefined;
    await this.#awaitPeers(this.#own, prefix, position);
    if (journal && (await journal.load()).length > 0) throw new GivenUp('the journal has writes that wait for the log');
    scrubbing.check(prefix);
    await scrubbing.scrub(prefix);
    await scrubbing.run(prefix, prefix.recent.forget(isErased, position));
    await scrubbing.run(prefix, indexes.histories.forget(isErased));
    await scrubbing.run(prefix, indexes.store.purge());
    await journal?.forget?.(isErased);
    do await this.#checkpoint(prefix);
    while (indexes.store.isDropping);
    await log.trim?.(position);
    this.#check(prefix);
    if (stamp?.log !== undefined) prefix.kept.dropUpTo(stamp.log, stamp.position);
    // An entry is dropped as a whole, and may end after the request.
    await tables.forget?.(request, Math.max(position, prefix.kept.keptFrom), signal);
    this.#forgotten.set(prefix, request);
    logger.info({ request }, 'this replica has forgotten the erased bytes');
  }

  async #checkpoint(prefix: Prefix): Promise<void> {
    const { tableWriter } = this.#options;
    let isKept = false;
    await tableWriter.rest();
    tableWriter.onceKept(() => {
      isKept = true;
    });
    await tableWriter.flush();
    this.#check(prefix);
    if (!isKept) throw new GivenUp(tableWriter.problem ?? 'DATA_DIR has no checkpoint yet');
  }

  async #siteRound(): Promise<void> {
    const { state, snapshotWriter, timers, newLogKeepMilliseconds } = this.#options;
    const { prefix } = state;
    const [request, { log }, done] = [requestsIn(prefix), prefix.head, recordIn(prefix, 'site')];
    const isDue = (site = recordIn(prefix, 'site')) => site.request < request || site.log !== log;
    if (!snapshotWriter || request === 0 || !isDue()) return;
    if (this.#following.log !== log) this.#following = { log, since: timers.now() };
    await this.#awaitPeers(this.#site, prefix, positionOfRequest(prefix));
    // After a healing, the round is repeated only because the log is new. A replica that is away may need the beginning
    // of that log to rejoin.
    const isRepeated = done.request >= request;
    if (isRepeated && this.#away().length > 0 && ageOf(this.#following.since, timers) < newLogKeepMilliseconds)
      throw new GivenUp('the log was healed, and is kept for up to a day for replicas that are away');
    await snapshotWriter.replaceAll({
      isDue: () => state.prefix === prefix && isDue(),
      spared: isRepeated ? done.log : undefined,
      followed: this.#followed,
      beforeTrim: (position) => this.#awaitPeers(this.#site, prefix, position),
      done: (left) => this.#write('site', { request, log, left: left.join(', ') }),
    });
    const { snapshotProblem } = snapshotWriter.status;
    if (snapshotProblem && state.prefix === prefix && isDue()) throw new GivenUp(snapshotProblem);
  }

  /** Entries are dropped only once the running replicas have applied them. */
  async #awaitPeers(rounds: Rounds, prefix: Prefix, position: Position): Promise<void> {
    const hasReached = ({ head, mayHeal }: Heartbeat) =>
      !mayHeal && head?.log === prefix.head.log && head.position >= position;
    const { peers, state } = this.#options;
    const isInVain = () => !this.#isAttached || state.prefix !== prefix;
    await rounds.until(() => isInVain() || (this.#knowsPeers && peers.heartbeats.every(hasReached)));
    this.#check(prefix);
  }

  #check(prefix: Prefix): void {
    const { scrubbing, link } = this.#options;
    scrubbing.check(prefix);
    if (!this.#isAttached) throw new GivenUp(link.problem ?? cutOff);
  }

  /** @returns the token of the write */
  async #write(id: RecordId, fields: ValueObject): Promise<string> {
    const { replica } = this.#options;
    const transaction = replica.begin();
    try {
      transaction.request((writer) => {
        const record = writer.upsert(forgettingCollection, id, fields, 'MERGE', () => false);
        if (id !== 'requests') return record;
        return writer.update(forgettingCollection, id, [{ kind: 'increment', path: ['request'], by: 1 }], () => false);
      });
      return (await replica.commit(transaction)).token;
    } finally {
      transaction.close();
    }
  }
}

/** The `Hub` of a running replica: its status, its bridges, and a large refresh that no bridge finishes. */

import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import { valueAt } from '../../crdt/document.ts';
import type { Head } from '../../crdt/version.ts';
import type { Filter } from '../../query/filters/filter.ts';
import type { Bridge, BridgeOptions, Hub, HubStatus, SiteSocket } from '../../sites.ts';
import type { PreparedTransaction } from '../../state/prefix/prefix.ts';
import type { StateWatcher } from '../../state/roles.ts';
import type { LinkWatcher } from '../../sync/link.ts';
import { filterOf } from '../filters.ts';
import { questionsIn } from '../questions.ts';
import type { HubRecords } from '../records.ts';
import { SpokeBridge, type SpokeSite } from './bridge.ts';
import { writeCommand } from './commands.ts';
import { Refreshes } from './refreshes.ts';

/** Names the cursor at which an operator accepted a loss, as the acceptance holds only until the next refresh (S15). */
const nameOf = (cursor: Head | undefined) => `${cursor?.log} ${cursor?.position}`;

const acceptance = { collection: '__hubCommands', id: 'acceptLoss' } as const;

export class ReplicaHub implements Hub, StateWatcher, LinkWatcher {
  readonly #site: SpokeSite;
  readonly #bridges = new Set<SpokeBridge>();
  #placing: Disposable | undefined;
  /** The time of the oldest record of the backlog, which may be too large to decode it for each question. */
  readonly #oldest = new WeakMap<HubRecords, { readonly count: number; readonly milliseconds: number }>();

  constructor(site: Omit<SpokeSite, 'isLossAccepted' | 'backlogAgeMilliseconds'>) {
    const backlogAgeMilliseconds = () => this.backlogAgeMilliseconds();
    this.#site = { ...site, backlogAgeMilliseconds, isLossAccepted: () => this.#isLossAccepted() };
    site.state.watch(this);
    site.link.watch(this);
  }

  get status(): HubStatus | undefined {
    const { hub } = this.#site.state.prefix;
    if (hub.revision === '') return undefined;
    const { cursor, settings } = hub;
    const { comparedAt: atMilliseconds, differences } = settings;
    const comparison = atMilliseconds > 0 ? { atMilliseconds, differences } : undefined;
    const backlog = { transactions: hub.newest - hub.settled, bytes: hub.unsettledBytes };
    return {
      name: settings.name,
      shared: settings.shared,
      cursor,
      isWhole: cursor !== undefined && settings.placing === null,
      backlog,
      comparison,
    };
  }

  shares(collection: string): boolean {
    return this.#site.state.prefix.hub.settings.shared.includes(collection);
  }

  filterOf(collection: string): Filter | undefined {
    return filterOf(this.#site.state.prefix.hub.settings, collection)?.filter;
  }

  backlogAgeMilliseconds(): number {
    const { hub } = this.#site.state.prefix;
    const count = hub.settled + 1;
    let oldest = this.#oldest.get(hub);
    if (oldest?.count !== count) {
      const record = hub.record(count);
      if (record === undefined) return 0;
      oldest = { count, milliseconds: millisecondsOf(record.delta.time) };
      this.#oldest.set(hub, oldest);
    }
    return Math.max(0, Math.floor(this.#site.timers.now() - oldest.milliseconds));
  }

  bridge(socket: SiteSocket, options: BridgeOptions = {}): Bridge {
    const bridge = new SpokeBridge(this.#site, socket, options);
    this.#bridges.add(bridge);
    void bridge.ended.then(() => this.#bridges.delete(bridge));
    this.linkChanged();
    return bridge;
  }

  async acceptLoss(): Promise<void> {
    const { replica, timers } = this.#site;
    await writeCommand(replica, acceptance, { at: Math.floor(timers.now()), cursor: nameOf(this.status?.cursor) });
  }

  applied({ spoke, delta }: PreparedTransaction): void {
    const tokens = this.#bridges.size > 0 ? questionsIn(delta) : undefined;
    if (tokens?.length) for (const bridge of this.#bridges) bridge.ask(tokens);
    if (spoke === undefined) return;
    for (const bridge of this.#bridges) bridge.wake();
    this.#watchPlacing();
  }

  /** Ends the bridges whose state the replica has replaced: the cursor and the backlog went back with it. */
  changed(): void {
    for (const bridge of this.#bridges)
      if (bridge.prefix !== this.#site.state.prefix) bridge.end('the replica of the spoke has loaded its state anew');
  }

  linkChanged(): void {
    const { link } = this.#site;
    if (link.kind === 'attached') this.#watchPlacing();
    else
      for (const bridge of this.#bridges)
        bridge.end(link.isClosed ? undefined : 'the replica of the spoke is cut off from its site');
  }

  #isLossAccepted(): boolean {
    const { state, timers } = this.#site;
    const document = state.prefix.state(acceptance.collection, acceptance.id);
    const at = document && valueAt(document, ['at']);
    if (!document || valueAt(document, ['cursor']) !== nameOf(state.prefix.hub.cursor)) return false;
    return typeof at === 'number' && Math.abs(timers.now() - at) < siteLimits.acceptanceMilliseconds;
  }

  /** Continues the installation of a large refresh that has stopped. Any replica can do that without the hub. */
  #watchPlacing(): void {
    const { state, link, timers, logger, numbering } = this.#site;
    if (this.#placing || link.kind !== 'attached' || state.prefix.hub.settings.placing === null) return;
    const { revision } = state.prefix.hub;
    this.#placing = timers.after(siteLimits.placingMilliseconds, async () => {
      try {
        if (state.prefix.hub.revision === revision && link.kind === 'attached')
          await new Refreshes(this.#site, numbering()).place();
      } catch (error) {
        logger.warn({ err: error }, 'a large refresh could not be put in place');
      }
      this.#placing = undefined;
      this.#watchPlacing();
    });
  }
}

/** The links of a site as each of its replicas sees them: by their records, and by who still sends heartbeats. */

import { documentValue } from '../../replica/crdt/document.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { owedCollection } from '../../replica/hub-records/owed-attachments.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { countMatches } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Bridge } from '../../replica/sites.ts';
import type { ReplicaStatus } from '../../replica/status.ts';
import { refusedCollection } from '../../replica/values/collections.ts';
import { compareStrings } from '../../replica/values/value.ts';
import type { Part } from '../../resolvers/constraints/deciders.ts';
import {
  type AppliedWrites,
  type Duplicate,
  type HandOver,
  type HubLinkStatus,
  hubLinkCollection,
  type Links,
  type SpokeLinkStatus,
  spokeLinksCollection,
} from '../../resolvers/link-status.ts';
import { dismissedCollection, undismissed } from '../../resolvers/refused-writes.ts';
import { dismiss, handOver, partsIn } from '../deciders/appointments.ts';
import type { HubSettings } from '../sites/hub-settings.ts';
import { RefusedApplier, type RefusedApplierOptions } from '../sites/refused-applier.ts';
import { abandoned, type LinkRecord, neverLinked, statusOf } from './link-records.ts';

export interface SiteLinksOptions extends Pick<RefusedApplierOptions, 'definitions' | 'audit'> {
  readonly replica: Replica;
  readonly timers: Timers;
  readonly duplicates: { list(): readonly Duplicate[] };
  /** Undefined without HUB_URL. */
  readonly hub: HubSettings | undefined;
  /** @see LinkKeeper.unstored */
  readonly unstored: ReadonlyMap<string, LinkRecord>;
  /** Why the settings do not fit the site. */
  readonly misfit: () => string | undefined;
}

export class SiteLinks implements Links {
  readonly #options: SiteLinksOptions;

  constructor(options: SiteLinksOptions) {
    this.#options = options;
  }

  hub(): HubLinkStatus | undefined {
    const { replica, timers, hub: settings, misfit, unstored } = this.#options;
    const own = replica.status;
    const status = own.ready ? replica.hub.status : undefined;
    const name = status?.name ?? settings?.name;
    if (name === undefined || !own.ready) return undefined;
    using view = replica.read();
    const stored = view.get(hubLinkCollection, name);
    const record = unstored.get(name) ?? (stored ? recordIn(stored, own) : neverLinked(own.startedAtMilliseconds));
    const link = statusOf(name, record, timers.now());
    const problem = misfit() ?? (unstored.has(name) ? storeProblem(own) : undefined);
    return {
      ...link,
      ...(problem !== undefined && { problem, problemAtMilliseconds: link.sinceMilliseconds }),
      lagSeconds: Math.max(link.lagSeconds, replica.hub.backlogAgeMilliseconds() / 1_000),
      backlog: status?.backlog.transactions ?? 0,
      backlogBytes: status?.backlog.bytes ?? 0,
      waitingAttachments: view.count(owedCollection),
      comparedAtMilliseconds: status?.comparison?.atMilliseconds,
      differences: status?.comparison?.differences,
      address: settings?.url,
      tokenExpiresAtMilliseconds: settings?.expiresAtMilliseconds,
    };
  }

  spokes(): readonly SpokeLinkStatus[] {
    const { replica, timers, unstored } = this.#options;
    const [own, now] = [replica.status, timers.now()];
    if (!own.ready) return [];
    using view = replica.read();
    const all = Array.from(view.all(spokeLinksCollection), (one) =>
      statusOf(one.id, unstored.get(one.id) ?? recordIn(one, own), now),
    );
    return all.sort((a, b) => compareStrings(a.name, b.name));
  }

  keyParts(): readonly Part[] {
    using view = this.#options.replica.read();
    const nameOf = ({ collection, fields, fixed }: Part) => `${collection} ${fields} ${fixed}`;
    return [...partsIn(view).values()].sort((a, b) => compareStrings(nameOf(a), nameOf(b)));
  }

  handOverKeys(asked: HandOver, isDryRun: boolean): Promise<number> {
    return handOver(this.#options.replica, asked, isDryRun);
  }

  dismissDecider(spoke: string): Promise<void> {
    return dismiss(this.#options.replica, spoke);
  }

  duplicates(): readonly Duplicate[] {
    return this.#options.duplicates.list();
  }

  async refusedCount(): Promise<number> {
    const { replica } = this.#options;
    if (!replica.status.ready) return 0;
    using view = replica.read();
    if (view.count(dismissedCollection) === 0) return view.count(refusedCollection);
    const filter = undismissed((id) => view.get(dismissedCollection, id) !== undefined);
    return await replica.turns.inBackground(countMatches(view, refusedCollection, filter));
  }

  applyRefused(filter: Filter): Promise<AppliedWrites> {
    const offline = new Set(this.spokes().flatMap(({ name, state }) => (state === 'OFFLINE' ? name : [])));
    return new RefusedApplier({ ...this.#options, isLinked: (spoke) => !offline.has(spoke) }).apply(filter);
  }

  acceptLoss(): Promise<void> {
    return this.#options.replica.hub.acceptLoss();
  }
}

const storeProblem = ({ problem }: ReplicaStatus): string | undefined =>
  problem && `this site cannot store the hub's answers, so the hub may have writes that count as waiting: ${problem}`;

/** False also before the first record, which comes a second after the link. */
export function isOffline(replica: Replica, spoke: string): boolean {
  using view = replica.read();
  const stored = view.get(hubLinkCollection, spoke);
  return stored !== undefined && recordIn(stored, replica.status).state === 'OFFLINE';
}

/** `since` is in milliseconds since 1970, and undefined if the site's record does not tell. */
export type HubContact =
  { readonly kind: 'caughtUp' } | { readonly kind: 'behind'; readonly since: number | undefined };

/**
 * Whether a replica of a spoke gets the hub's writes as they happen.
 * @param bridge undefined unless this replica has the connection
 */
export function hubContactOf(replica: Replica, spoke: string, bridge: Bridge | undefined): HubContact {
  if (bridge?.state === 'FOLLOWING' && !bridge.isCatchingUp) return { kind: 'caughtUp' };
  const { status } = replica;
  const stored = replica.watches.reader.get(hubLinkCollection, spoke);
  if (stored === undefined) return { kind: 'behind', since: undefined };
  const record = recordIn(stored, status);
  // The record of this replica's own connection is up to a second old.
  const isOfPeer = record.state === 'FOLLOWING' && record.replica !== status.id;
  if (isOfPeer && record.catchingUpAt !== record.connectedAt) return { kind: 'caughtUp' };
  return { kind: 'behind', since: record.behindSince ?? undefined };
}

/** Whether any replica of this spoke has a connection to the hub. */
export function isLinked(replica: Replica, spoke: string): boolean {
  const stored = replica.status.ready ? replica.watches.reader.get(hubLinkCollection, spoke) : undefined;
  return stored !== undefined && recordIn(stored, replica.status).replica !== null;
}

/** A connection counts only while this replica hears the one that has it. */
export function recordIn({ state }: StoredDocument, own: ReplicaStatus): LinkRecord {
  // Only `LinkKeeper` writes these documents. One that was forgotten while it got a problem has only that.
  const record = { ...neverLinked(own.startedAtMilliseconds), ...documentValue(state) } as LinkRecord;
  const { replica } = record;
  if (replica === null) return record;
  const isIt = ({ id }: { readonly id: string }) => id === replica;
  if (own.connected && (isIt(own) || own.peers.some(isIt))) return record;
  const lastHeardAt = [...own.peers, ...own.silentPeers].find(isIt)?.lastSeenAtMilliseconds ?? 0;
  const problem = own.connected
    ? `the replica ${replica}, which had the connection, has stopped or does not reach Redis`
    : 'this replica is cut off from its own site';
  return abandoned(record, lastHeardAt, problem);
}

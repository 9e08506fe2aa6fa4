/** What every replica of a site knows of the site's links. schema/types/links.ts describes the fields. */

import { siteLimits } from '../common/limits/linked-sites.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import type { Part } from './constraints/deciders.ts';

/** The site's records of its link to the hub, and of its spokes, by the name of the spoke. */
export const hubLinkCollection = '__hubLink';
export const spokeLinksCollection = '__spokeLinks';

export const linkStates = ['OFFLINE', 'PAUSED', 'COMPARING', 'FOLLOWING'] as const;

export type LinkState = (typeof linkStates)[number];

export interface LinkStatus {
  /** Of the spoke. */
  readonly name: string;
  readonly state: LinkState;
  readonly sinceMilliseconds: number;
  readonly lagSeconds: number;
  readonly problem?: string | undefined;
  readonly problemAtMilliseconds?: number | undefined;
  /** Whether `problem` is one of the connection that is open. */
  readonly isHindered?: boolean;
  /** The id of the one that has the connection. */
  readonly replica?: string | undefined;
  readonly tokenExpiresAtMilliseconds?: number | undefined;
  readonly clockAheadSeconds?: number | undefined;
}

export interface HubLinkStatus extends LinkStatus {
  readonly backlog: number;
  readonly backlogBytes?: number | undefined;
  readonly waitingAttachments?: number | undefined;
  readonly address?: string | undefined;
  readonly comparedAtMilliseconds?: number | undefined;
  readonly differences?: number | undefined;
}

export interface SpokeLinkStatus extends LinkStatus {
  readonly kind?: string | undefined;
  readonly backlog?: number | undefined;
  readonly waitingDocuments?: number | undefined;
}

/** How near a spoke is to refusing writes: 1 at either limit of its backlog. */
export const backlogShare = ({ backlog, backlogBytes = 0 }: HubLinkStatus): number =>
  Math.max(backlog / siteLimits.backlogTransactions, backlogBytes / siteLimits.backlogBytes);

export interface AppliedWrites {
  readonly applied: number;
  readonly remaining: number;
  readonly failedId?: string;
  readonly problem?: string;
}

/** Documents that have the same values in a unique key. */
export interface Duplicate {
  readonly collection: string;
  readonly fields: readonly string[];
  readonly ids: readonly string[];
}

/**
 * Makes another site the decider of unique values. A forced hand-over does not wait until the old one has released
 * them.
 */
export interface HandOver {
  readonly from: string;
  readonly to: string;
  readonly isForced: boolean;
}

export interface Links {
  /** The parts of unique keys, with the sites that decide them. A spoke lists only its own. */
  keyParts(): readonly Part[];
  /** @returns the number of parts that go to the other site */
  handOverKeys(handOver: HandOver, isDryRun: boolean): Promise<number>;
  /** Takes all parts and reservations from a spoke. */
  dismissDecider(spoke: string): Promise<void>;
  duplicates(): readonly Duplicate[];
  /** Undefined unless the site is a spoke. */
  hub(): HubLinkStatus | undefined;
  /** By name. */
  spokes(): readonly SpokeLinkStatus[];
  /** The refused writes that nobody has dismissed here. */
  refusedCount(): Promise<number>;
  /** @param filter chooses among the records of refused writes */
  applyRefused(filter: Filter): Promise<AppliedWrites>;
  /** Lets a paused spoke go on, although its hub has lost writes (S15). */
  acceptLoss(): Promise<void>;
}

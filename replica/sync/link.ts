/**
 * The link of a replica to its site: one state, and one table with the next state for each event. No other part stores
 * it: the outbox, the follower and the readers ask here.
 *
 * starting   the replica has no documents yet
 * attached   the log takes appends
 * cutOff     the log takes no appends: the replica journals its writes, and shows them
 * trying     the log can be read again, and the append under way decides
 * blocked    the next entry of the log does not decode
 * rejoining  the log does not continue at this replica's head: the replica loads the stored state, or heals the log
 * stopped    the replica can neither load nor heal, but keeps looking
 * closed     the replica is closed, and all its writes are answered
 */
import { invariant } from '../../common/invariant.ts';
import type { StatusChanges } from '../status.ts';
import type { TableRow } from '../values/table-row.ts';

interface WithProblem<Kind extends string> {
  readonly kind: Kind;
  /** One line for people. */
  readonly problem: string;
}

export type LinkState =
  | WithProblem<'starting' | 'blocked' | 'rejoining' | 'stopped'>
  | { readonly kind: 'attached' | 'cutOff' | 'trying' | 'closed' };

export type LinkKind = LinkState['kind'];

export type LinkEvent =
  /** The start waits for the site, or for other replicas. */
  | WithProblem<'startWaits'>
  /** The replica has a prefix that reaches the log's end. */
  | { readonly kind: 'opened' }
  /** The replica starts with its own checkpoint, because its site did not answer in time. */
  | { readonly kind: 'openedAlone' }
  | { readonly kind: 'connectionLost' }
  /** An append failed, or the log took only a part of it. */
  | { readonly kind: 'appendFailed' }
  /** The log was read to its end. */
  | { readonly kind: 'logRead' }
  | { readonly kind: 'appendTaken' }
  /** The next write tries an embedded log again: nothing reports that its disk has room. */
  | { readonly kind: 'retriedByWrite' }
  | WithProblem<'entryUndecodable'>
  | { readonly kind: 'entryDecoded' }
  /** The log was replaced, rolled back, or trimmed past this replica. */
  | WithProblem<'logReplaced'>
  /** The log continues at this replica's head. */
  | { readonly kind: 'rejoined' }
  | WithProblem<'noWayFound'>
  | { readonly kind: 'closed' };

export const linkKinds = [
  'starting',
  'attached',
  'cutOff',
  'trying',
  'blocked',
  'rejoining',
  'stopped',
  'closed',
] as const;

/** The next state for each state, in the order of linkKinds. */
type Row = TableRow<typeof linkKinds, LinkKind>;

/**
 * The compiler refuses a missing cell. `appendTaken` does not end `cutOff`: that append was sent before the link was
 * cut off.
 */
export const linkTable: Readonly<Record<LinkEvent['kind'], Row>> = {
  startWaits: ['starting', 'attached', 'cutOff', 'trying', 'blocked', 'rejoining', 'stopped', 'closed'],
  opened: ['attached', 'attached', 'cutOff', 'trying', 'blocked', 'rejoining', 'stopped', 'closed'],
  openedAlone: ['cutOff', 'attached', 'cutOff', 'trying', 'blocked', 'rejoining', 'stopped', 'closed'],
  connectionLost: ['starting', 'cutOff', 'cutOff', 'cutOff', 'blocked', 'rejoining', 'stopped', 'closed'],
  appendFailed: ['starting', 'cutOff', 'cutOff', 'cutOff', 'blocked', 'rejoining', 'stopped', 'closed'],
  logRead: ['starting', 'attached', 'trying', 'trying', 'blocked', 'rejoining', 'stopped', 'closed'],
  appendTaken: ['starting', 'attached', 'cutOff', 'attached', 'blocked', 'rejoining', 'stopped', 'closed'],
  retriedByWrite: ['starting', 'attached', 'attached', 'attached', 'blocked', 'rejoining', 'stopped', 'closed'],
  entryUndecodable: ['starting', 'blocked', 'blocked', 'blocked', 'blocked', 'rejoining', 'stopped', 'closed'],
  entryDecoded: ['starting', 'attached', 'cutOff', 'trying', 'cutOff', 'rejoining', 'stopped', 'closed'],
  logReplaced: ['starting', 'rejoining', 'rejoining', 'rejoining', 'rejoining', 'rejoining', 'stopped', 'closed'],
  rejoined: ['starting', 'attached', 'cutOff', 'trying', 'cutOff', 'cutOff', 'cutOff', 'closed'],
  noWayFound: ['starting', 'attached', 'cutOff', 'trying', 'blocked', 'stopped', 'stopped', 'closed'],
  closed: ['closed', 'closed', 'closed', 'closed', 'closed', 'closed', 'closed', 'closed'],
};

function nextLinkState(state: LinkState, event: LinkEvent): LinkState {
  const kind = linkTable[event.kind][linkKinds.indexOf(state.kind)];
  invariant(kind !== undefined, 'linkKinds has every state, and each row as many cells');
  if (kind === 'attached' || kind === 'cutOff' || kind === 'trying' || kind === 'closed') return { kind };
  if ('problem' in event && event.kind === problemSetBy[kind]) return { kind, problem: event.problem };
  return { kind, problem: 'problem' in state ? state.problem : kind };
}

/** The event that sets the problem of each state. */
const problemSetBy = {
  starting: 'startWaits',
  blocked: 'entryUndecodable',
  rejoining: 'logReplaced',
  stopped: 'noWayFound',
} as const;

/** Acts on each change of the link, in the same turn. */
export interface LinkWatcher {
  linkChanged(before: LinkKind, after: LinkKind): void;
}

export class Link {
  readonly #status: StatusChanges;
  #state: LinkState = { kind: 'starting', problem: 'starting' };
  readonly #watchers: LinkWatcher[] = [];

  constructor(status: StatusChanges) {
    this.#status = status;
  }

  get kind(): LinkKind {
    return this.#state.kind;
  }

  /** Why this replica takes no part in its site; undefined if it does, or is only cut off. */
  get problem(): string | undefined {
    return 'problem' in this.#state ? this.#state.problem : undefined;
  }

  get isClosed(): boolean {
    return this.kind === 'closed';
  }

  /** Whether an append may be sent. */
  get mayAppend(): boolean {
    return this.kind === 'attached' || this.kind === 'trying';
  }

  /** Whether the log is read, and its entries are applied. */
  get isFollowed(): boolean {
    return this.mayAppend || this.kind === 'cutOff' || this.kind === 'blocked';
  }

  /**
   * Whether this replica's head is in the current log, as far as it knows. If not, its positions may be of another
   * history.
   */
  get isInLog(): boolean {
    return this.kind !== 'rejoining' && this.kind !== 'stopped';
  }

  watch(watcher: LinkWatcher): void {
    this.#watchers.push(watcher);
  }

  /** @returns whether the state or its problem changed */
  dispatch(event: LinkEvent): boolean {
    const [before, problem] = [this.kind, this.problem];
    this.#state = nextLinkState(this.#state, event);
    const { kind } = this;
    if (kind !== before) for (const watcher of this.#watchers) watcher.linkChanged(before, kind);
    const isChanged = kind !== before || this.problem !== problem;
    if (isChanged) this.#status.now();
    return isChanged;
  }
}

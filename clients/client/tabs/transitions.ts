/**
 * A tab's role among the tabs that share a store. The tab that claimed the lead last syncs and sends, and the others
 * read what it stores. README.md has the table of all transitions.
 *
 *             claim, shown, left,
 *             or three missed pings                claimEnded
 *   opening ───────────────────────▶ claiming ───────────────────▶ leading
 *      │                                ▲                             │
 *      │                                │ as from opening             │
 *      └───────────────────────────▶ following ◀──────────────────────┘
 *             otherEntryRead                       otherEntryRead
 *
 *   any state ── close ──▶ closed
 */
import { type Step, step } from '../machines/machine.ts';

const mostMissedPings = 3;

export type Role = 'undecided' | 'follower' | 'leader';

/** The messages about the lead. Tabs of the previous release send and expect exactly these strings. */
export type LeadMessage = 'claimed' | 'left' | 'ping' | 'pong';

interface Waiting {
  readonly kind: 'opening' | 'following';
  readonly missedPings: number;
}

interface Claiming {
  readonly kind: 'claiming';
  /** The tab keeps its former role until the storage answers. */
  readonly role: Role;
  /** The last sign that another tab may have overwritten this claim. */
  readonly heard?: 'claimed' | 'left';
}

interface Leading {
  readonly kind: 'leading';
}

export type TabState =
  | Waiting
  | Claiming
  | Leading
  /** Requests that are still under way end in the tab's last role. */
  | { readonly kind: 'closed'; readonly role: Role };

export interface TabEvent {
  readonly kind:
    | LeadMessage
    | 'claim'
    | 'shown'
    | 'tick'
    | 'claimEnded'
    | 'ownEntryRead'
    | 'otherEntryRead'
    | 'pageHidden'
    | 'close';
}

export type TabEffect =
  { readonly kind: 'storeClaim' | 'readEntry' | 'notify' } | { readonly kind: 'tell'; readonly message: LeadMessage };

type TabStep = Step<TabState, TabEffect>;

export const opening: TabState = { kind: 'opening', missedPings: 0 };
const following: TabState = { kind: 'following', missedPings: 0 };
const leading: TabState = { kind: 'leading' };

const readEntry: TabEffect = { kind: 'readEntry' };
const notify: TabEffect = { kind: 'notify' };
const tell = (message: LeadMessage): TabEffect => ({ kind: 'tell', message });
const startClaim = (role: Role): TabStep => step({ kind: 'claiming', role }, { kind: 'storeClaim' });

export function roleOf(state: TabState): Role {
  if ('role' in state) return state.role;
  if (state.kind === 'leading') return 'leader';
  return state.kind === 'following' ? 'follower' : 'undecided';
}

export function transition(state: TabState, { kind: event }: TabEvent): TabStep {
  // A claim that is stored after the close names a tab that is gone, so another tab must claim again.
  if (state.kind === 'closed') return event === 'claimEnded' ? step(state, tell('left')) : step(state);
  const role = roleOf(state);
  if (role === 'leader') {
    if (event === 'ping') return step(state, tell('pong'));
    // The page may return from the back/forward cache, so it leads until another tab has claimed.
    if (event === 'pageHidden') return step(state, tell('left'));
    if (event === 'close') return step({ kind: 'closed', role }, tell('left'));
  }
  if (event === 'close') return step({ kind: 'closed', role });
  return state.kind === 'claiming' ? whileClaiming(state, event) : betweenClaims(state, event);
}

function betweenClaims(state: Waiting | Leading, event: TabEvent['kind']): TabStep {
  if (event === 'claim') return startClaim(roleOf(state));
  // Two claims can cross, and then each tab hears of the other's last. The stored entry says which one won.
  if (event === 'claimed') return step(state, readEntry);
  // The session also needs to hear of a new leader if its own role stays, as it must repeat its requests to that tab.
  if (event === 'ownEntryRead') return step(leading, notify);
  if (event === 'otherEntryRead') return step(following, notify);
  return state.kind === 'leading' ? step(state) : whileWaiting(state, event);
}

function whileWaiting(state: Waiting, event: TabEvent['kind']): TabStep {
  switch (event) {
    case 'shown':
    case 'left':
      return startClaim(roleOf(state));
    case 'tick':
      if (state.missedPings === mostMissedPings) return startClaim(roleOf(state));
      return step({ ...state, missedPings: state.missedPings + 1 }, tell('ping'));
    case 'pong':
      return step({ ...state, missedPings: 0 });
    default:
      return step(state);
  }
}

/** A storage call may hang for ever, so no other one starts until the claim has ended. */
function whileClaiming(state: Claiming, event: TabEvent['kind']): TabStep {
  if (event === 'claimed' || event === 'left') return step({ ...state, heard: event });
  if (event !== 'claimEnded') return step(state);
  if (state.heard === 'left') return startClaim(state.role);
  if (state.heard === 'claimed') return step(leading, tell('claimed'), notify, readEntry);
  return step(leading, tell('claimed'), notify);
}

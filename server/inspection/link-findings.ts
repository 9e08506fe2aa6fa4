/** What `doctor` says about a site's link to its hub, or about its spokes. */

import { linkStatusLimits } from '../../common/limits/linked-sites.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import {
  backlogShare,
  type Duplicate,
  type HubLinkStatus,
  type LinkStatus,
  type SpokeLinkStatus,
} from '../../resolvers/link-status.ts';
import { type IdentitySettings, isOpen } from '../identity/settings.ts';
import { ownSecretRemedy, spokeSecretOf } from '../identity/spoke-tokens.ts';
import { advice, clockToleranceSeconds, counted, fault, good } from './findings.ts';

export interface JudgedLinks {
  readonly hub: HubLinkStatus | undefined;
  readonly spokes: readonly SpokeLinkStatus[];
  readonly refusedCount: number;
  /** Whether the definitions have `spokes`. */
  readonly takesSpokes?: boolean;
}

const dayMilliseconds = 24 * 60 * 60 * 1_000;
/** Time enough to bring a new token to a site that is often away. */
const tokenNoticeMilliseconds = 14 * dayMilliseconds;
const fullBacklogShare = 0.8;
const longLagSeconds = 60;

const newToken = 'make a new HUB_TOKEN at the hub with `tideline token --spoke`';
const remedyOfPause = 'restore the hub from a newer backup, send it the mutation takeBackCopies, or send acceptLoss to';
/** A hub cannot believe the name in a token that it does not take, so it has no record of that cause. */
const lookThere = 'run doctor there: the cause may be the network, HUB_URL, or a HUB_TOKEN of another secret';
const synchronise = 'synchronise the clocks, for example by chrony';

const instant = (milliseconds: number): string => new Date(milliseconds).toISOString().replace(/\.\d+/, '');

/** @param now milliseconds since 1970 */
export function judgeLinks({ hub, spokes, refusedCount, takesSpokes }: JudgedLinks, now: number): readonly Finding[] {
  const found = hub ? judgeHub(hub, now) : judgeSpokes(spokes, takesSpokes === true, now);
  if (refusedCount === 0) return found;
  const refused = `The hub has refused ${counted(refusedCount, 'write')} of ${hub ? 'this spoke' : 'its spokes'}`;
  return [...found, fault(`${refused}: apply or dismiss them at the hub, in its console or with \`tideline refused\``)];
}

/** Checks that a hub has a secret for the tokens of its spokes (S22). */
export function judgeSpokeSecret(identity: IdentitySettings): readonly Finding[] {
  if (spokeSecretOf(identity) !== undefined || isOpen(identity)) return [];
  return [fault(`This hub refuses all spokes, as nothing signs their tokens: ${ownSecretRemedy}`)];
}

/** Reports the documents that share unique values, as they can after a forced hand-over. */
export function judgeDuplicates(duplicates: readonly Duplicate[]): readonly Finding[] {
  const keys = new Set(duplicates.map(({ collection, fields }) => `${fields.join(' and ')} of ${collection}`));
  const remedy = "see them on the console's page Conflicts, and change or remove one of each";
  return keys.size === 0 ? [] : [advice(`Documents share unique values in ${[...keys].join('; ')}: ${remedy}`)];
}

/** An older problem is not the cause. */
const causeOf = ({ problem, problemAtMilliseconds = 0, sinceMilliseconds }: LinkStatus): string | undefined =>
  problemAtMilliseconds >= sinceMilliseconds ? problem : undefined;

function judgeHub(hub: HubLinkStatus, now: number): readonly Finding[] {
  const { tokenExpiresAtMilliseconds: expiry = Number.POSITIVE_INFINITY, clockAheadSeconds: ahead = 0 } = hub;
  const found = [stateOfHub(hub)];
  const share = backlogShare(hub);
  if (share >= fullBacklogShare) {
    const full = `The backlog is at ${Math.floor(share * 100)} % of its limit`;
    found.push(fault(`${full}, at which this site refuses writes to shared collections: bring the link back`));
  }
  if (expiry <= now) found.push(fault(`HUB_TOKEN expired at ${instant(expiry)}: ${newToken}`));
  else if (expiry - now < tokenNoticeMilliseconds)
    found.push(advice(`HUB_TOKEN expires at ${instant(expiry)}: ${newToken}`));
  const offset = `${Math.abs(ahead)} s ${ahead > 0 ? 'ahead of' : 'behind'}`;
  if (Math.abs(ahead) > clockToleranceSeconds)
    found.push(fault(`The clock of this site is ${offset} that of the hub: ${synchronise}`));
  if (hub.differences) {
    const differed = `The last comparison with the hub has repaired ${counted(hub.differences, 'document')}`;
    found.push(fault(`${differed} that differed without a reason: check the disks of both sites, and report it`));
  }
  return found;
}

function stateOfHub(hub: HubLinkStatus): Finding {
  const link = `The link of ${hub.name} to ${hub.address ?? 'its hub'}`;
  const since = `since ${instant(hub.sinceMilliseconds)}, with ${counted(hub.backlog, 'write')} waiting`;
  if (hub.state === 'OFFLINE')
    return fault(`${link} is down ${since}: ${causeOf(hub) ?? 'check the network, and that the hub runs'}`);
  if (hub.isHindered)
    return fault(
      `${link} ${hub.state === 'PAUSED' ? `is paused ${since}` : 'leaves a collection out'}, as ${hub.problem}`,
    );
  if (hub.state === 'PAUSED')
    return fault(`${link} is paused ${since}, as the hub has lost writes: ${remedyOfPause} this spoke`);
  if (hub.state === 'COMPARING') return advice(`${link} compares documents ${since}: it follows after that`);
  return hub.lagSeconds > longLagSeconds
    ? advice(`${link} is ${Math.round(hub.lagSeconds)} s behind: if that grows, the line is too slow for its writes`)
    : good(`${link} works`);
}

/** One finding for each kind of trouble, however many spokes have it. */
function judgeSpokes(spokes: readonly SpokeLinkStatus[], takesSpokes: boolean, now: number): readonly Finding[] {
  if (spokes.length === 0)
    return takesSpokes ? [advice(`No spoke has linked to this hub. If one tries, ${lookThere}`)] : [];
  const linked = spokes.filter(({ state }) => state === 'FOLLOWING' || state === 'COMPARING').length;
  const count = `This hub is linked to ${linked} of its ${counted(spokes.length, 'spoke')}`;
  const found = [linked === spokes.length ? good(count) : advice(count)];
  const add = (say: (names: string) => Finding, detailOf: (spoke: SpokeLinkStatus) => string | false) => {
    const all = spokes.flatMap((spoke) => (detailOf(spoke) ? [`${spoke.name} (${detailOf(spoke)})`] : []));
    const { namedSpokes } = linkStatusLimits;
    const more = all.length > namedSpokes ? ` and ${all.length - namedSpokes} more` : '';
    if (all.length > 0) found.push(say(all.slice(0, namedSpokes).join(', ') + more));
  };
  const since = ({ sinceMilliseconds }: SpokeLinkStatus) => `since ${instant(sinceMilliseconds)}`;
  add(
    (names) => advice(`Offline: ${names}. Send forgetSpoke for one that is gone for good, or ${lookThere}`),
    (spoke) => spoke.state === 'OFFLINE' && [since(spoke), causeOf(spoke) ?? []].flat().join('; '),
  );
  add(
    (names) =>
      fault(
        `This hub has lost writes that spokes have seen, so these wait: ${names}. To go on, ${remedyOfPause} each. Doctor at a spoke says what it waits for`,
      ),
    (spoke) => spoke.state === 'PAUSED' && since(spoke),
  );
  add(
    (names) => advice(`Behind: ${names}. If that grows, the line is too slow for the writes`),
    ({ state, lagSeconds }) =>
      (state === 'FOLLOWING' || state === 'COMPARING') && lagSeconds > longLagSeconds && `${Math.round(lagSeconds)} s`,
  );
  add(
    (names) => advice(`Tokens of spokes run out: ${names}. For each, ${newToken}`),
    ({ tokenExpiresAtMilliseconds: expiry }) =>
      expiry !== undefined && expiry - now < tokenNoticeMilliseconds && instant(expiry),
  );
  add(
    (names) => fault(`The clocks of ${names} differ from this one: ${synchronise}`),
    ({ state, clockAheadSeconds: ahead = 0 }) =>
      state !== 'OFFLINE' &&
      Math.abs(ahead) > clockToleranceSeconds &&
      `${Math.abs(ahead)} s ${ahead > 0 ? 'ahead' : 'behind'}`,
  );
  return found;
}

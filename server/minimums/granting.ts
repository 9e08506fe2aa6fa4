/**
 * The decider answers the requests of other sites, in transactions that compete with its own writes.
 *
 * While a grant is open, the decider sets its amount aside, so it can sell everything else while it is disconnected. A
 * reset or a change of decider claims the whole document, as its effect depends on concurrent decrements.
 */
import { minus } from '../../common/amounts.ts';
import { minimumsOf } from '../../definitions/counter-minimums.ts';
import { countAt } from '../../replica/crdt/counter-conditions.ts';
import { type DocumentName, keyOf } from '../../replica/crdt/delta.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { formatKeypath } from '../../replica/values/keypath.ts';
import { compareStrings, equalValues } from '../../replica/values/value.ts';
import {
  deciderOf,
  isDecider,
  partsCollection,
  putRecord,
  type Read,
  recordIn,
  requiring,
  type Tags,
} from '../../resolvers/constraints/deciders.ts';
import { answersCollection, requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import { keyOfMinimums } from '../deciders/minimum-parts.ts';
import { batchesOf, watch, write } from '../deciders/records.ts';
import { Alarm } from '../jobs/waiting.ts';
import { type Deciding, mayDecide, repeat } from '../sites/deciding.ts';
import { type Claim, claimIn, type Grant, Grants, hashOfDocument, totalsOf, voidRivals } from './claims.ts';
import { recordedPaths, tagsIn } from './placing.ts';

interface StoredRequest {
  readonly id: string;
  readonly from: string;
  readonly key: string;
  readonly tags: Tags;
  readonly document: DocumentName;
  readonly claim: Claim;
}

type Verdict =
  | { readonly kind: 'granted'; readonly claim: Claim }
  /** `place` is that of an amount in the claim. */
  | { readonly kind: 'lacking'; readonly place: number }
  /** It depends on the outcome of an earlier grant. */
  | { readonly kind: 'open' };

/** Several replicas may run it at once. */
export async function grantRequests(deciding: Deciding, signal: AbortSignal): Promise<void> {
  const { replica, definitions, timers, site } = deciding;
  const counted = definitions.collections.filter((definition) => minimumsOf(definition).length > 0);
  const collections = new Map(counted.map(({ name }) => [keyOfMinimums(name), name]));
  const alarm = new Alarm(timers, signal);
  using _ = watch(replica, [requestsCollection, partsCollection], () => alarm.ring());
  await repeat(alarm, signal, async () => {
    if (!mayDecide(deciding)) return;
    const due = await replica.turns.run(dueRequests(deciding, collections));
    for (const batch of batchesOf(due)) await write(replica, (writer) => answerAll(writer, site, batch));
  });
}

/** The oldest first. @param collections by their keys */
function* dueRequests({ replica, site }: Deciding, collections: ReadonlyMap<string, string>): Steps<StoredRequest[]> {
  using view = replica.read();
  const due: StoredRequest[] = [];
  for (const stored of [...view.all(requestsCollection)]) {
    const request = requestIn(stored, collections);
    if (request && isDue(view.get.bind(view), site, request)) due.push(request);
    yield;
  }
  return due.sort((a, b) => compareStrings(a.id, b.id));
}

/** Undefined if the request is about something else, or malformed. */
function requestIn(stored: StoredDocument, collections: ReadonlyMap<string, string>): StoredRequest | undefined {
  const { from, key, tags, holders, claim: asked } = recordIn(stored);
  if (typeof from !== 'string' || typeof key !== 'string' || !Array.isArray(tags)) return undefined;
  const collection = collections.get(key);
  const claim = claimIn(asked);
  const [id] = Array.isArray(holders) ? holders : [];
  if (collection === undefined || claim === undefined || typeof id !== 'string') return undefined;
  return { id: stored.id, from, key, tags: tags.map(String), document: { collection, id }, claim };
}

const isDue = (read: Read, site: string, { id, key, tags }: StoredRequest): boolean =>
  read(requestsCollection, id) !== undefined &&
  read(answersCollection, id) === undefined &&
  isDecider(deciderOf(read, key, tags), site);

function* answerAll(writer: DocumentWriter, site: string, requests: readonly StoredRequest[]): Steps<void> {
  const read = requiring(writer);
  const grants = new Grants(writer);
  /** Later requests for these documents wait too, or a stream of decrements would starve a claim of the whole. */
  const awaited = new Set<string>();
  for (const request of requests) {
    yield;
    const { id, from, key, tags, document } = request;
    if (awaited.has(keyOf(document)) || !isDue(read, site, request)) continue;
    const verdict = verdictOn(request, placedDocument(read, request), grants.on(document));
    const about = { request: id, from, key, tags, document: hashOfDocument(document) };
    if (verdict.kind === 'lacking') putRecord(writer, answersCollection, id, { ...about, lacking: verdict.place });
    else if (verdict.kind === 'granted') {
      voidRivals(writer, document);
      grants.add(document, { request: id, claim: verdict.claim });
      putRecord(writer, answersCollection, id, { ...about, granted: verdict.claim });
    } else if (request.claim === 'whole') awaited.add(keyOf(document));
  }
}

/** Undefined if this site lacks the document, or has it in another part than the request says. */
function placedDocument(read: Read, { document, tags }: StoredRequest): StoredDocument | undefined {
  const stored = read(document.collection, document.id);
  return stored && equalValues(tagsIn(stored, recordedPaths(read, document.collection)), tags) ? stored : undefined;
}

/** Without the document, the decider grants all of it, and the site that has asked judges the counters. */
function verdictOn({ claim }: StoredRequest, document: StoredDocument | undefined, grants: readonly Grant[]): Verdict {
  if (claim === 'whole' || document === undefined)
    return grants.length === 0 ? { kind: 'granted', claim: 'whole' } : { kind: 'open' };
  const claims = grants.map((grant) => grant.claim);
  if (claims.includes('whole')) return { kind: 'open' };
  const place = claim.findIndex(({ path, amount, min }) => minus(countAt(document.state, path), amount) < min);
  if (place >= 0) return { kind: 'lacking', place };
  const held = totalsOf([...claims, claim]);
  const fits = claim.every(
    ({ path, min }) => minus(countAt(document.state, path), held.get(formatKeypath(path)) ?? 0) >= min,
  );
  return fits ? { kind: 'granted', claim } : { kind: 'open' };
}

/** At a linked site, one run of a transaction gets the consent of each document's decider. */
import { plus } from '../../common/amounts.ts';
import { StoreUnavailableError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import type { DraftedDocument, GuardedRun } from '../../replica/counter-guard.ts';
import { countAt } from '../../replica/crdt/counter-conditions.ts';
import { formatKeypath } from '../../replica/values/keypath.ts';
import { type Decider, deciderOf, hubSite, isDecider, requiring } from '../../resolvers/constraints/deciders.ts';
import { requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import { keyOfMinimums } from '../deciders/minimum-parts.ts';
import { type Claim, covers, Grants, requireNoNewGrant, totalsOf, voidRivals } from './claims.ts';
import { belowMinimum, checkLowerings, type Lowering } from './lowerings.ts';
import { type Placing, recordedPaths, tagsIn } from './placing.ts';
import type { Request, Requests, Reserved } from './requests.ts';

/** A write that needs the consent of its document's decider. */
export interface Concern {
  readonly document: DraftedDocument;
  readonly lowerings: readonly Lowering[];
  readonly placing: Placing;
}

export class LinkedRun {
  readonly #run: GuardedRun;
  readonly #site: string;
  readonly #requests: Requests;
  readonly #open: Request[] = [];
  readonly #reserved: Reserved[] = [];
  #grants: Grants | undefined;

  constructor(run: GuardedRun, site: string, requests: Requests) {
    this.#run = run;
    this.#site = site;
    this.#requests = requests;
  }

  /** @throws {PreconditionFailedError} @throws {StoreUnavailableError} */
  judge(concern: Concern): void {
    const { document, lowerings, placing } = concern;
    const { collection, id, before, after } = document;
    const { writer } = this.#run;
    const placed = before ?? after;
    invariant(placed !== undefined, 'a write has a document before it or after it');
    const tags = tagsIn(placed, recordedPaths(requiring(writer), collection));
    const decider = this.#deciderOf(collection, tags);
    if (placing === 'rewrites') writer.require(collection, id);
    if (isDecider(decider, this.#site)) this.#decideHere(concern);
    // Each move passes the log of the hub, so there the condition on the document keeps it from being undone.
    else if (lowerings.length > 0 || placing === 'moves' || this.#site !== hubSite)
      this.#ask(concern, { collection, id, decider: decider.site, tags, claim: claimOf(concern) });
  }

  /** Replaces an errand for unique keys, so that a write which is refused here costs no number of a sequence. */
  end(): void {
    if (this.#open.length + this.#reserved.length === 0) return;
    this.#run.writer.postpone(this.#requests.errandFor(this.#site, this.#open, this.#reserved));
  }

  #deciderOf(collection: string, tags: Request['tags']): Decider {
    const decider = deciderOf(requiring(this.#run.writer), keyOfMinimums(collection), tags);
    if (decider) return decider;
    if (this.#site === hubSite) return { site: hubSite, isLeaving: false };
    const problem = `the hub has not said which site decides the counters of ${collection}, as it does once it is linked and its definitions have their min`;
    throw new StoreUnavailableError(problem, { retry: 'same' });
  }

  #decideHere(concern: Concern): void {
    const { document, lowerings, placing } = concern;
    const { writer } = this.#run;
    if (placing === 'moves') voidRivals(writer, document);
    else requireNoNewGrant(writer, document);
    checkLowerings(document, lowerings);
    this.#grants ??= new Grants(writer);
    const grants = this.#grants.on(document);
    if (grants.length === 0) return;
    const claims = grants.map(({ claim }) => claim);
    const held = totalsOf(claims);
    const raised = lowerings.map(({ path, min }) => ({ path, min: plus(min, held.get(formatKeypath(path)) ?? 0) }));
    const hasEnough = raised.every(({ path, min }) => countAt(document.after?.state, path) >= min);
    if (claimOf(concern) === 'whole' || claims.includes('whole') || !hasEnough)
      this.#reserved.push({ collection: document.collection, id: document.id, grants });
    else if (raised.length > 0) this.#run.requireMinimums(document, raised);
  }

  /** This site may lack the latest increments, so it refuses nothing before the decider has answered. */
  #ask({ document, lowerings }: Concern, request: Request): void {
    const answered = this.#requests.answerFor(document, request.tags);
    if (answered?.lacking !== undefined && covers(request.claim, answered.claim)) {
      const lowering = lowerings[answered.lacking] ?? lowerings[0];
      if (lowering) throw belowMinimum(document, lowering);
    }
    const isGranted = answered !== undefined && answered.lacking === undefined && covers(answered.claim, request.claim);
    // The transaction requires its request, because the decider takes the removal of that request for the end of the
    // transaction (S42).
    if (isGranted && requiring(this.#run.writer)(requestsCollection, answered.request))
      checkLowerings(document, lowerings);
    else this.#open.push(request);
  }
}

/** A write that only rewrites a fixed field claims no amount. Its grant still keeps the document from moving. */
function claimOf({ lowerings, placing }: Concern): Claim {
  const amounts = lowerings.flatMap(({ path, amount, min }) => (amount === undefined ? [] : { path, amount, min }));
  return placing === 'moves' || amounts.length < lowerings.length ? 'whole' : amounts;
}

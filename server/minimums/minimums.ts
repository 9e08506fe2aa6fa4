/**
 * Keeps the option `min` of counters. A server loads this folder only if its definitions use that option.
 * A minimum is a condition in the log (C50), and among linked sites one of them decides it (S42).
 */
import { StoreUnavailableError } from '../../common/errors.ts';
import { type DefinedMinimum, minimumsOf } from '../../definitions/counter-minimums.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { CounterGuard, DraftedDocument, GuardedRun } from '../../replica/counter-guard.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import { marksErasure } from '../../replica/erasure/tombstones.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { hubSite } from '../../resolvers/constraints/deciders.ts';
import { Asker } from '../deciders/asker.ts';
import { distinctPaths, dividingPathsOf } from '../deciders/minimum-parts.ts';
import { grantRequests } from './granting.ts';
import { LinkedRun } from './linked-run.ts';
import { checkLowerings, loweringsIn } from './lowerings.ts';
import { placingBy, recordedPaths } from './placing.ts';
import { Requests } from './requests.ts';

/** A collection with minimums. */
interface Guarded {
  readonly minimums: readonly DefinedMinimum[];
  readonly dividingPaths: readonly Path[];
}

/** Documents that are judged in one step: a millisecond or two. */
const judgedAtOnce = 64;

export class Minimums {
  readonly #definitions: Definitions;
  readonly #byCollection = new Map<string, Guarded>();
  /** The job by which a linked site answers for the documents that it decides. */
  readonly grant = grantRequests;

  constructor(definitions: Definitions) {
    this.#definitions = definitions;
    for (const definition of definitions.collections) {
      const minimums = minimumsOf(definition);
      const dividingPaths = dividingPathsOf(definitions, definition.name);
      if (minimums.length > 0) this.#byCollection.set(definition.name, { minimums, dividingPaths });
    }
  }

  newGuard(replica: Replica): CounterGuard {
    return new Guard(this.#byCollection, replica, new Asker(replica, this.#definitions));
  }
}

class Guard implements CounterGuard {
  readonly #byCollection: ReadonlyMap<string, Guarded>;
  readonly #replica: Replica;
  readonly #site: Pick<Asker, 'name'>;
  readonly #requests: Requests;

  constructor(byCollection: ReadonlyMap<string, Guarded>, replica: Replica, site: Pick<Asker, 'name'>) {
    this.#byCollection = byCollection;
    this.#replica = replica;
    this.#site = site;
    this.#requests = new Requests(replica);
  }

  announce(run: GuardedRun): Steps<void> {
    return this.#forEachGuarded(run, (document, { minimums }) => {
      const lowerings = isNew(document, run) ? [] : loweringsIn(document, minimums);
      if (lowerings.length > 0) run.requireMinimums(document, lowerings);
    });
  }

  *judge(run: GuardedRun): Steps<void> {
    const site = this.#site.name;
    const linked = site === undefined ? undefined : new LinkedRun(run, site, this.#requests);
    yield* this.#forEachGuarded(run, (document, guarded) => {
      const lowerings = loweringsIn(document, guarded.minimums);
      if (isNew(document, run)) return checkLowerings(document, lowerings);
      if (lowerings.length > 0) run.requireMinimums(document, lowerings);
      const isShared = site === hubSite || run.isFromHub(document.collection);
      if (!linked || !isShared) return checkLowerings(document, lowerings);
      const recorded = recordedPaths((collection, id) => run.writer.stored(collection, id), document.collection);
      const placing = placingBy(document, distinctPaths([...recorded, ...guarded.dividingPaths]));
      if (lowerings.length === 0 && placing === 'none') return;
      this.#checkWhole();
      linked.judge({ document, lowerings, placing });
    });
    linked?.end();
  }

  /** An erasure must not wait for a spoke. It leaves no counter, as its tombstones drop concurrent writes. */
  #forEachGuarded({ documents }: GuardedRun, judge: (document: DraftedDocument, guarded: Guarded) => void) {
    const judgeIfGuarded = (document: DraftedDocument) => {
      const guarded = this.#byCollection.get(document.collection);
      if (guarded) judge(document, guarded);
    };
    return each(marksErasure(documents) ? [] : documents, judgeIfGuarded, judgedAtOnce);
  }

  /** A large refresh may take a request away before it brings the decrement that was granted to it. */
  #checkWhole(): void {
    if (!this.#replica.isWhole)
      throw new StoreUnavailableError('a refresh from the hub is under way', { retry: 'same' });
  }
}

/** No other write can know such a document, so any replica or site may create it. */
const isNew = ({ before, id }: DraftedDocument, run: GuardedRun): boolean =>
  before === undefined && run.isGenerated(id);

/**
 * A live query under a rule with joins. It is opened with the user's memberships (grants) replaced by plain ids, so all
 * users with equal grants share one query. A user whose grants change moves to another query, and gets the difference
 * in the event of that transaction.
 */
import { asError } from '../../common/as-error.ts';
import { memoized } from '../../common/memoized.ts';
import type { Watched } from '../../replica/query/live/result-change.ts';
import type { LiveEvent, OpenLiveQuery } from '../../replica/replica.ts';
import type { Router } from '../audiences/router.ts';
import type { Crowd, Follower, Viewer } from '../audiences/viewers.ts';
import type { Rights } from '../rights.ts';
import type { SightRules } from '../rule-filter.ts';
import { sightRules } from '../sight.ts';
import { shortHash, textOf } from '../text.ts';
import { afterEvent, type Following, following } from './joined-live.ts';

export interface LiveListener<Change> {
  next(event: LiveEvent<Change>): void;
  ended(error: Error): void;
}

export interface GrantedOptions<Change> extends LiveListener<Change> {
  readonly router: Router;
  readonly rights: Rights;
  /** May be replaced by an equal one, which takes no memory of its own. */
  definition: Watched;
  open(rules: SightRules, listener: LiveListener<Change>): OpenLiveQuery<Change>;
}

interface SharedQuery<Change> {
  readonly name: string;
  readonly signature: string;
  readonly definition: Watched;
  readonly live: OpenLiveQuery<Change>;
  readonly readers: Set<LiveListener<Change>>;
}

const openIn = memoized((_: Crowd) => new Map<string, unknown>());
const spelt = memoized((definition: Watched) => shortHash(textOf(definition)));
const nameOf = ({ signature }: Viewer, definition: Watched) => signature + spelt(definition);

/** Whether a viewer with the same grants has the query open. */
export const isOpenFor = (viewer: Viewer, definition: Watched): boolean =>
  openIn(viewer.crowd).has(nameOf(viewer, definition));

export const deaf: LiveListener<unknown> = { next() {}, ended() {} };

export class GrantedLiveQuery<Change extends Following>
  implements OpenLiveQuery<Change>, LiveListener<Change>, Follower
{
  readonly #options: GrantedOptions<Change>;
  readonly #viewer: Viewer;
  #shared: SharedQuery<Change>;
  #last: LiveEvent<Change>;
  /** False until the first event of a shared query, which may be one that `#last` shows already. */
  #isInStep = false;
  #isClosed = false;

  constructor(options: GrantedOptions<Change>) {
    this.#options = options;
    this.#viewer = options.router.follow(options.rights, options.definition.collection, this);
    try {
      this.#shared = this.#join();
    } catch (error) {
      options.router.unfollow(this.#viewer, this);
      throw error;
    }
    this.#last = this.#shared.live.first();
  }

  first(after?: string): LiveEvent<Change> {
    const live = this.#present();
    if (after === undefined) return live.first();
    // The user's grants may have been different at the token's version, so the resume uses the original rule.
    const { rights, definition } = this.#options;
    live.preferAsBase();
    using own = this.#options.open(sightRules(rights, definition.collection), deaf);
    return own.first(after);
  }

  since(missed: LiveEvent<Change>): LiveEvent<Change> | undefined {
    return this.#present().since(missed);
  }

  preferAsBase(): void {
    this.#shared.live.preferAsBase();
  }

  next(told: LiveEvent<Change>): void {
    const isNext = this.#isInStep || told.change.before === this.#last.change.after;
    const isGranted = this.#shared.signature === this.#viewer.signature;
    this.#isInStep = true;
    if (isNext && isGranted) this.#tell(following(this.#last, told));
    else this.notify();
  }

  notify(): void {
    try {
      const live = this.#present();
      const event = live.since({ ...afterEvent(this.#last), token: live.first().token });
      if (event !== undefined) this.#tell(event);
    } catch (error) {
      this.ended(asError(error));
    }
  }

  ended(error: Error): void {
    if (this.#isClosed) return;
    this[Symbol.dispose]();
    this.#options.ended(error);
  }

  fail(error: Error): void {
    this.ended(error);
  }

  interestsIn(): readonly never[] {
    return [];
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#leave(this.#shared);
    this.#options.router.unfollow(this.#viewer, this);
  }

  #tell(event: LiveEvent<Change>): void {
    this.#last = event;
    this.#options.next(event);
  }

  #present(): OpenLiveQuery<Change> {
    const former = this.#shared;
    if (this.#isClosed || former.signature === this.#viewer.signature) return former.live;
    former.live.preferAsBase();
    this.#shared = this.#join();
    this.#isInStep = false;
    this.#leave(former);
    return this.#shared.live;
  }

  #join(): SharedQuery<Change> {
    const viewer = this.#viewer;
    const name = nameOf(viewer, this.#options.definition);
    // A name has the definition, and so the kind of its changes.
    const shared = (openIn(viewer.crowd).get(name) as SharedQuery<Change>) ?? opened(viewer, name, this.#options);
    shared.readers.add(this);
    this.#options.definition = shared.definition;
    return shared;
  }

  #leave({ name, live, readers }: SharedQuery<Change>): void {
    if (!readers.delete(this) || readers.size > 0) return;
    openIn(this.#viewer.crowd).delete(name);
    live[Symbol.dispose]();
  }
}

function opened<Change>(viewer: Viewer, name: string, options: GrantedOptions<Change>): SharedQuery<Change> {
  const readers = new Set<LiveListener<Change>>();
  const live = options.open(viewer.grantedRules, {
    next(event) {
      for (const reader of readers) reader.next(event);
    },
    ended(error) {
      for (const reader of readers) reader.ended(error);
    },
  });
  const shared = { name, signature: viewer.signature, definition: options.definition, live, readers };
  openIn(viewer.crowd).set(name, shared);
  return shared;
}

/** The spokes that are connected to a replica. It passes each change of the log to those that it concerns (S10). */

import { BadUserInputError } from '../../../common/errors.ts';
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { DocumentName } from '../../crdt/delta.ts';
import { isSpokeName, spokeOf } from '../../names/spoke-names.ts';
import { QueryIndex } from '../../query/live/query-index.ts';
import { asStored } from '../../query/stored-document.ts';
import type { HubCollections, SiteConnection, SiteSocket, Spoke, SpokeStatus, Spokes } from '../../sites.ts';
import type { Prefix, PreparedTransaction } from '../../state/prefix/prefix.ts';
import type { StateWatcher } from '../../state/roles.ts';
import type { LinkWatcher } from '../../sync/link.ts';
import { recallsCollection } from '../../values/collections.ts';
import type { HubSite } from '../connection/site.ts';
import { SpokeAttachments } from './attachments.ts';
import { Pace } from './pace.ts';
import { Scope } from './scope.ts';
import { Session } from './session.ts';

/** The index takes each query once, so a session has one for each collection. */
interface Watch {
  readonly session: Session;
  readonly collection: string;
}

export class ConnectedSpokes implements Spokes, StateWatcher, LinkWatcher {
  collections: HubCollections | undefined;
  readonly #site: HubSite;
  readonly #byName = new Map<string, readonly Session[]>();
  /** By spoke. One outlasts its connections, or a new connection would begin without its debt. */
  readonly #paces = new Map<string, Pace>();
  readonly #index = new QueryIndex<Watch>();
  #prefix: Prefix;
  #timer: Disposable | undefined;

  constructor(site: HubSite) {
    this.#site = site;
    this.#prefix = site.state.prefix;
    site.state.watch(this);
    site.link.watch(this);
  }

  get connected(): readonly SpokeStatus[] {
    return this.#sessions.map(({ status }) => status);
  }

  async mayFetch(spoke: Spoke, attachment: string, through: DocumentName): Promise<boolean> {
    const { state, turns, follower, link } = this.#site;
    const scope = new Scope(spoke, state.prefix.documents.implied);
    const judge = () =>
      turns.inBackground(new SpokeAttachments(state.prefix, spoke, scope).mayFetch(attachment, through));
    if (await judge()) return true;
    // The spoke may have the document from a replica that is ahead of this one.
    const { head } = state.prefix;
    if (link.kind === 'attached') await follower.catchUp();
    return state.prefix.head !== head && (await judge());
  }

  probe(): void {
    for (const session of this.#sessions) session.probe();
  }

  accept(spoke: Spoke, socket: SiteSocket): SiteConnection {
    const { name } = spoke;
    if (!isSpokeName(name))
      throw new BadUserInputError('name', 'a spoke has a name of 1 to 32 letters, digits, _ or -');
    const watches: Watch[] = [];
    const watch = () => {
      for (const { collection, filter, shadows } of session.scope.collections) {
        const one = { session, collection };
        watches.push(one);
        this.#index.add(one, session.scope.sourceOf(collection), shadows?.filter ?? filter);
      }
    };
    const pace = this.#paces.getOrInsertComputed(name, () => new Pace(this.#site.timers));
    const session: Session = new Session({ site: this.#site, spoke, socket, pace, watch });
    const sessions = [...(this.#byName.get(name) ?? []), session];
    this.#byName.set(name, sessions);
    for (const oldest of sessions.slice(0, -siteLimits.connections))
      oldest.end('further connections of this spoke have come: give each spoke a token of its own');
    void session.ended.then(() => {
      for (const watch of watches) this.#index.delete(watch, session.scope.sourceOf(watch.collection));
      const others = this.#byName.get(name)?.filter((one) => one !== session) ?? [];
      if (others.length > 0) this.#byName.set(name, others);
      else this.#byName.delete(name);
    });
    this.#moveCursorsLater();
    this.linkChanged();
    return session;
  }

  applied({ delta, after }: PreparedTransaction): void {
    if (this.#byName.size === 0) return;
    for (const { pages } of this.#byName.get(spokeOf(delta.origin) ?? '') ?? [])
      pages.confirm(delta.origin, delta.number);
    // A recall closes the spoke's connections, as it learns of the recall when it connects again.
    for (const { collection, id } of after)
      if (collection === recallsCollection) for (const session of this.#byName.get(id) ?? []) session.end();
    const { implied } = this.#site.state.prefix.documents;
    const changes = after.map(({ collection, id, before, state }) => ({
      collection,
      id,
      evicted: false,
      before: implied.document(collection, id, before),
      after: implied.document(collection, id, state),
    }));
    for (const [{ session, collection }, concerning] of this.#index.concerned(changes))
      for (const { id, before, after } of concerning) {
        const name = { collection, id };
        const state = after && asStored(after).state;
        const wasIn = session.scope.has(name, before && asStored(before).state);
        const isIn = session.scope.has(name, state);
        if (state && isIn) session.pages.writers.note(collection, state, !wasIn);
        if (wasIn || isIn) session.pages.add(name);
      }
  }

  /**
   * Call it when the replica's state may have been replaced. A loaded state may be of another history, and nobody knows
   * what changed with it (S15).
   */
  changed(): void {
    if (this.#prefix === this.#site.state.prefix) return;
    this.#prefix = this.#site.state.prefix;
    this.#endAll('the replica of the hub has loaded its state anew');
  }

  linkChanged(): void {
    const { link } = this.#site;
    if (link.kind === 'attached') return;
    this.#endAll(link.isClosed ? undefined : 'the replica of the hub is cut off from its site');
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  get #sessions(): readonly Session[] {
    return [...this.#byName.values()].flat();
  }

  #endAll(problem: string | undefined): void {
    for (const session of this.#sessions) session.end(problem);
  }

  #moveCursorsLater(): void {
    this.#timer ??= this.#site.timers.after(siteLimits.idleMilliseconds, () => {
      this.#timer = undefined;
      for (const { pages } of this.#sessions) pages.moveCursor();
      for (const [name, { isIdle }] of this.#paces) if (isIdle && !this.#byName.has(name)) this.#paces.delete(name);
      if (this.#paces.size > 0) this.#moveCursorsLater();
    });
  }
}

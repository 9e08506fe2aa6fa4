/**
 * Notifies all subscriptions of a replica of the writes to documents that their rules or nested fields read. Each write
 * is evaluated once for all of them, so it normally costs nothing for the subscriptions of other tenants.
 */

import { asError } from '../../common/as-error.ts';
import { memoized } from '../../common/memoized.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import { changesById, type DocumentChange } from '../../replica/query/live/result-change.ts';
import { readerBefore, type Touched, type Watch, type Watcher } from '../../replica/query/live/watches.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Rights } from '../rights.ts';
import type { RuleFilter } from '../rule-filter.ts';
import { sightRules } from '../sight.ts';
import { shortHash, textOf } from '../text.ts';
import { Audiences, forgetAudiences } from './audiences.ts';
import { Grants } from './grants.ts';
import { interestsOf, type Latecomer, route } from './routing.ts';
import { type Transition, TurnedDocuments } from './turned-documents.ts';
import { Crowd, type Follower, formOf, Viewer } from './viewers.ts';

/** Watches a collection for the crowds that follow it, or whose rules read it. */
interface CrowdsWatch extends Watch {
  readonly crowds: Set<Crowd>;
}

type Watches = Replica['watches'];

export const routerOf = memoized((watches: Watches) => new Router(watches));

export class Router implements Watcher {
  /** Rises with each change of a watched collection. */
  version = 0;
  readonly size = { queries: 0, readers: 0 };
  readonly #watches: Watches;
  readonly #grants: Grants<Viewer>;
  readonly #crowds = new Map<string, Crowd>();
  readonly #byCollection = new Map<string, CrowdsWatch>();
  /** Spares the later subscriptions of a principal the split of the rules. */
  readonly #viewersOf = memoized((_: Rights) => new Map<string, Viewer>());
  readonly #due = new Map<Follower, Error | undefined>();
  #present: Audiences | undefined;

  constructor(watches: Watches) {
    this.#watches = watches;
    this.#grants = new Grants(watches.reader);
  }

  get present(): Audiences {
    this.#present ??= new Audiences(this.#watches.reader, this.#grants);
    return this.#present;
  }

  /** The viewer stays live until each of its followers has called `unfollow`. */
  follow(rights: Rights, collection: string, follower: Follower): Viewer {
    const known = this.#viewersOf(rights).get(collection);
    const viewer = known?.followers.size ? known : this.#viewerOf(rights, collection);
    // Clients may name any number of other collections.
    if (rights.defined.includes(collection)) this.#viewersOf(rights).set(collection, viewer);
    if (!viewer.followers.has(follower)) this.size.readers += 1;
    viewer.followers.add(follower);
    return viewer;
  }

  unfollow(viewer: Viewer, follower: Follower): void {
    if (!viewer.followers.delete(follower)) return;
    this.size.readers -= 1;
    this.#due.delete(follower);
    if (viewer.followers.size > 0) return;
    viewer.leave(this.#grants);
    this.#present = undefined;
    forgetAudiences(viewer.crowd);
    if (viewer.crowd.viewers.size === 0) this.#dissolve(viewer.crowd);
  }

  /** For an interest that takes a change: the follower is notified in this turn. */
  wake(follower: Follower): void {
    if (!this.#due.has(follower)) this.#due.set(follower, undefined);
  }

  /** @param changes from an earlier version to the present one, in all collections of the crowd's `fields` */
  catchUp(latecomer: Latecomer, changes: readonly DocumentChange[]): void {
    if (changes.length === 0) return;
    route(latecomer.viewer.crowd, this.#transition(changes, readerBefore(changes, this.#watches.reader)), latecomer);
  }

  /** At least the documents that these turns, or changes behind references, may turn. Undefined above `most`. */
  turned(crowd: Crowd, changes: readonly DocumentChange[], turns: Transition['turns'], most: number) {
    if (changes.length + turns.size === 0) return [];
    const transition = this.#transition(changes, readerBefore(changes, this.#watches.reader), turns);
    const turned = new TurnedDocuments(crowd, transition);
    const filter = turned.filter(most);
    return filter && turned.matches(crowd.form.collection, filter, most);
  }

  judge(touched: Touched | undefined): void {
    this.version += 1;
    this.#present = undefined;
    for (const crowd of this.#crowdsReading(touched)) forgetAudiences(crowd);
    try {
      if (touched === undefined) this.#beginAgain();
      else this.#route(touched);
    } catch (error) {
      // The grants may be wrong from here on.
      for (const { followers } of this.#viewers())
        for (const follower of followers) this.#due.set(follower, asError(error));
    }
  }

  notify(): void {
    for (const [follower, error] of this.#due) {
      if (error === undefined) follower.notify();
      else follower.fail(error);
    }
    this.#due.clear();
  }

  #route(touched: Touched): void {
    const changes = [...touched.changes.values()].flat();
    this.#grants.apply(changes);
    const transition = this.#transition(changes, touched.before);
    for (const { holders } of transition.turns.keys()) for (const viewer of holders) this.#regrant(viewer);
    for (const crowd of this.#crowdsReading(touched)) if (!crowd.interests.isEmpty) route(crowd, transition);
  }

  /** @param touched undefined if anything may have changed */
  #crowdsReading(touched: Touched | undefined): ReadonlySet<Crowd> {
    if (touched === undefined) return new Set(this.#crowds.values());
    const crowds = new Set<Crowd>();
    for (const { collection } of touched.changes.keys())
      for (const crowd of this.#byCollection.get(collection)?.crowds ?? []) crowds.add(crowd);
    return crowds;
  }

  #beginAgain(): void {
    this.#grants.readAgain();
    for (const viewer of this.#viewers()) this.#regrant(viewer);
    for (const interest of interestsOf(this.#viewers())) interest.loseTrack(() => true);
  }

  #regrant(viewer: Viewer): void {
    viewer.regranted(this.version);
    for (const follower of viewer.followers) this.wake(follower);
  }

  #transition(all: readonly DocumentChange[], before: DocumentReader, turns = this.#grants.turnsBy(all)): Transition {
    const collections = new Set(all.map(({ collection }) => collection));
    const changes = new Map(Array.from(collections, (collection) => [collection, changesById(all, collection)]));
    return { changes, turns, before: new Audiences(before, this.#grants, turns), after: this.present };
  }

  *#viewers(): Generator<Viewer> {
    for (const { viewers } of this.#crowds.values()) yield* viewers.values();
  }

  #viewerOf(rights: Rights, collection: string): Viewer {
    const parts: RuleFilter[] = [];
    const form = formOf(rights, collection, parts);
    const [formName, rules] = [textOf(form), sightRules(rights, collection)];
    const crowd = this.#crowds.get(formName) ?? this.#gather(new Crowd(formName, form));
    const name = shortHash(textOf(rules));
    const known = crowd.viewers.get(name);
    if (known !== undefined) return known;
    const viewer = new Viewer(crowd, name, rules, parts, this.#grants);
    viewer.regranted(this.version);
    return viewer;
  }

  #gather(crowd: Crowd): Crowd {
    this.#crowds.set(crowd.name, crowd);
    for (const collection of crowd.fields.keys()) {
      const watch = this.#byCollection.get(collection) ?? {
        collection,
        filter: undefined,
        watcher: this,
        crowds: new Set(),
      };
      if (watch.crowds.add(crowd).size > 1) continue;
      this.#byCollection.set(collection, watch);
      this.#watches.add(watch);
    }
    return crowd;
  }

  #dissolve(crowd: Crowd): void {
    this.#crowds.delete(crowd.name);
    for (const collection of crowd.fields.keys()) {
      const watch = this.#byCollection.get(collection);
      if (!watch?.crowds.delete(crowd) || watch.crowds.size > 0) continue;
      this.#byCollection.delete(collection);
      this.#watches.delete(watch);
    }
  }
}

/** The open watches of an engine. They move on to the engine that succeeds it. */
import type { FormattedExecutionResult } from 'graphql';
import type { Steps } from '../../replica/environment/turns.ts';
import type { LocalAnswer, LocalRequest, StepRunner } from './engine-types.ts';
import { LeftWatches } from './left-watches.ts';
import { Paused } from './pace.ts';
import { Plan } from './plan.ts';
import type { Ground } from './reader.ts';
import { Changes, type Reads } from './reads.ts';
import type { Store } from './store.ts';
import { Watch } from './watch.ts';

/** What watches need of their engine. */
export interface WatchSource {
  readonly store: Store;
  ground(): Ground;
  planOf(request: LocalRequest): Plan | FormattedExecutionResult;
}

interface Entry {
  readonly request: LocalRequest;
  readonly listener: (answer: LocalAnswer) => void;
  watch: Watch;
  hasAnswered: boolean;
}

/** A first run may scan for so many steps. Each further run gets more, so that no stream of changes starves a watch. */
const firstSteps = 16;

export class Watches {
  readonly #entries = new Set<Entry>();
  #left = new LeftWatches();
  #source: WatchSource;

  constructor(source: WatchSource) {
    this.#source = source;
  }

  *reads(): Generator<Reads> {
    for (const { watch } of this.#entries) yield watch.reads;
  }

  /** @returns the end of the watch */
  open(request: LocalRequest, listener: Entry['listener'], run: StepRunner): () => void {
    const entry = this.#add(request, listener);
    run(this.#begin(entry));
    return () => {
      if (this.#entries.delete(entry)) this.#left.add(entry.watch);
    };
  }

  /** Call `show` next. */
  noticeScopes(): void {
    for (const { watch } of this.#entries) watch.noticeScopes();
  }

  show(changes: Changes): void {
    // All watches learn of the changes first, as a listener may cause further ones.
    for (const { watch } of this.#entries) watch.notice(changes);
    this.#left.notice(changes);
    for (const entry of this.#entries) if (entry.hasAnswered) tell(entry, entry.watch.next(this.#source.ground()));
    this.#source.store.sweep(this.reads());
  }

  /** Makes the views that other watches will need here, also for those that answer meanwhile. */
  *rehearse(others: Watches): Steps<void> {
    const rehearsed = new Set<Entry>();
    for (let count = -1; count < rehearsed.size;) {
      count = rehearsed.size;
      for (const entry of others.#entries) {
        if (!entry.hasAnswered || rehearsed.has(entry)) continue;
        rehearsed.add(entry);
        yield* this.#begin(this.#add(entry.request, () => {}));
        yield;
      }
    }
  }

  /** Under another manifest, each watch begins anew. */
  moveTo(source: WatchSource): void {
    if (source.ground().api !== this.#source.ground().api)
      for (const entry of this.#entries) entry.watch = new Watch(source.planOf(entry.request), entry.request);
    this.#source = source;
    // Their results would keep the rows of the former engine in memory.
    this.#left = new LeftWatches();
    const changes = new Changes();
    changes.touchAll();
    this.show(changes);
  }

  /**
   * Plans the watches again after the second chunk has added resolvers and validation. An unaffected watch keeps its
   * state.
   */
  planAgain(): void {
    this.#left = new LeftWatches();
    for (const entry of this.#entries) {
      const plan = this.#source.planOf(entry.request);
      if (entry.watch.lacksResolvers || !(plan instanceof Plan)) entry.watch = new Watch(plan, entry.request);
    }
    this.show(new Changes());
  }

  #add(request: LocalRequest, listener: Entry['listener']): Entry {
    const watch = this.#left.take(request) ?? new Watch(this.#source.planOf(request), request);
    const entry = { request, listener, watch, hasAnswered: false };
    this.#entries.add(entry);
    return entry;
  }

  /**
   * Computes a watch's first answer, in steps. The answer comes from one uninterrupted run, and so from one version.
   */
  *#begin(entry: Entry): Steps<void> {
    for (let steps = firstSteps; this.#entries.has(entry); steps += 1) {
      const { store, ground } = this.#source;
      const outcome = store.pace.within(steps, () => entry.watch.next(ground()));
      if (!(outcome instanceof Paused)) {
        entry.hasAnswered = true;
        tell(entry, entry.watch.last);
        return store.sweep(this.reads());
      }
      try {
        yield;
        yield* outcome.rest;
      } catch {
        // The next run meets the same error, and answers with it.
        steps = Number.POSITIVE_INFINITY;
      }
    }
  }
}

function tell({ listener }: Entry, answer: LocalAnswer | undefined): void {
  try {
    if (answer) listener(answer);
  } catch (error) {
    // The host reports the error, and the other watches still get their answers.
    void Promise.reject(error);
  }
}

/**
 * Two replicas of one site. After every turn, each live query, open view and reader is compared with a full scan.
 */
import { expect } from 'vitest';
import { StoreUnavailableError } from '../../../common/errors.ts';
import type { UpdateOperation } from '../../../replica/crdt/writes.ts';
import type { Steps } from '../../../replica/environment/turns.ts';
import type { DocumentReader } from '../../../replica/query/indexes/document-reader.ts';
import type { IndexOption } from '../../../replica/query/indexes/index-shape.ts';
import { LiveQueries } from '../../../replica/query/live/live-queries.ts';
import type { DocumentChange, LiveQueryDefinition, ResultChange } from '../../../replica/query/live/result-change.ts';
import type { LiveReader } from '../../../replica/query/live/shared-results.ts';
import type { StoredDocument } from '../../../replica/query/stored-document.ts';
import { ReplicaState } from '../../../replica/state/state.ts';
import type { OpenView } from '../../../replica/state/views.ts';
import type { PrivateView } from '../../../replica/transactions/private-view.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import { AggregateWatcher } from './aggregate-watcher.ts';
import { asClient, expectLeast, expectSame } from './clients.ts';
import { freshly } from './queries.ts';
import { checkAnswers, type Question } from './questions.ts';
import { Site, SiteReplica, type SiteStep, settleAll } from './site.ts';
import type { Write } from './store.ts';

export type Step =
  | { readonly kind: 'write'; readonly writes: readonly Write[] }
  | SiteStep
  | { readonly kind: 'open' | 'ask'; readonly question: Question }
  /**
   * Does the next step of a live query that is read in steps, and opens it after the last; if there is none,
   * begins with one.
   */
  | { readonly kind: 'prepare'; readonly question: Question }
  /**
   * Does some steps of a swap without a list of changes, and swaps after the last; if there is none,
   * begins with one.
   */
  | { readonly kind: 'replace'; readonly steps: number; readonly ownSteps: number }
  | { readonly kind: 'close' }
  | { readonly kind: 'view'; readonly isStaging: boolean };

const singleIndexes = [['a'], ['c', 'x'], ['counted']].map((path) => ({ collection: 'things', path }));

interface Watcher {
  readonly definition: LiveQueryDefinition;
  readonly reader: LiveReader;
  /** The result at the client. */
  result: readonly StoredDocument[];
  received: ResultChange[];
  readonly aggregate: AggregateWatcher;
}

interface Viewed {
  readonly view: OpenView;
  readonly documents: readonly StoredDocument[];
}

export class World {
  readonly #site = new Site();
  readonly #replicas: readonly LiveReplica[];

  constructor(indexes: readonly IndexOption[] = singleIndexes) {
    this.#replicas = ['a.aaaaaaaa', 'b.bbbbbbbb'].map((origin) => new LiveReplica(this.#site, origin, indexes));
  }

  step(replica: number, step: Step): void {
    this.#replicas[replica % this.#replicas.length]?.step(step);
  }

  settle(): void {
    settleAll(this.#site, this.#replicas);
  }
}

class LiveReplica {
  readonly #replica: SiteReplica;
  readonly #state: ReplicaState;
  readonly #live: LiveQueries;
  readonly #watchers: Watcher[] = [];
  readonly #views: Viewed[] = [];
  #preparing: { readonly question: Question; readonly steps: Steps<Disposable> } | undefined;
  #replacing: Steps<void> | undefined;
  #question: Question | undefined;

  constructor(site: Site, origin: string, indexes: readonly IndexOption[]) {
    // What is in the table is read from there each time.
    this.#replica = new SiteReplica(site, origin, { indexes, recentDocumentBytes: 0 });
    this.#state = this.#replica.state;
    this.#state.watch({
      changed: (changes) => this.#changed(changes),
      replaced: (changes) => this.#live.replace(changes),
    });
    // One replica reads the next match whenever one has left.
    this.#live = new LiveQueries(this.#state.durable, origin === 'a.aaaaaaaa' ? 0 : 2);
  }

  step(step: Step): void {
    switch (step.kind) {
      case 'write':
        this.#write(step.writes);
        break;
      case 'open':
        this.#open(step.question);
        break;
      case 'prepare':
        this.#prepare(step.question);
        break;
      case 'replace':
        this.#replacing ??= this.#replace(step.ownSteps);
        for (let left = step.steps; left > 0 && this.#replacing; left -= 1)
          if (this.#replacing.next().done) this.#replacing = undefined;
        break;
      case 'close': {
        const watcher = this.#watchers.shift();
        watcher?.reader.close();
        watcher?.aggregate.close();
        this.#views.shift()?.view.close();
        break;
      }
      case 'view': {
        const { durable, staging, durableViews } = this.#state;
        const documents = [...(step.isStaging ? staging.reader : durable).all('things')];
        const view = (step.isStaging ? staging.views : durableViews).open('');
        if (this.#views.length < 3) this.#views.push({ view, documents });
        else view.close();
        break;
      }
      case 'ask':
        this.#question = step.question;
        break;
      default:
        // A replica that loads a state follows no log.
        if (step.kind === 'follow' || step.kind === 'load') this.#replacing = undefined;
        this.#replica.step(step);
    }
    this.#checkReaders();
  }

  #write(writes: readonly Write[]): void {
    this.#replica.write((view) => {
      for (const write of writes) {
        request(view, write);
        if (this.#question) checkAnswers(view, this.#question);
      }
    });
  }

  #open({ definition, grouping }: Question): void {
    if (this.#watchers.length >= 4) return;
    const received: ResultChange[] = [];
    const reader = this.#live.documents.open(definition, (change) => watcher.received.push(change));
    const aggregate = new AggregateWatcher(this.#live, this.#state.durable, { ...definition, grouping });
    const watcher: Watcher = { definition, reader, result: [...reader.result], received, aggregate };
    expectSame(watcher.result, fresh(this.#state.durable, definition));
    this.#watchers.push(watcher);
  }

  #prepare(asked: Question): void {
    this.#preparing ??= { question: asked, steps: this.#prepared(asked) };
    const { question, steps } = this.#preparing;
    const step = steps.next();
    if (!step.done) return;
    this.#preparing = undefined;
    using _ = step.value;
    this.#open(question);
  }

  *#prepared({ definition, grouping }: Question): Steps<Disposable> {
    const openView = () => this.#state.durableViews.open('');
    const documents = yield* this.#live.documents.prepare(definition, openView);
    const groups = yield* this.#live.aggregates.prepare({ ...definition, grouping }, openView);
    return {
      [Symbol.dispose]: () => {
        documents[Symbol.dispose]();
        groups[Symbol.dispose]();
      },
    };
  }

  *#replace(ownSteps: number): Steps<void> {
    const { prefix, swap } = this.#replica.loadBeside();
    yield* this.#live.readSuccessors(new ReplicaState({ prefix, now: () => 0, viewMilliseconds: 1 }).durable, ownSteps);
    // Queries that are opened now have no successor.
    yield;
    swap(false);
    for (const { view } of this.#views.splice(0)) expect(() => view.count('things')).toThrow(StoreUnavailableError);
  }

  /** Ends a turn in which the durable state may have changed. Each live query gets at most one event. */
  #changed(changes: readonly DocumentChange[]): void {
    this.#live.apply(changes);
    for (const watcher of this.#watchers) {
      const wanted = fresh(this.#state.durable, watcher.definition);
      const [change, ...others] = watcher.received.splice(0);
      if (others.length > 0) throw new Error('more than one event in one turn');
      if (change !== undefined) {
        const { before, after, inserted, updated, removed, moved } = change;
        const isTotalAlone = before.total !== after.total && [inserted, updated, removed, moved].flat().length === 0;
        if (!(watcher.definition.isCounted && isTotalAlone)) expectLeast(change, watcher.result, wanted);
        watcher.result = asClient(watcher.result, change);
      }
      expectSame(watcher.result, wanted);
      const { definition, reader } = watcher;
      if (definition.isCounted)
        expect(reader.result.total).toBe(fresh(this.#state.durable, { ...definition, first: undefined }).length);
      watcher.aggregate.check();
    }
  }

  #checkReaders(): void {
    const { durable, staging } = this.#state;
    const views = this.#views.map(({ view }) => view);
    if (this.#question) for (const reader of [durable, staging.reader, ...views]) checkAnswers(reader, this.#question);
    for (const { view, documents } of this.#views) expectSame(byId(view.all('things')), byId(documents));
  }
}

const byId = (documents: Iterable<StoredDocument>): StoredDocument[] => freshly([...documents], undefined, []);

const fresh = (reader: DocumentReader, { collection, filter, order, first }: LiveQueryDefinition): StoredDocument[] =>
  freshly([...reader.all(collection)], filter, order).slice(0, first);

function request(writer: PrivateView, write: Write): void {
  const isCounter = ([key]: Path) => key === 'counted';
  const update = (operation: UpdateOperation) =>
    writer.get('things', write.id) && writer.update('things', write.id, [operation], isCounter);
  switch (write.kind) {
    case 'upsert':
      writer.upsert('things', write.id, write.fields, 'MERGE', isCounter);
      break;
    case 'set':
      update({ kind: 'set', path: write.path, value: write.value, as: undefined });
      break;
    case 'count':
      update({ kind: 'increment', path: ['counted'], by: write.by });
      break;
    case 'unset':
      update({ kind: 'remove', path: write.path });
      break;
    case 'remove':
      writer.remove('things', write.id);
      break;
    case 'evict':
      writer.evict('things', write.id);
      break;
    case 'rewrite':
      writer.upsert('things', write.id, objectFromJson({}, 'document'), 'MERGE', isCounter);
      break;
  }
}

/**
 * Finds the last known owners of the documents that no index has: it reads the history, stored events and other copies
 * of values.
 */

import { erasureLimits } from '../../common/limits/erasure.ts';
import { eventLimits } from '../../common/limits/sinks.ts';
import { dependenciesIn, targetsOf } from '../../definitions/owners.ts';
import { timeAt } from '../../replica/crdt/clock.ts';
import { type DocumentName, keyOf } from '../../replica/crdt/delta.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import {
  hubTombstonesCollection,
  isWhole,
  statesOf,
  tombstoneAt,
  tombstoneOf,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { isSystemCollection } from '../../replica/values/collections.ts';
import { copiesIn, type Sighting, sightingOf } from './copies.ts';
import { append, documentsOf, fieldsOf, type Site } from './records.ts';

export class Survey {
  /** By key, the last sighting of each document that is gone. */
  readonly gone = new Map<string, Sighting>();
  /** The same sightings, by the key of each owner. */
  readonly owned = new Map<string, Sighting[]>();
  /** By key, the attachments that a document has had. */
  readonly files = new Map<string, string[]>();
  /** The attachments that documents have had which are not erased. */
  readonly usedFiles = new Set<string>();
  /** By erasure, the documents that have its tombstone, here or at the hub. */
  readonly erased = new Map<string, DocumentName[]>();
  /** By key. They also count as gone, as no index finds them. */
  readonly evicted = new Map<string, StoredDocument>();
  readonly #site: Site;

  private constructor(site: Site) {
    this.#site = site;
  }

  static async of(site: Site): Promise<Survey> {
    const { replica, definitions } = site;
    const survey = new Survey(site);
    for await (const { sightings } of copiesIn(site))
      await replica.turns.inBackground(each(sightings, (one) => survey.#add(one)));
    await replica.turns.inBackground(survey.#readPast());
    for await (const tombstone of documentsOf(replica, tombstonesCollection)) {
      const { collection, id, erasure } = fieldsOf(tombstone);
      const name = { collection: String(collection), id: String(id) };
      if (!isSystemCollection(name.collection)) append(survey.erased, String(erasure), name);
    }
    // X9. The hub knows nothing of a spoke's own collections.
    for (const dependency of replica.hub.status ? dependenciesIn(definitions.collections) : []) {
      if (replica.hub.shares(dependency.collection)) continue;
      for await (const document of documentsOf(replica, dependency.collection))
        for (const target of targetsOf(document, dependency)) survey.#askHub(target);
    }
    return survey;
  }

  *#readPast(): Steps<void> {
    const site = this.#site;
    const { events, versions, erasures } = site.replica;
    for (const sink of events.sinks()) yield* this.#readEvents(sink);
    yield* each(versions.since(0), (one) => this.#add(sightingOf(site, one, one.before(), timeAt(one.time)), true));
    yield* each(erasures.evicted(), (one) => {
      this.evicted.set(keyOf(one), one);
      this.gone.delete(keyOf(one));
      this.#add(sightingOf(site, one, one, one.state.lastStamp.time));
    });
    yield* each(this.gone.values(), (one) => {
      for (const owner of one.owners ?? []) append(this.owned, keyOf(owner), one);
    });
  }

  *#readEvents(sink: string): Steps<void> {
    const { events } = this.#site.replica;
    const limit = { events: erasureLimits.batchDocuments, bytes: eventLimits.valueBytes };
    let { oldest: cursor, storedEvents: left = 0 } = events.status(sink) ?? {};
    while (cursor !== undefined && left > 0) {
      const page = events.read(sink, cursor, limit) ?? [];
      for (const event of page)
        yield* each(event.kind === 'gap' ? [] : event.changes, (change) => {
          for (const document of change.isErased ? [] : [change.before, change.after])
            this.#add(sightingOf(this.#site, change, document, timeAt(event.time)));
        });
      cursor = page.at(-1)?.cursor;
      left -= page.filter(({ kind }) => kind !== 'gap').length;
    }
  }

  /** @param isNewestFirst decides between two sightings of the same millisecond */
  #add(sighting: Sighting, isNewestFirst = false): void {
    const { collection, id, time, owners, files } = sighting;
    if (isSystemCollection(collection)) return;
    const states = statesOf(this.#site.replica.watches.reader);
    const key = keyOf(sighting);
    for (const name of [sighting, ...(owners ?? [])]) this.#askHub(name);
    for (const file of files) append(this.files, key, file);
    if (files.length > 0 && !tombstoneAt(states, sighting, time)) for (const file of files) this.usedFiles.add(file);
    if (isWhole(states.state(collection, id))) return;
    const last = this.gone.get(key);
    if (!last?.owners || (owners && (isNewestFirst ? time > last.time : time >= last.time)))
      this.gone.set(key, sighting);
  }

  #askHub({ collection, id }: DocumentName): void {
    const { reader } = this.#site.replica.watches;
    if (reader.count(hubTombstonesCollection) === 0) return;
    const tombstone = tombstoneOf(statesOf(reader), { collection, id }, hubTombstonesCollection);
    if (tombstone) append(this.erased, tombstone.erasure, { collection, id });
  }
}

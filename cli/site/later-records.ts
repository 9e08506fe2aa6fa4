/**
 * The records that a restore must not set back: what was revoked after the backup stays revoked, and a number that was
 * given is not given again. They are collected from all newer copies of the site, and written into the backup's store.
 */
import { endedAtMilliseconds, endedAtSpokeCollection } from '../../access/ended-sessions.ts';
import { putRecord } from '../../access/erasure.ts';
import { documentValue, updatedAt } from '../../replica/crdt/document.ts';
import type { DocumentState } from '../../replica/crdt/document-node.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { endedSessionsCollection, isSecretCollection, serialsCollection } from '../../replica/values/collections.ts';
import { blocksCollection } from '../../resolvers/constraints/blocks.ts';
import { lastNumberIn, lastNumbersCollection } from '../../resolvers/constraints/last-numbers.ts';
import { sequencesCollection } from '../../resolvers/constraints/sequences.ts';
import { writeEach } from '../../server/deciders/records.ts';
import { passSecretCollection } from '../../server/passes/keys.ts';
import type { Records } from './erasure-lists.ts';

const sessionLists = [endedSessionsCollection, endedAtSpokeCollection];
const endedAt = (state: DocumentState): number => endedAtMilliseconds({ state });

/** For each collection whose records only move forward, how far a record has got. */
const progressByCollection = new Map<string, (state: DocumentState) => number>([
  ...sessionLists.map((collection) => [collection, endedAt] as const),
  [sequencesCollection, lastNumberIn],
  [lastNumbersCollection, lastNumberIn],
  [serialsCollection, lastNumberIn],
  [blocksCollection, updatedAt],
]);

/** Where Better Auth keeps the users to whom its secret documents refer. */
const usersCollection = 'users';

/** The documents that one copy has, by collection. A key counts as another one if its secret differs. */
type Survivors = ReadonlyMap<string, ReadonlySet<string>>;

type Document = Pick<StoredDocument, 'id' | 'state'>;

const nameOf = (collection: string, { id, state }: Document): string =>
  collection === passSecretCollection ? String(documentValue(state).secret) : id;

export class LaterRecords {
  /** The backup's collections whose documents give access. */
  readonly #credentials: readonly string[];
  /** By collection and id. */
  readonly #furthest = new Map<string, Map<string, DocumentState>>();
  readonly #survivors: Survivors[] = [];
  /** Whether any copy was read that is at least as new as the backup. */
  hasNewerCopy = false;

  /** @param collections those of the backup */
  constructor(collections: Iterable<string>) {
    this.#credentials = [...collections].filter((name) => isSecretCollection(name) || name === passSecretCollection);
  }

  get isEmpty(): boolean {
    return this.#furthest.size === 0 && this.#survivors.length === 0;
  }

  /** @param isOlder whether the copy is older than the backup, so that what it lacks was not removed */
  add(copy: Records, isOlder: boolean): void {
    for (const [collection, progressOf] of progressByCollection) {
      for (const { id, state } of copy.all(collection)) {
        const furthest = this.#furthest.getOrInsertComputed(collection, () => new Map());
        const former = furthest.get(id);
        if (former === undefined || progressOf(state) > progressOf(former)) furthest.set(id, state);
      }
    }
    if (isOlder) return;
    this.hasNewerCopy = true;
    if (this.#credentials.length === 0) return;
    const namesIn = (collection: string) =>
      new Set(Iterator.from(copy.all(collection)).map((one) => nameOf(collection, one)));
    this.#survivors.push(new Map([...this.#credentials, usersCollection].map((name) => [name, namesIn(name)])));
  }

  /** @param replica the backup's store. A spoke leaves the collections that it shares to its hub */
  async carryInto(replica: Replica): Promise<void> {
    for (const [collection, progressOf] of progressByCollection) {
      const isSessions = sessionLists.includes(collection);
      if (!isSessions && replica.hub.shares(collection)) continue;
      const later = [...(this.#furthest.get(collection) ?? [])].filter(([id, state]) => {
        const own = replica.watches.reader.get(collection, id);
        return own === undefined || progressOf(state) > progressOf(own.state);
      });
      await (isSessions ? endSessions : overwrite)(replica, collection, later);
    }
    for (const collection of this.#credentials) {
      if (replica.hub.shares(collection)) continue;
      const revoked = [...replica.watches.reader.all(collection)].filter((one) => this.#isRevoked(collection, one));
      await writeEach(replica, revoked, (writer, { id }) => writer.remove(collection, id));
    }
  }

  /** A lasting credential that went with its user comes back with that user, who could not sign in otherwise. */
  #isRevoked(collection: string, document: Document): boolean {
    const { user, ...fields } = documentValue(document.state);
    const isToken = Object.keys(fields).some((field) => /^(?:token|expires_?at)$/i.test(field));
    return this.#survivors.some((survivors) => {
      if (survivors.get(collection)?.has(nameOf(collection, document))) return false;
      return isToken || collection === passSecretCollection || survivors.get(usersCollection)?.has(String(user));
    });
  }
}

type Later = readonly (readonly [id: string, state: DocumentState])[];

function overwrite(replica: Replica, collection: string, records: Later): Promise<void> {
  return writeEach(replica, records, (writer, [id, state]) => {
    const fields = documentValue(state);
    putRecord(
      writer,
      collection,
      id,
      collection === blocksCollection ? fields : { ...fields, last: lastNumberIn(state) },
    );
  });
}

/** Each record keeps its time, so that the tokens which were issued after it stay valid, such as a spoke's new one. */
function endSessions(replica: Replica, from: string, records: Later): Promise<void> {
  // A spoke may be unable to reach its hub, and may not write to the hub's list.
  const collection = replica.hub.status === undefined ? from : endedAtSpokeCollection;
  return writeEach(replica, records, (writer, [subject, state]) => {
    const own = writer.stored(collection, subject);
    if (own === undefined || endedAt(own.state) < endedAt(state))
      putRecord(writer, collection, subject, { endedAt: endedAt(state) });
  });
}

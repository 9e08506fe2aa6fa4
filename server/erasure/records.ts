/**
 * The record of an erasure, from which any replica continues its work. See docs/internals/formats.md, "System
 * collections".
 */
import { putRecord } from '../../access/erasure.ts';
import { erasureLimits } from '../../common/limits/erasure.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { dependenciesIn } from '../../definitions/owners.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { Time } from '../../replica/crdt/version.ts';
import { erasuresCollection } from '../../replica/erasure/tombstones.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import type { ErasureCount } from '../../resolvers/erasure-report.ts';
import { recordPages } from '../../uploads/records/record-pages.ts';

export interface Site {
  readonly replica: Replica;
  readonly definitions: Definitions;
}

/** The old versions that buckets have refused to delete. */
export type KeptVersions = Readonly<{ addresses: readonly string[]; unlisted: number; reason: string }>;

type Fields = Readonly<{
  /** The first document; empty for a spoke's part of the hub's erasure. */
  collection: string;
  id: string;
  subject: string | null;
  time: Time;
  /** Each request and each late write begins a round. */
  round: number;
  /** The last round whose documents are gone, with its time, its log and its request to forget. */
  removed: number;
  removedAt: Time;
  log: string;
  forgetting: number;
  /** The last round whose bytes the running replicas have forgotten. */
  forgotten: number;
  /** At a spoke, the hub's `removedAt` that this round follows. */
  follows: Time;
  counts: readonly ErasureCount[];
  files: number;
  problem: string | null;
  /** Null until a round has looked for old versions, which an earlier release does not do. */
  keptVersions: KeptVersions | null;
  /** The references with `onRemove` that the last round has followed. Null if its release did not record them. */
  references: readonly string[] | null;
}>;

export type Erasure = Fields & { readonly key: string };

export const blank: Fields = {
  collection: '',
  id: '',
  subject: null,
  time: 0,
  round: 0,
  removed: 0,
  removedAt: 0,
  log: '',
  forgetting: 0,
  forgotten: 0,
  follows: 0,
  counts: [],
  files: 0,
  problem: null,
  keptVersions: null,
  references: null,
};

/** Names each reference with `onRemove`, for the field `references`. */
export const followedReferences = ({ collections }: Definitions): readonly string[] =>
  dependenciesIn(collections).map(({ collection, path, to }) => JSON.stringify([collection, path, to]));

export const fieldsOf = (document: StoredDocument | undefined): ValueObject =>
  document ? documentValue(document.state) : {};

export const erasureIn = (key: string, record: StoredDocument | undefined): Erasure => ({
  ...blank,
  ...fieldsOf(record),
  key,
});

/** Each transaction of the job has a condition on the record, so two holders of the lease do no work twice. */
export function lockErasure(writer: DocumentWriter, key: string): Erasure {
  writer.require(erasuresCollection, key);
  return erasureIn(key, writer.stored(erasuresCollection, key));
}

export function saveErasure(writer: DocumentWriter, key: string, fields: Partial<Fields>): void {
  lockErasure(writer, key);
  putRecord(writer, erasuresCollection, key, fields);
}

/** Walks through a collection in short turns. */
export async function* documentsOf(replica: Replica, collection: string): AsyncGenerator<StoredDocument> {
  if (replica.watches.reader.count(collection) === 0) return;
  for await (const { ids, view } of recordPages(replica, collection))
    yield* ids.flatMap((id) => view.get(collection, id) ?? []);
}

export function* inBatches<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  const size = erasureLimits.batchDocuments;
  for (let start = 0; start < items.length; start += size) yield items.slice(start, start + size);
}

export function append<Item>(lists: Map<string, Item[]>, key: string, item: Item): void {
  if (!lists.get(key)?.push(item)) lists.set(key, [item]);
}

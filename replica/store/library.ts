/**
 * What `tideline/replica` exports: the document store without GraphQL and HTTP.
 * docs/guide/in-your-application.md, section "Your own interface".
 */

export { atOnce, type Steps } from '../environment/turns.ts';
// For adapters of one's own.
export type { Gossip, GossipHandlers } from '../gossip/gossip.ts';
export { inProcessGossip } from '../gossip/in-process.ts';
export type { Bucket, BucketObject } from '../log/bucket.ts';
export type { Journal } from '../log/journal.ts';
export type { Log } from '../log/log.ts';
export type { Snapshots } from '../log/snapshots.ts';
// For a connection of one's own between sites.
export { replicaNameAt } from '../names/spoke-names.ts';
export type { ReplicaOptions } from '../options.ts';
export type { Group, GroupingDefinition } from '../query/aggregates/grouping.ts';
export type { Filter } from '../query/filters/filter.ts';
export type { OrderField } from '../query/filters/order.ts';
export type { DocumentReader } from '../query/indexes/document-reader.ts';
export { type GroupsChange, groupsIn, type LiveAggregateDefinition } from '../query/live/live-aggregate.ts';
export type { LiveQueryDefinition, ResultChange } from '../query/live/result-change.ts';
export { cursorOf } from '../query/pages/cursor.ts';
export type { Page, PageRequest } from '../query/pages/page-request.ts';
export type { StoredDocument } from '../query/stored-document.ts';
export type { Committed, LiveEvent, OpenLiveQuery, Replica } from '../replica.ts';
export { openReplica } from '../running/running-replica.ts';
export type { Bridge, Hub, HubStatus, SharedCollection, SiteConnection, SiteSocket, Spoke, Spokes } from '../sites.ts';
export { memoryTables } from '../table/memory.ts';
export type { Tables } from '../table/table.ts';
export type { DocumentWriter, Transaction } from '../transaction.ts';
export { type Json, jsonFromValue, objectFromJson, valueFromJson } from '../values/json.ts';
export type { Path } from '../values/keypath.ts';
export { parseKeypath } from '../values/keypath.ts';
export type { Value, ValueObject } from '../values/value.ts';
export type { View } from '../view.ts';
export { documentJson } from './documents.ts';
export { random, timers } from './machine.ts';
export { readPage } from './own-reader.ts';
export { openStore, type Store, type StoreOptions } from './store.ts';

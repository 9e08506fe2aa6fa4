/** Names of collections. */

/** The prefix of system collections, which no generic field of the API reads or writes. */
export const systemPrefix = '__';

/**
 * The prefix of defined collections with secrets, such as sessions. They have no versions and no events. A release that
 * does not know the prefix takes them for system collections, so it hides them too.
 */
export const secretPrefix = '__secret_';

export const isSecretCollection = (name: string): boolean => name.startsWith(secretPrefix);

export const isSystemCollection = (name: string): boolean => name.startsWith(systemPrefix) && !isSecretCollection(name);

export const attachmentsCollection = '__attachments';
export const sinksCollection = '__sinks';
export const eventsCollection = '__events';
export const versionsCollection = '__versions';
export const hubCollection = '__hub';
export const marksCollection = '__marks';
/** A document for each attachment and each subject who uploaded it. */
export const uploadsCollection = '__attachmentUploads';
/** A replica's own note of erasures that need another round. No snapshot has it. */
export const lateWritesCollection = '__lateWrites';
/** A replica's notes of removals that may have missed a value which `migrate` had moved (D43). */
export const lateRemovalsCollection = '__lateRemovals';
export const logAheadCollection = '__logAhead';
/** S7. Each spoke gets its own refused writes as documents, together with the refresh that takes them back. */
export const refusedCollection = '__refusedWrites';
/** The spokes whose copies the operator of a hub has asked for. */
export const recallsCollection = '__recalls';
export const endedSessionsCollection = '__endedSessions';
/** The last id of each model of Better Auth, if its ids are serial. */
export const serialsCollection = `${secretPrefix}serials`;

/** The collection in which a spoke gets the hashed unique values of documents outside its scope. */
export const shadowsOf = (collection: string): string => `__shadows_${collection}`;

/** S15. Whether a spoke pauses if its hub loses writes to a collection. The link repairs its own records. */
export const isMissedIfLost = (name: string): boolean => !isSystemCollection(name) || name === endedSessionsCollection;

const derived = new Set([
  lateWritesCollection,
  lateRemovalsCollection,
  eventsCollection,
  versionsCollection,
  sinksCollection,
  hubCollection,
  marksCollection,
  logAheadCollection,
]);

/** No transaction writes these: each replica derives them from the log. No list has them. */
export const isDerivedCollection = (name: string): boolean => derived.has(name);

export const hasIndexes = (name: string): boolean => name === versionsCollection || !derived.has(name);

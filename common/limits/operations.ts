import { kibibyte, mebibyte } from './units.ts';

/** The limits of one GraphQL operation. */
export const operationLimits = {
  /**
   * The result of one operation in memory, as it is estimated while it is made: a page of 10,000 documents of 25 kB.
   * Requests that need more at once would take the memory of all others.
   */
  operationMemoryBytes: 256 * mebibyte,
  /** In a small heap, one result may take only this share of it. */
  resultHeapShare: 1 / 4,
  /** The share of results that are made side by side. The oldest, and one of `smallResultBytes`, always has room. */
  sharedResultHeapShare: 1 / 4,
  smallResultBytes: mebibyte,
  /** What the error of a field counts: it has a stack and a path, and is copied for the client. */
  fieldErrorBytes: 4 * kibibyte,
  /** What a field counts while it waits: its suspended work, and the promises of the objects above it. */
  pendingFieldBytes: 2 * kibibyte,
  /** The same for an item of a list, for which graphql-js makes several promises. */
  promisedItemBytes: kibibyte,
  /** The share of the heap that the writes of one operation may take, as resolvers/write-size.ts estimates them. */
  writtenHeapShare: 1 / 2,
  /** Operations that run side by side have that share together. One that writes no more than this always has room. */
  smallWrittenBytes: 4 * mebibyte,
  /** The documents behind sets of references in one result. No argument sizes these lists, and nested ones multiply. */
  documentsBehindSets: 100_000,
  /** A custom resolver may wait for other services, but no longer than clients wait for an answer. */
  customResolverMilliseconds: 30_000,
  /** Commands in one request without GraphQL. They become fields of one mutation, which the next limits apply to. */
  commands: 500,
  /** The characters, depth and tokens of one GraphQL document: more than anyone writes by hand. */
  queryCharacters: 100 * kibibyte,
  queryDepth: 24,
  queryTokens: 20_000,
  /** Its fields with all fragments expanded. Those outside of lists are executed in one turn. */
  queryFields: 100_000,
  /** Nested brackets of any kind: the deepest document as a literal, far from a stack overflow in the parser. */
  queryNesting: 256,
  /** Characters of parsed queries in the cache; as syntax trees they take about a hundred times as much memory. */
  cachedQueryCharacters: 512 * kibibyte,
  /** Characters of the queries that clients store by hash, in total and each. An app has some tens of thousands. */
  storedQueryCharacters: 8 * mebibyte,
  storedQueryCharactersPerClient: 512 * kibibyte,
  /** An operation whose reused fragments give it more fields gets no plan: a planned field takes a kilobyte. */
  charactersPerPlannedField: 4,
  /** How long a request waits for its token. */
  tokenWaitMilliseconds: 5_000,
  /** How long a read waits for the end of the log: far more than Redis needs, and less than a user notices much. */
  catchUpMilliseconds: 1_000,
  /** Like that, for every request without a token. Past it, a slow Redis must not make all queries slow. */
  ownWritesMilliseconds: 100,
  /** `causality.client`, the name of a writer: room for a UUID and a prefix. Only its hash is stored. */
  clientNameCharacters: 128,
  /** How far `writtenAt` may be behind: adapters correct their clocks by the `Date` header, in whole seconds. */
  clientClockMilliseconds: 3_000,
  /** A write that arrives later after its `writtenAt` has waited for the network, whatever `causality.online` says. */
  onlineWriteMilliseconds: 2_000,
  /** How long an outdated client waits between attempts: it costs little, and notices a rollback soon. */
  upgradeRetrySeconds: 10,
  /** The tokens, and the clients, of `causality.seen`: about one for each collection of an app. */
  seenItems: 32,
  /** A read view that is open longer is ended with an error, as it keeps former states in memory. */
  viewMilliseconds: 60_000,
} as const;

/** These limits decide when a queued write is refused for good, if its error is only assumed to be temporary. */
export const refusalLimits = {
  /** Most refusals end within these attempts, and a control would use up more of a limiter's budget. */
  attemptsWithoutControl: 3,
  /** A single control may pass because a limiter's window has just ended. */
  passedControls: 3,
  /** As long as a device waits for a resolver that keeps throwing. */
  aloneMilliseconds: 10_000,
  /** While all mutations are refused, a client waits for this share of the time that the refusals have lasted. */
  backoffShare: 0.25,
  /** Clients pause for up to ten seconds by themselves, and most limiters count for a minute. */
  backoffSeconds: { least: 10, most: 90 },
  /** The refused writes that a server remembers. Each device has only one at a time. */
  writes: 50_000,
  /** The longest idempotency key, with room for quotes and escapes. */
  keyCharacters: 258,
} as const;

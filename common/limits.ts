/** Every limit, with the reason for its value. Units are bytes, milliseconds or counts, as the names say. */
import { limits as sharedLimits } from './shared-limits.ts';

const kibibyte = 1024;
const mebibyte = 1024 * kibibyte;

/** Bundlers leave out an unused table only if a function computes it. */
const computed = <const Table>(make: () => Table): Table => make();

const serverLimits = /* @__PURE__ */ computed(() => ({
  // Documents, replicas and requests

  /** One encoded transaction. Redis runs its append in one go, during which all other clients wait. */
  transactionBytes: 32 * mebibyte,
  /** P93, P97. The most documents that are committed or applied without a pause: some ten milliseconds. */
  appliedDocuments: 1_000,
  /**
   * P95. The most documents that a swap of the state lists as changes. They take one turn, of up to half a second, and
   * some 40 MB; a swap without such a list ends the operations that are reading.
   */
  swappedDocuments: 20_000,
  /** One transaction in memory, in its wire form: several documents of the maximum size. */
  transactionMemoryBytes: 256 * mebibyte,
  /**
   * A document decoded from bytes may take this many times documentMemoryBytes. Replicas that are cut off may each
   * extend a document up to its limit; the merged document has the sum, and must not be refused.
   */
  mergedMemoryFactor: 4,
  /** Of the heap beyond fixedHeapBytes, a decoded document or transaction may take this share, if that is more. */
  decodedHeapShare: 2 / 3,
  /** M25. What one write may add to a document that is already too large: enough for the stamps of changed values. */
  oversizedGrowthBytes: 4 * kibibyte,
  /** A transaction decoded from bytes: twice what a replica writes, as a later version may estimate differently. */
  foreignTransactionMemoryBytes: 512 * mebibyte,
  /** Idempotency keys: clients that were offline resend within a day. All replicas of a site need the same values. */
  keyMilliseconds: 24 * 60 * 60 * 1_000,
  /** Keys take 64 MiB at most, in blocks that are written to the disk while they fill up. */
  keyBlockBytes: 16 * kibibyte,
  keyBlocks: 4_096,
  /** Ids and collection names that are recorded with a key: enough for the results of ten requests. */
  recordedResultBytes: 256,
  undo: {
    /** H25. Up to so many documents, an undo takes milliseconds, and so finds a moment in which nobody writes them. */
    requiredDocuments: 100,
    /** H31. Far longer than a replica of a hub can lag and still append what a spoke sent. */
    claimMilliseconds: 600_000,
    /** More than a person reads, in about 100 kB. */
    listedSkips: 1_000,
    /** The documents of a preview: about one screen. */
    samples: 10,
    /** A page of transactions ends with the transaction that passes so many versions: some tens of milliseconds. */
    searchedVersions: 2_000,
    /** H24. An offline write reads so many versions of a document without a pause. */
    versionsWithOriginals: 32,
    /** H35. Between two looks for removals that an undo has crossed. A look costs one search in an index. */
    lookMilliseconds: 500,
  },
  /** What a site stores for its sinks. All replicas derive it from the log, so these belong to the site's format. */
  events: {
    /** Delivered events can be replayed for so long. */
    keptMilliseconds: 24 * 60 * 60 * 1_000,
    /** Of one sink: some hundred thousand events. They are in each data folder, and in each snapshot. */
    keptBytes: 256 * mebibyte,
    /** The documents of one event, and its paths: enough for a batch of an import. */
    valueBytes: 4 * mebibyte,
    /** A selection that no replica has had for so long is dropped. A deployment by mistake is undone sooner. */
    undeclaredMilliseconds: 24 * 60 * 60 * 1_000,
    /** How often a selection is confirmed: a transaction each time. */
    confirmMilliseconds: 60 * 60 * 1_000,
    /** How often a replica looks for what is too old, and how many events one transaction drops: a few milliseconds. */
    tidyMilliseconds: 60_000,
    droppedAtOnce: 256,
  },
  history: {
    /** The default bound: about half a million versions of small documents, in each data folder and each snapshot. */
    keptBytes: 256 * mebibyte,
    /** Less is surely meant in another unit. */
    leastBytes: mebibyte,
    /** The versions of a document with more text store only what a write replaces. */
    wholeTextBytes: 1_024,
    /** On average, one in so many of those versions is whole all the same: a reader goes through the others. */
    wholeEvery: 64,
    /** Ten years. */
    mostDays: 3_660,
    /** A page without `first`: each version has two whole documents. */
    pageSize: 100,
    /** Of the argument `paths`: each is compared with each written keypath. */
    paths: 100,
  },
  /** Writes that live events can name to their authors: those that a client may have missed while it reconnected. */
  recentWrites: 1_000,
  /** Compiled rights in the cache: enough for all principals that are active at once, at some kibibytes each. */
  rightsKept: 10_000,
  /**
   * The result of one operation in memory, as it is estimated while it is made: a page of 10,000 documents of 25 kB.
   * Requests that need more at once would take the memory of all others.
   */
  operationMemoryBytes: 256 * mebibyte,
  /** The share of the heap that the writes of one operation may take, as resolvers/write-size.ts estimates them. */
  writtenHeapShare: 1 / 2,
  /** Operations that run side by side have that share together. One that writes no more than this always has room. */
  smallWrittenBytes: 4 * mebibyte,
  /** The documents behind sets of references in one result. No argument sizes these lists, and nested ones multiply. */
  documentsBehindSets: 100_000,
  /** A custom resolver may wait for other services, but no longer than clients wait for an answer. */
  customResolverMilliseconds: 30_000,
  /** `extensions.warnings` of one response: their number, and the documents and names that each looks at and lists. */
  warnings: 10,
  documentsPerWarning: 100,
  namesPerWarning: 20,
  /** Documents per collection that a start checks against the definition, in 100 ms. `tideline check` reads all. */
  documentsCheckedAtStart: 10_000,
  /** Documents that a write scans while the index of a unique key is built: tens of milliseconds in one turn. */
  documentsScannedForKey: 10_000,
  /** Values of a unique key that a report names as duplicates, and documents that it names for each. */
  duplicatesNamed: 10,
  /** Duplicates that a replica keeps in memory and lists. It looks for further ones when these are settled. */
  duplicatesListed: 100,
  /** How linked sites ask the decider of a unique key. */
  deciders: {
    /** How long a write waits for a link that counts as down: the status of a link lags by a second. */
    linkMilliseconds: 2_000,
    /** How long a write waits for the next answer. A way from one spoke to another and back passes six commits. */
    answerMilliseconds: 8_000,
    /** The age at which a site removes a request that its replica has left behind. No commit waits for so long. */
    requestMilliseconds: 60_000,
    /** Between two looks for work that no change has announced. */
    lookMilliseconds: 1_000,
    /** Requests or answers in one transaction: far fewer documents than a hub takes. */
    batchRecords: 500,
  },
  /** The most matches that an `offset` skips if no index has the order: their keys are sorted in memory. */
  sortedOffset: 100_000,
  /** The fields of one index, and the indexes in a collection's option `indexes`: each costs every write. */
  indexFields: 8,
  indexesOfCollection: 32,
  /** Entries of its rarest word that a search gathers, at 100 bytes each. With more it reads the documents instead. */
  searchCandidates: 500_000,
  /** The fields of a text index: each adds a character to every key. */
  searchFields: 16,
  /** In development, a scan that reads so many documents is a warning: it begins to cost more than the request. */
  scanWarningDocuments: 1_000,
  /** Clients choose the shapes of queries, so the lines about them are limited: scans in all, slow ones per window. */
  scanWarningLines: 1_000,
  slowOperationLines: 20,
  slowOperationWindowMilliseconds: 60_000,
  /** The slowest fields that such a line names, and the length of a path or of the operation's name in it. */
  slowOperationFields: 5,
  loggedNameCharacters: 200,
  /** Keys under which one live query is filed. A query with more is notified of every change of its collection. */
  liveQueryKeys: 10_000,

  /** The JSON of a GraphQL request: one document of the maximum size, escaped, plus the query. */
  requestBytes: 33 * mebibyte,
  /** Operations in one request: what a web page asks for at once. */
  batchedOperations: 10,
  watchedQuery: {
    /** Of its result as JSON: two results are compared in one turn. */
    characters: 8 * mebibyte,
    /** It rests so many times as long as its execution took, and at most so many milliseconds. */
    restFactor: 3,
    restMilliseconds: 1_000,
    /** The first and the longest pause after an error that may pass without a write. */
    retryMilliseconds: [1_000, 60_000],
  },
  /** Commands in one request without GraphQL. They become fields of one mutation, which the next limits apply to. */
  commands: 500,
  /** The characters, depth and tokens of one GraphQL document: more than anyone writes by hand. */
  queryCharacters: 100 * kibibyte,
  queryDepth: 24,
  queryTokens: 20_000,
  /** Nested brackets of any kind: the deepest document as a literal, far from a stack overflow in the parser. */
  queryNesting: 256,
  /** Characters of parsed queries in the cache; as syntax trees they take about a hundred times as much memory. */
  cachedQueryCharacters: 512 * kibibyte,
  /** Characters of the queries that clients store by hash, in total and each. An app has some tens of thousands. */
  storedQueryCharacters: 8 * mebibyte,
  storedQueryCharactersPerClient: 512 * kibibyte,
  /** An operation whose reused fragments give it more fields gets no plan: a planned field takes a kilobyte. */
  charactersPerPlannedField: 4,
  /**
   * All request bodies until they are answered, and large responses until they are read: fifteen of the largest
   * requests, which take several times as much once parsed.
   */
  inFlightBytes: 512 * mebibyte,
  /** Bodies up to this size are not counted: on all possible connections they take at most 192 MB. */
  smallBodyBytes: 16 * kibibyte,
  /** About the size above which responses are created and sent in pieces; a piece takes about a millisecond. */
  largeAnswerBytes: 256 * kibibyte,
  answerPieceCharacters: 64 * kibibyte,
  /** A smaller response fits into TCP's first window, so compression would save it no round trip. */
  leastCompressedAnswerBytes: 12 * kibibyte,
  /** The sizes of compressed messages on a socket. The largest holds the event loop for some tens of milliseconds. */
  leastCompressedMessageBytes: kibibyte,
  mostCompressedMessageBytes: 4 * mebibyte,
  /** A body must bring this much per window, or its sender is disconnected: the slowest mobile network is faster. */
  slowestBodyBytesPerSecond: 2 * kibibyte,
  bodyWindowMilliseconds: 10_000,
  /**
   * Verified tokens that are remembered, as verifying one takes as long as answering a request. With tokens of 1 kB,
   * this is 20 MB.
   */
  verifiedTokens: 20_000,
  /** A longer header is verified each time: few issuers write tokens beyond 4 kB. */
  verifiedTokenCharacters: 8 * kibibyte,
  /** A secret that signs tokens, or is one: as long as its SHA-256 (RFC 7518, section 3.2), so nobody can guess it. */
  secretBytes: 32,
  /** A JWKS: a key takes less than 4 kB, with a certificate, and issuers have a handful. */
  keySetBytes: 256 * kibibyte,
  keySetMilliseconds: 5_000,
  /** Keys that an issuer has withdrawn are refused after this time. */
  keySetAgeMilliseconds: 5 * 60 * 1_000,
  /** The shortest time between two reads of a JWKS: anybody can send tokens of unknown keys. */
  keySetPauseMilliseconds: 10_000,
  /** The interval at which the tokens of open connections are checked for their expiry. */
  tokenLookMilliseconds: 500,
  /** The interval at which the files of the certificate are read: programs renew them days before they expire. */
  certificateLookMilliseconds: 10_000,
  /** One line of the audit log: documents that it lists, and characters of a name that a client chose. */
  auditedDocuments: 100,
  auditedNameCharacters: 200,
  /** Entries of `extensions.access`: more than a person reads, and about 50 kB. */
  accessDecisions: 100,
  /**
   * The cost of one client's operations in a minute: 10,000 objects or 1,000 writes a second. Half of it, which a
   * client may use at once, is an import of 25,000 rows, or a first sync of 100,000.
   */
  clientCostPerMinute: 600_000,
  /** The part of it that a client may use at once, as for an import: the rest becomes available evenly. */
  clientCostBurst: 1 / 2,
  /** The smallest operation takes as long as ten objects of a page. */
  costOfOperation: 10,
  /** Q50. The time that a client gets at each replica in a minute: a tenth. */
  clientMillisecondsPerMinute: 6_000,
  /** With less, a client that has used up its reserve would wait for more than a minute. */
  leastClientMillisecondsPerMinute: 1_000,
  /** The time that a client may use at once: dozens of screens, even with cold code on a slow machine. */
  clientReserveMilliseconds: 10_000,
  /** The time that its short operations may take beyond that, before it is refused. */
  clientDebtMilliseconds: 500,
  /** Its operations that wait for time: each holds a view. The screens of several tabs have fewer. */
  clientWaitingOperations: 64,
  /** A client that was refused in the last second waits this long for each of its open requests. */
  slowdownMilliseconds: 250,
  /** No request waits longer for it: clients and proxies must see the refusal before they time out. */
  longestSlowdownMilliseconds: 5_000,
  /** The requests that wait for it at once, of all clients: some megabytes. */
  slowedRequests: 1_000,
  /**
   * The bytes that one client may upload in a day: several films, but too few to fill a disk before an operator
   * notices.
   */
  clientUploadBytesPerDay: 10 * 1024 * mebibyte,
  /** The part of all sockets, subscriptions and bytes in flight that one client may hold. */
  clientShare: 1 / 4,

  /** WebSockets in total, subscriptions per socket, and how long a socket may wait before connection_init. */
  sockets: 20_000,
  subscriptionsPerSocket: 1_000,
  /** L79. How long a handshake yields to further sockets that arrive. Clients give up after some tens of seconds. */
  handshakeWaitMilliseconds: 10_000,
  connectionInitMilliseconds: 5_000,
  /** Unsent bytes of a connection at which the next response or event ends it: its client does not read. */
  socketUnsentBytes: 64 * mebibyte,
  /**
   * The same for all connections together, including what is being sent; and as a share of the heap, to leave memory
   * for the rest of the process.
   */
  socketsBufferedBytes: 512 * mebibyte,
  socketsBufferedHeapShare: 1 / 4,
  /** The memory that a queued message takes besides its bytes. */
  frameOverheadBytes: 512,
  /** Messages other than operations: a ping, a pong or a connection_init with a token needs no more. */
  plainMessageCharacters: 64 * kibibyte,
  /** Refused origins and hosts that are logged, once each: an attacker may send any number of them. */
  loggedRefusals: 100,
  /** Connections in total: the WebSockets, and plain requests beside them. */
  connections: 24_000,
  /** Headers are sent at once; a whole request may take as long as the largest upload at 3 Mbit/s. */
  headersMilliseconds: 15_000,
  requestMilliseconds: 3_600_000,
  /**
   * The default of IDLE_TIMEOUT_SECONDS. Many proxies keep connections for a minute: if the server closed them first, a
   * proxy would send requests on connections that are just being closed, and answer 502.
   */
  idleConnectionMilliseconds: 75_000,
  /**
   * The handshake with one of a name's addresses, before the next is tried: three round trips by satellite. A dead
   * address delays each connection by so much, so this stays below the deadline of a bucket.
   */
  addressMilliseconds: 2_000,
  /** The same for all other connections of a process. Those to Redis must open within redisSilenceMilliseconds. */
  usualAddressMilliseconds: 900,
  /** Subscriptions in total. One that shares its topic takes about 2 kB, besides its socket; see L80 for others. */
  subscriptions: 100_000,
  /** L79. The share of the heap for subscriptions that wait for their start. */
  waitingHeapShare: 0.15,
  /** L80. New subscriptions are refused at this part of the heap at which writes are refused. */
  subscribedHeapShare: 0.8,
  /** The query and variables of one subscription together: they are kept as long as it is open. */
  subscriptionCharacters: mebibyte,
  /** The JSON of a member's value in a room: a cursor, a selection and a name. Each reader gets it at each change. */
  presenceBytes: 2 * kibibyte,
  presenceDepth: 16,
  /** Members of a room: an event with all of them has at most a mebibyte. */
  presenceRoomMembers: 500,
  /** The rooms of which one connection is a member: each has a live query that watches its access. */
  presenceRoomsPerSocket: 100,
  /** Members of all rooms, of this replica and of others: their values take at most 40 MB and 100 MB. */
  presenceMembers: 20_000,
  presenceRemoteMembers: 50_000,
  /** Of one connection, in all its rooms: more than the frames of most screens. */
  presenceSetsPerSecond: 100,
  /** The shortest and the longest pause between two events of a room, and the share of time that they may take. */
  presencePauseMilliseconds: [50, 2_000],
  presenceRoomShare: 1 / 10,
  /** A room with this many members is crowded. Its shortest pause is that between the moves of a cursor. */
  presenceCrowd: 50,
  presenceCrowdPauseMilliseconds: 100,
  /** How long the answers to moves in a crowded room wait for its next event, and how much of them. */
  postponedAnswerMilliseconds: 150,
  postponedAnswerCharacters: 2 * kibibyte,
  /** A message to another replica takes no further room once it has this size. */
  presenceMessageCharacters: 256 * kibibyte,
  /** Larger ones are not parsed: this leaves space for a full room with long subjects. */
  presenceMessageBytes: 16 * mebibyte,
  /** How long other replicas get to make themselves known, and to send a room, before its first event goes out. */
  presenceGreetingMilliseconds: 250,
  presenceAnswerMilliseconds: 1_000,
  /** The replicas with which one exchanges members: more than any site has. */
  presencePeers: 256,
  /** Unsent bytes of a connection above which no more events are written to it: they are merged until it reads. */
  connectionUnsentBytes: 64 * kibibyte,
  /** Frames up to this size are copied for each reader; larger ones are shared, at the price of a second write. */
  copiedFrameBytes: 4 * kibibyte,
  /** How long a client may read nothing, besides the time that a slow line needs for the bytes already sent. */
  unreadMilliseconds: 10_000,
  slowestBytesPerSecond: 16 * kibibyte,
  /** The interval at which the progress of each connection is checked: short enough for the limits above. */
  lookMilliseconds: 3_000,
  /** The operating system accepts more only after it has sent a good part of its buffer: this much on a slow line. */
  takenAtOnceBytes: 256 * kibibyte,
  /** The buffers of both operating systems for one connection: Linux has at most 4 MiB to send and 6 MiB to receive. */
  systemBufferBytes: 10 * mebibyte,
  /** Events that may wait on a connection behind one that is still being executed, before they are merged. */
  queuedEvents: 1_024,
  /** A cache of first events, for clients that subscribe to the same at once: after a restart there are many. */
  sharedFirstBytes: 16 * mebibyte,
  /** The memory of one of them besides its response: its key and objects. */
  sharedFirstOverheadBytes: kibibyte,
  /**
   * The interval of pings on a WebSocket, which is closed if the client does not answer, and of comments on an event
   * stream. It is short enough that proxies do not close idle connections.
   */
  signOfLifeMilliseconds: 12_000,
  /** Unread events of a `transactions` subscription. They cannot be merged, so above this the stream ends. */
  unreadTransactions: 10_000,

  /** The maximum of one append. */
  appendBytes: mebibyte,
  /** The arguments of one request to Redis. Longer ones go in pieces: an operator or a host may allow only 1 MiB. */
  redisRequestBytes: 960 * kibibyte,
  /** Pieces of a sender that has ended expire, later than the largest transaction takes at each piece's deadline. */
  redisPieceMilliseconds: 5 * 60 * 1_000,
  /** Sentinels that each connection listens to for a new master: deployments have three or five. */
  watchedSentinels: 10,
  /** An append without a reply by then counts as cut off, and writes go to the journal. */
  appendDeadlineMilliseconds: 2_000,
  /** Entries per read of the log. */
  readEntries: 500,
  /**
   * A read of the log stops at this many bytes, after at least one entry: it bounds the memory while a replica catches
   * up.
   */
  readBytes: 8 * mebibyte,
  /** A read of the log: the largest entry over a slow network. */
  readDeadlineMilliseconds: 10_000,
  /** The interval of pings to Redis, and the silence after which a connection counts as lost. */
  redisProbeMilliseconds: 250,
  redisSilenceMilliseconds: 1_250,
  /** The longest interval of reconnects to Redis: the delay with which a replica notices that Redis is back. */
  redisRetryMilliseconds: 500,
  /**
   * How long a transaction waits until the log contains everything that it saw. If a part is missing for a minute, its
   * replica is probably down. The log can do without that part, but the writes that wait behind the transaction cannot.
   */
  contextMilliseconds: 60_000,
  /** Positions that one script trims from the log, as all clients wait for it. */
  trimmedPositions: 10_000,
  /**
   * Commands for chunks of a snapshot in flight at once. Made in one turn, they block other work no longer than one
   * chunk does.
   */
  chunkCommandsAtOnce: 64,
  /** The listing of a snapshot grows by this many chunks, as their total number is known only at its end. */
  chunksListedAtOnce: 100,
  /** A heartbeat is a few hundred bytes; anything larger is not one. */
  heartbeatBytes: 64 * kibibyte,
  /** Entries buffered beyond a gap. More are dropped, as reading the log brings them. */
  waitingEntries: 10_000,
  heartbeatMilliseconds: 1_000,
  /** A replica that misses this many heartbeats is considered gone. */
  silentHeartbeats: 10,
  /**
   * P83. A replica that was heard within this many heartbeats, and did not say that it leaves, may come back. The site
   * only gets the next format if all of these read it.
   */
  formatHeartbeats: 60,
  /** The same, if something waits for the format: long enough to hear every replica that runs and reaches the site. */
  wantedFormatHeartbeats: 3,
  /** How long a write waits for an index, or competes for what it requires. Less than a view lives. */
  contentionMilliseconds: 30_000,
  /**
   * Turns at a contested document. `milliseconds`: how long others hold back for a replica whose write was void, at
   * first and at most. `documents`: so many lines are remembered. `ofOne`: so many of one transaction's conditions.
   */
  documentTurns: { milliseconds: [50, 2_000], documents: 1_000, ofOne: 16 },
  /** The rulings on conditional transactions: those of 16 million positions, in at most 7 MB. */
  rulings: { positions: 1_024, documents: 16_384 },
  /** Part of the API: the `replica` subscription sends at most one event per second. */
  statusMilliseconds: 1_000,
  /** How long a request waits for its token. */
  tokenWaitMilliseconds: 5_000,
  /** `causality.client`, the name of a writer: room for a UUID and a prefix. Only its hash is stored. */
  clientNameCharacters: 128,
  /** A24. How far `writtenAt` may be behind: adapters correct their clocks by the `Date` header, in whole seconds. */
  clientClockMilliseconds: 3_000,
  /** A24. The tokens, and the clients, of `causality.seen`: about one for each collection of an app. */
  seenItems: 32,
  /** A read view that is open longer is ended with an error, as it keeps former states in memory. */
  viewMilliseconds: 60_000,
  /** The newest entries, kept in memory to append again if the log is rolled back: a few minutes of a busy site. */
  keptEntryBytes: 32 * mebibyte,
  /** Chain hashes kept in memory to check tokens and messages. */
  knownMarks: 100_000,
  /** P100. The positions whose tokens a replica can tell from those of a lost history: at most 16 MB of a snapshot. */
  storedMarks: 4_000_000,
  /**
   * The recent history of the log: documents written, and about the bytes of their former states. A reader that resumes
   * within it gets the changes instead of the whole result.
   */
  recentHistory: { records: 100_000, bytes: 64 * mebibyte, collections: 100_000 },
  /**
   * Documents that a live query may find when it is opened, if it keeps all of them in memory: some 100 MB of small
   * ones. A rule may find as many behind a reference, as a live query watches them (A14).
   */
  liveDocuments: 100_000,
  /**
   * Documents and lists that one live query shows behind references or through custom resolvers: it keeps them, some
   * 250 MB of small ones.
   */
  liveReads: 250_000,
  /** A31. A user's own documents behind one `some`, read in one turn. With more, each write needs a lookup. */
  grantDocuments: 2_000,
  /** A36. The JSON of a first event that is kept for colleagues. Its reads take several times as much. */
  keptFirstCharacters: 256 * kibibyte,
  /** A live aggregate keeps its groups and all numbers behind a minimum or maximum: some four million fit. */
  liveAggregateBytes: 64 * mebibyte,
  /** Changes since a resuming reader's token, which are applied in one turn. After more, it gets the whole result. */
  resumedChanges: 4_000,
  /** Writes to one collection that are checked for lost rights at a cache's hit. After more, the query is cheaper. */
  cachedResultChanges: 200,
  /**
   * Closed logs that are not ancestors, in a manifest. No dot refers to one, so old ones can be dropped; a replica that
   * followed one of these no longer finds it.
   */
  closedLogsBeside: 100,
  /**
   * Gaps in the numbers of origins that the log has passed over, kept in the snapshot: a line each. One appears when a
   * replica with a journal is away for long.
   */
  skippedNumbers: 1_000,
  /** Entries of the log that the journal records: more would have to be written at once when a replica is cut off. */
  journaledEntries: 10_000,
  /** A snapshot is due when the log is this many times as large as the last one: Redis rewrites its own file so. */
  snapshotGrowth: 1,
  /** The minimum of log before a snapshot is written: it is read in less than a second. */
  snapshotMinimumBytes: 8 * mebibyte,
  /** Snapshots in a bucket. */
  bucket: {
    /** The bound of the log in Redis. */
    logBytes: 256 * mebibyte,
    /** A change reaches the bucket after this time. A site without changes writes a generation after the second. */
    intervalMilliseconds: 5 * 60 * 1_000,
    idleMilliseconds: 24 * 60 * 60 * 1_000,
    /** What no manifest names stays so long: for loaders, and for a Redis that fails over to an earlier manifest. */
    graceMilliseconds: 10 * 60 * 1_000,
    /** A closed log's generations stay until nobody has written one for so long: another site may use them. */
    closedLogMilliseconds: 7 * 24 * 60 * 60 * 1_000,
    /** While the bucket is away, a healer puts a generation of up to this size into Redis. */
    healedInRedisBytes: 128 * mebibyte,
    /** The chunks on their way there. Each takes several turns of the event loop. */
    putsAtOnce: 32,
    /** Nothing waits for them, so they need few connections. */
    deletesAtOnce: 8,
    /** N9. The most chunks in one turn, some 10 ms each: once the log has grown by half of its bound. */
    chunksPerTurn: 32,
    /** N12. The log that a loader keeps while it loads chunks: on a disk, two hours of writes at 2 MB/s. */
    logAheadBytes: { onDisk: 16 * 1_024 * mebibyte, inMemory: 512 * mebibyte },
    /** N12. Requests for one chunk, a heartbeat apart. Then the load starts over, as the snapshots may have moved. */
    chunkAttempts: 120,
  },
  /**
   * The documents of one chunk, and their memory, so that no chunk blocks other work for more than a few milliseconds.
   * The first checkpoint on a disk is written in batches of the same size.
   */
  chunkDocuments: 500,
  chunkBytes: 512 * kibibyte,
  /** The part of the heap for the program, the recent history, the newest entries, idempotency keys and the like. */
  fixedHeapBytes: 256 * mebibyte,
  /**
   * The share of the rest for documents that did not change since they were written to the table: these need not be
   * decoded again. The other half is for indexes, live queries, requests and garbage.
   */
  recentDocumentShare: 0.5,
  /** Their limit in Node's default heap: some 200,000 small ones. They get their share of what an operator adds. */
  recentDocumentBytes: 256 * mebibyte,
  largestDefaultHeapBytes: 4_144 * mebibyte,
  /**
   * The share of V8's heap limit that may be in use after a garbage collection. Above it, writes are refused: with less
   * to spare, V8 spends most of its time on collections, and then ends the process.
   */
  fullHeapShare: 0.8,
  /** What stays free of even the smallest V8 heap: a mutation that writes 50,000 values takes 30 MiB while it runs. */
  freeHeapBytes: 48 * mebibyte,
  /** What pages of indexes may take in memory, as a part of what documents may. */
  recentIndexShare: 0.25,
  /** L76. The time for all long work in one turn of the event loop: small requests wait about so long. */
  turnMilliseconds: 5,
  /** L70. Items of lists that all operations together have promised for later turns; each takes some two kilobytes. */
  promisedItems: 25_000,
  /** L70. A small heap has fewer. An item whose reads a live query records takes about an eighth of this. */
  heapBytesPerPromisedItem: 40 * kibibyte,
  /** Keys or records that one step reads, writes or deletes when all are walked through. */
  keysPerTurn: 2_000,
  /** Entries of the log that are encoded for the disk in one step: some hundred small ones, or one large one. */
  entryBytesPerTurn: 128 * kibibyte,
  /** A loader requests chunks ahead until they are so many, or have so many bytes. */
  chunksAtOnce: 32,
  chunkBytesAtOnce: 4 * mebibyte,
  /** Loaded documents go to the table once they have so many bytes, or are `checkpointDocuments`. */
  loadedBatchBytes: 4 * mebibyte,
  /** Between two lines about the progress of a load. */
  loadProgressMilliseconds: 2_000,
  /** The chunks of an unfinished snapshot expire after an hour: the first still exist when the last is written. */
  chunkKeepMilliseconds: 60 * 60 * 1_000,
  /** The interval of writes of the checkpoint: at most this much of the log is read again when a replica starts. */
  keepMilliseconds: 1_000,
  /** It is written sooner after this many changed documents. More would save index writes, but block work longer. */
  checkpointDocuments: 4_000,
  /** Q86. New documents of a burst that defers indexes: in all, and in each interval of `keepMilliseconds`. */
  burst: { least: 10_000, most: 2_000_000, perTick: 500 },
  /** How long a replica with a checkpoint tries to reach Redis before it serves: longer than connecting takes. */
  siteMilliseconds: 3_000,
  /** A snapshot writer that is silent for longer has lost its lease. */
  leaseMilliseconds: 10_000,
  /** A log begun on an empty Redis is not trimmed for a day, so that replicas of the former site can come back. */
  newLogKeepMilliseconds: 24 * 60 * 60 * 1_000,
  /** The record that a document was removed is kept for 30 days, by the newest time in the log. */
  removedMilliseconds: 30 * 24 * 60 * 60 * 1_000,
  /** How often older records are deleted, by the same clock: each time, all of them are read. */
  removedSweepMilliseconds: 24 * 60 * 60 * 1_000,
  /** Documents that a page of `changes` tests before it takes a newer version: a fifth of a second, in turns. */
  changesLookedAt: 20_000,
  /** From a copy's last page until its replica builds the order of changes: that page and a live query go first. */
  changesOrderDelayMilliseconds: 2_000,
  /** The changes that pages of `changes` have found for the pages after them, of all clients together: some 20 MB. */
  keptListings: 200_000,
  /**
   * Q42. The history of the fields that rules read, for each collection that is synced under a rule: its records, the
   * bytes of one, and of all that a request reads. Most take under a hundred bytes; a map of some hundred members fits.
   */
  fieldHistory: { records: 100_000, bytes: 16 * kibibyte, readBytes: 8 * mebibyte },
  /** The maximum size of the journal; above it, writes are refused. */
  journalBytes: 1024 * mebibyte,
  /** Bytes of log that an embedded store keeps for `transactions(after:)`. */
  embeddedLogBytes: 256 * mebibyte,
  /** A remote clock that is further ahead than this does not advance the local one. */
  clockDriftMilliseconds: 60_000,

  /** GraphiQL's first retry when the server is away, doubled up to the second limit: about the time of a restart. */
  pageRetryMilliseconds: 250,
  pageLongestRetryMilliseconds: 4_000,

  /** A signal this soon after the first is the same Ctrl-C, passed on by npm; a person who presses twice is slower. */
  sameSignalMilliseconds: 500,
  /** From SIGTERM, or from the end of SHUTDOWN_DELAY_SECONDS, to exit. */
  shutdownMilliseconds: 5_000,
  /** The part of it for running requests: longer than an append that ends in the journal. */
  settleMilliseconds: 2_500,
  /** The part of it for clients to read the last responses and to close. */
  goodbyeMilliseconds: 500,
  /** The longest wait for an empty backlog of connections, before the port closes. */
  lullMilliseconds: 500,
  drain: {
    /** The part of the delay in which sockets stay: a load balancer would still send their clients back. */
    noticeShare: 1 / 4,
    /** How often some sockets are dismissed, and a dismissed one is checked for running operations. */
    stepMilliseconds: 20,
    /** After the port is closed, the connections that it has just accepted may still bring a request. */
    lingerMilliseconds: 250,
  },

  // Attachments

  uploadBytes: 1024 * mebibyte,
  uploadFiles: 16,
  /** What a resumable upload counts at its start, so that nobody fills a disk with the names of empty uploads. */
  resumableUploadBytes: 64 * kibibyte,
  /** The least that a segment of a resumable upload counts, so that nobody fills a bucket with tiny objects. */
  leastSegmentCostBytes: 4 * kibibyte,
  /** The 205 segments of the largest upload are deleted in a second. */
  segmentDeletionsAtOnce: 8,
  /**
   * The documents in which one request looks for attachments that its principal may use: a tenth of a second. If an
   * attachment is in more documents, the principal can upload the file again.
   */
  documentsSearchedForAttachments: 50_000,
  /**
   * A signed URL of an attachment is valid for at least this time, and at most twice as long: a page loads its pictures
   * sooner.
   */
  signedUrlMilliseconds: 10 * 60 * 1_000,
  /** The age at which the key of signed URLs is replaced, and the interval at which a replica checks this. */
  siteKeyMilliseconds: 24 * 60 * 60 * 1_000,
  siteKeyLookMilliseconds: 60_000,
  /**
   * The pieces in which a download reads a file. Larger ones save processor time, but a client that does not read holds
   * four of them.
   */
  downloadPieceBytes: 128 * kibibyte,
  /** A file up to this size is compared with its hash whenever it is opened, in a twentieth of a millisecond. */
  alwaysCheckedFileBytes: 64 * kibibyte,
  /** Larger files of which the server remembers that it has compared them: 3 MB of memory. */
  checkedFiles: 10_000,
  /** The memory through which a file is hashed. */
  checkedPieceBytes: 512 * kibibyte,
  /** Ranges in one request for an attachment; more are answered with the whole. PDF viewers ask for a few at once. */
  ranges: 32,
  /** The longest side of a resized image in pixels: that of the largest screens. */
  imageSide: 4_096,
  /** Larger images are sent as they are. The largest photos of phones have 200 megapixels, and up to 60 MB. */
  resizedImageBytes: 64 * mebibyte,
  /** For a JPEG that is not progressive: it is decoded line by line, and in a smaller size from the start. */
  resizedPhotoPixels: 250_000_000,
  /** For other images, which may be decoded as a whole: 400 MB of memory. */
  resizedImagePixels: 100_000_000,
  /** Resized images in memory: some thousand thumbnails. */
  cachedImageBytes: 32 * mebibyte,
  /** What an entry of that cache counts at least, also one that says only that an image cannot be resized. */
  cachedImageEntryBytes: kibibyte,
  /** Part of the API: `base64` returns up to 1 MiB. */
  base64Bytes: mebibyte,

  /** The bytes of one chunk of a transfer between replicas, and the chunks requested at once. */
  transferChunkBytes: 256 * kibibyte,
  transferWindow: 8,
  /** A fetch takes the whole window this long after the last write: each chunk under way delays others' writes. */
  quietMilliseconds: 1_000,
  /** The pause between two chunks until then: all fetches of a replica together take at most 50 MB a second. */
  transferPauseMilliseconds: 5,
  transferRetryMilliseconds: 2_000,
  transfersAtOnce: 4,
  /** How long a replica waits for its peers to say whether they have an attachment's bytes. */
  locateMilliseconds: 500,
  /** Questions within this time are sent together: a list of attachments asks once. */
  locateGatherMilliseconds: 5,
  /**
   * How long the answer that a peer has them is cached: a page shows many attachments, and soon asks again. With
   * locateMilliseconds it is a second: so long may the state of an attachment be out of date.
   */
  locatedMilliseconds: 500,
  /** Contents in one question between replicas. */
  locateContents: 256,
  /** Unanswered questions, one per locateMilliseconds, before a fetch concludes that no replica has the bytes. */
  transferQuestions: 4,
  /** The same once some bytes have arrived: Redis may be away for a while, and will be back. */
  transferQuestionsOnceBegun: 60,
  /** Retries in a row without progress: a replica that claims to have the bytes but sends none is given up. */
  transferStalls: 10,
  /** How often fetched bytes may have the wrong hash before the fetch gives up. */
  transferAttempts: 3,
  /** Fetches that may wait for their turn. */
  transfersWaiting: 10_000,
  /** Requests of other replicas that wait, and those served at once; more are dropped, and will be repeated. */
  servedWaiting: 1_024,
  servedAtOnce: 8,
  /** The interval of progress events of a fetch: as often as a person sees a progress bar move. */
  fetchProgressMilliseconds: 250,
  /** A transfer that has not been resumed for a week is deleted when the process starts. */
  partialKeepMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /** A file is flushed in the background after so many bytes, so that its end waits for no more than these. */
  partialFlushBytes: 32 * mebibyte,
  /** A part of a blob that is sent to a bucket: the smallest that Amazon S3 takes. Two at once take 35 MB of memory. */
  bucketPartBytes: 5 * mebibyte,
  bucketPartsAtOnce: 2,
  /** Connections to a bucket: each download holds one, as long as its client reads. */
  bucketSockets: 2_000,
  bucketConnectMilliseconds: 5_000,
  /** A request to a bucket fails after this time without a byte. A client that reads too slowly is cut off sooner. */
  bucketSilenceMilliseconds: 40_000,
  /** A fault of a bucket or disk meets every request, so each kind of it is logged once in this time. */
  faultLogMilliseconds: 60_000,
  /** The interval at which a replica looks for unused attachments, and the delay of the first time after its start. */
  unusedLookMilliseconds: 24 * 60 * 60 * 1_000,
  unusedFirstLookMilliseconds: 10 * 60 * 1_000,
  /** Attachments that are looked at in one turn. */
  attachmentsPerTurn: 500,
  /** U2. How long an attachment may be unused before it expires: long enough to undo the removal of a document. */
  unusedMilliseconds: 7 * 24 * 60 * 60 * 1_000,
  /**
   * U4. How long an expired attachment, and bytes without an attachment, are kept: a replica that was cut off for a
   * month may still bring documents that use them.
   */
  expiredKeepMilliseconds: 30 * 24 * 60 * 60 * 1_000,
  /** How long a backup waits for the newest writes to reach a replica's disk: a second, unless the site heals. */
  backupWaitMilliseconds: 30_000,
  backupLookMilliseconds: 50,
  /** The lines that say what a backup lacks; the rest is counted. */
  backupGapLines: 100,
  /** The copies that a replica sends at a time: each takes as much of its disk as its documents do. */
  backupsAtOnce: 1,
  /** A replica that prepares a copy sends a byte this often, so that proxies keep the connection. */
  backupSignOfLifeMilliseconds: 10_000,
  /** The files of attachments that a backup copies or checks at a time: a bucket answers each late. */
  backupFilesAtOnce: 8,
  /** A running backup renews its marker this often. One that has not for the second time counts as dead. */
  backupMarkerMilliseconds: 60_000,
  backupDeadMilliseconds: 60 * 60_000,
  /** X20. Forgetting the bytes of erased documents. */
  forgetting: {
    /** Of the records that a new file takes at a time: some milliseconds of work. */
    commitBytes: mebibyte / 2,
    /** A replica rests so many times as long as it has worked, so requests take a fifth of its time at most. */
    restFactor: 4,
    /** The longest rest: the clock may have jumped during the work. */
    restMilliseconds: 60 * 60_000,
    /** How many heartbeats a step waits for a running replica that lags. That replica then loads the snapshot. */
    patientHeartbeats: 60,
    /** Twice the default `stream-node-max-bytes` of Redis. */
    paddingBytes: 8_192,
    /** The replicas that a status names as away: containers may have had thousands of names. */
    awayReplicas: 20,
    /** A replica that has missed a request for so long counts as retired: containers do not come back. */
    retiredMilliseconds: 7 * 24 * 60 * 60_000,
  },
  /** A41. Between two attempts to record the guarded fields: well within the time between two deploys. */
  guardedFieldsRetryMilliseconds: 5_000,
  /** P101. The start from a copy. */
  seed: {
    /** How long the peer may wait for its next checkpoint, which usually takes a second. */
    waitMilliseconds: 5_000,
    /** Replicas that start together take turns at a peer: how long each asks, and how often. */
    busyMilliseconds: 120_000,
    retryMilliseconds: 1_000,
    /** Three signs of life are missing. */
    silenceMilliseconds: 35_000,
    /** The records of one commit. Each commit waits for the disk, and larger ones burden the garbage collector. */
    commitBytes: 2 * mebibyte,
  },
  /** How long the rest of a refused upload is read, so that the client gets to read the response. */
  uploadDrainMilliseconds: 2_000,

  // Jobs: work outside of requests

  /** O30. A replica that is silent for longer has lost its jobs. With one look, another has them within 5 s. */
  jobLeaseMilliseconds: 3_000,
  /** How often a holder renews a lease, and the other replicas try to take it. */
  jobLeaseLookMilliseconds: 500,
  /** How long a job that has to end may take to record what it has done. A job that hangs delays a stop no longer. */
  jobStopMilliseconds: 1_000,

  /** What a server keeps for `Replica.inspection`. */
  inspection: {
    /** The ids that a finding lists of a collection's incomplete documents: enough to begin with, and still a line. */
    incompleteIds: 10,
    /** One for each second: five minutes. */
    samples: 300,
    /** A quicker run costs one comparison. Below this, nobody would look for a remedy. */
    slowMilliseconds: 10,
    /** The slow operations that are kept, and the open subscriptions that are listed: more than anybody reads. */
    operations: 100,
    operationCharacters: 4_000,
    /** Otherwise the slow runs of one bad hour would keep all others out. */
    operationKeptMilliseconds: 24 * 60 * 60 * 1_000,
    /** Three heartbeats: one may be lost, or late. */
    silenceMilliseconds: 3_000,
    /** The most for `transactions(perSecond:)`, which holds as many back. More than anybody can watch. */
    transactionsPerSecond: 100,
  },
  /** The failed and denied requests that each replica keeps for its admin. */
  failures: {
    /** Equal failures share one. More than anybody reads. */
    entries: 200,
    /** Of their JSON, which one write carries to the replica that asks. */
    bytes: 128 * 1_024,
    keptMilliseconds: 24 * 60 * 60 * 1_000,
    /** Clients choose their names, and how many root fields they ask for. Also for roles and rules. */
    nameCharacters: 200,
    names: 8,
    ruleCharacters: 400,
    /** An invalid operation is parsed once more, for its names. This much takes a fraction of a millisecond. */
    parsedCharacters: 4_000,
    /** Replicas look for a question once a second, and one look may be late. */
    waitMilliseconds: 4_000,
    lookMilliseconds: 50,
    /** Nobody waits for an older question, even if the clocks of replicas differ. */
    questionMilliseconds: 5 * 60 * 1_000,
  },
  deprecations: {
    /** A crash loses the counts of this time. */
    storeMilliseconds: 60_000,
    /** Clients choose their names, so each field keeps only so many users, the latest. Its totals have all. */
    users: 20,
    nameCharacters: 100,
  },
  schedules: {
    /** Each has its own lease. */
    count: 100,
    /** Long enough for a nightly report. All attempts must end within the day for which their keys last. */
    usualTimeoutSeconds: 600,
    longestTimeoutSeconds: 4 * 60 * 60,
    /** O51. For one due time at one replica. With these delays, they bridge an outage of two and a half minutes. */
    attempts: 5,
    retryMilliseconds: [10_000, 80_000],
    /** Timers do not follow a wall clock that is set, or a machine that sleeps. */
    lookMilliseconds: 10_000,
  },
  erasure: {
    /** The documents of one transaction: other writes wait for a few milliseconds. */
    batchDocuments: 200,
    /** Between two looks at an erasure under way, which takes seconds. */
    lookMilliseconds: 200,
    /** Between two attempts after a refusal: each reads all history. */
    retryMilliseconds: 60_000,
    /** Until the upload of a refused write goes: the device's next writes may need it, and wait for larger files. */
    strandedMilliseconds: 3_600_000,
    /** The most erasures in one answer. */
    listed: 1_000,
    /** The keys of old versions in one report: a locked bucket may keep a version of every chunk of years. */
    listedKeys: 100,
    /** The notes of an upload come from the headers of a request, so a larger partial is a file. */
    uploadNoteBytes: 256 * 1024,
  },
  expiry: {
    /** O53. A prolongation reaches the log in this time, also from a replica whose clock is somewhat behind. */
    graceMilliseconds: 10_000,
    /** A look costs one search in an index. */
    lookMilliseconds: 2_000,
    /** O52. Documents of one transaction, and its writes by `onRemove`: other commits wait some milliseconds. */
    batch: 200,
    steps: 1_000,
    /** O54. How soon a removal that was refused is tried again. Documents with an earlier instant wait as long. */
    retryMilliseconds: 30_000,
  },

  // Sinks: the delivery of events

  sinks: {
    /** Each sink has its own copy of its events, and its own lease. */
    count: 100,
    /** The events of one attempt, and their stored bytes: most receivers take a body of a megabyte. */
    usualBatch: 100,
    largestBatch: 1_000,
    batchBytes: 512 * kibibyte,
    /** Standard Webhooks recommends 15 to 30 s. */
    usualTimeoutSeconds: 30,
    longestTimeoutSeconds: 3_600,
    /** The first and the longest delay after a failure. One request a minute burdens no receiver. */
    backoffMilliseconds: [500, 60_000],
    /** A wrong `Retry-After` stops a sink for no longer. */
    retryAfterMilliseconds: 60 * 60 * 1_000,
    /** The cursor is moved by a transaction, so not for each event. */
    saveMilliseconds: 1_000,
    /** How soon a sink notices the commands of an operator. */
    lookMilliseconds: 500,
    /** What is read of a receiver's answer, and what is kept of it or of an error's message. */
    answerBytes: 64 * kibibyte,
    problemCharacters: 500,
    /** O8. Of one sink. More than these are an outage, not bad events, so the sink waits. */
    deadLetters: 1_000,
    /** O32. Writes of handlers, each caused by the one before. A longer chain is a loop. */
    chain: 8,
    /** The events of one page of a feed, and the open streams of one replica and of one client there. */
    feedEvents: 1_000,
    feedStreams: 1_000,
    feedStreamsOfClient: 16,
  },

  // Traces and metrics

  tracing: {
    /** Of `graphql.document`. Each span of an operation repeats it. */
    documentCharacters: 2_000,
    /** The contexts of sampled writes that wait for the log, and as many for sinks: about 5 MB each. */
    contexts: 10_000,
    /** How long entries that were read wait for their contexts. A silent subscription must not stop the replica. */
    contextWaitMilliseconds: 100,
    /** The events of one write that get a span at one replica. A write may cause thousands. */
    deliveries: 10,
    /** How long a stop waits for the collector: a fraction of `shutdownMilliseconds`. */
    flushMilliseconds: 1_000,
  },
  /** The positions by which a replica dates what a peer lacks: ten minutes of writes, far beyond any alert. */
  lagSamples: 600,
  /** The time series of `tideline_conflicts`: clients may make any number of collections. */
  conflictSeries: 100,

  // Linked sites

  sites: {
    /** S4. The writes that a spoke keeps for its hub, as a journal does. Their index takes some 100 bytes for each. */
    backlogBytes: 1024 * mebibyte,
    backlogTransactions: 1_000_000,
    /** S4. How long a confirmed write stays, for a hub that is restored from a backup. */
    confirmedMilliseconds: 7 * 24 * 60 * 60 * 1_000,
    /** S12. With more unconfirmed writes, refreshes wait: each would replay them. */
    replayedTransactions: 10_000,
    /** S6. One message of writes, and the messages that may be unanswered. A larger transaction goes alone. */
    pushTransactions: 1_000,
    pushBytes: mebibyte,
    pushesAtOnce: 32,
    unansweredBytes: 4 * mebibyte,
    /** S22. What a replica of a hub takes from one spoke in a second. Further messages wait. */
    transactionsPerSecond: 10_000,
    bytesPerSecond: 8 * mebibyte,
    /** S22. A message of writes, any other message to a hub, and the items of a list in one. */
    pushMessageBytes: 33 * mebibyte,
    messageBytes: 4 * mebibyte,
    messageItems: 10_000,
    /** S22. The origins of one spoke: each stays in every replica of the hub for ever. */
    origins: 20_000,
    /** S22. The refused writes that a hub keeps of one spoke. A further one ends the connection. */
    refusedWrites: 100_000,
    refusedCharacters: 256 * mebibyte,
    /** S2. The connections of one spoke at one replica. A further one ends the oldest. */
    connections: 2,
    /** S10. A page of documents, and the pages that the spoke has not taken yet. */
    pageDocuments: 1_000,
    pageBytes: mebibyte,
    unreadMessages: 1_000,
    unreadBytes: 8 * mebibyte,
    /** S10. The documents that wait for a slow spoke. With more, it is disconnected, and compares. */
    waitingDocuments: 200_000,
    /** S10. The documents of a range with one digest, and the ranges of one request. */
    rangeDocuments: 32,
    ranges: 256,
    /** S10. How often the cursor of an idle spoke moves, and how often a spoke compares in any case. */
    idleMilliseconds: 30_000,
    comparisonMilliseconds: 7 * 24 * 60 * 60 * 1_000,
    /** S13. The documents of a refresh that one transaction has, and the memory that they take. */
    refreshDocuments: 10_000,
    refreshBytes: 8 * mebibyte,
    /** S13. How long a replica leaves a large refresh to the bridge that began it. */
    placingMilliseconds: 5_000,
    /** S19. The origins whose unconfirmed writes a token names: some 50 characters each. */
    tokenOrigins: 4,
    /** S19. The tokens that a replica asks its hub about at once, and the characters of each. */
    questions: 32,
    questionCharacters: 2 * kibibyte,
    /** S19. The least time between two rounds of questions, and between two about one token: each is a log entry. */
    questionMilliseconds: 20,
    questionAgainMilliseconds: 1_000,
    /** S19. The questions of one connection that wait at the hub, and the answers that a spoke keeps. */
    openQuestions: 1_000,
    answers: 128,
    /** X16. Of one spoke. An erasure or a connection adds some, and they end with the backlog that they are about. */
    horizons: 100,
    /** S17. The documents of which a replica remembers that they left the scope, and were not removed. */
    departures: 20_000,
    /** S33. How long a hub knows that a document was in a scope, beyond the lag of its slowest spoke. */
    departureMilliseconds: 7 * 24 * 60 * 60 * 1_000,
    departureSweepMilliseconds: 60 * 60 * 1_000,
    /** S33. The former values that it keeps of one document, and what they may add to one transaction. */
    departureNotes: 256,
    departureCharacters: 8 * mebibyte,
    /** S35. The dependents that one transaction takes. Each may leave a note for its own dependents. */
    cascadeDocuments: 500,
    /** S36. How often a spoke looks whether a collection that it holds back can be shared. */
    obstacleMilliseconds: 10_000,
    /** S15, S38. How long an operator's acceptance of a loss holds, or the request for a spoke's copies. */
    acceptanceMilliseconds: 60 * 60 * 1_000,
  },

  linkStatus: {
    /** How often a replica looks at its links, and so the most transactions that their status takes. */
    lookMilliseconds: 1_000,
    /** How often a hub asks a spoke that follows for its figures, and how often changed figures are stored. */
    figuresMilliseconds: 10_000,
    /** How often a link that stays as it is gets stored again. After a crash, `since` may be so much too early. */
    renewalMilliseconds: 5 * 60_000,
    /** The spokes that have time series of their own, and those that one finding of `doctor` names. */
    spokeSeries: 250,
    namedSpokes: 5,
    /** The documents that a paused spoke names. Once the operator has mended them, it names the next. */
    namedDocuments: 5,
    /** The refused writes of one page, as each may have half a document of values; and those of one dismissal. */
    refusedPage: 100,
    dismissals: 1_000,
    /** S50. How long one request applies refused writes: well within the time-outs of clients and proxies. */
    applyingMilliseconds: 10_000,
  },

  /** S2, S22. The WebSocket between a spoke and its hub. */
  link: {
    /** How often each end sends a ping, and after how many without a byte from the other it gives the link up. */
    pingMilliseconds: 5_000,
    silentPings: 4,
    handshakeMilliseconds: 10_000,
    /** The wait before a spoke connects again doubles from the first to the longest; after a refusal, to the last. */
    firstRetryMilliseconds: 100,
    longestRetryMilliseconds: 3_000,
    refusedRetryMilliseconds: 10_000,
    /** The failed attempts after which a replica of a spoke lets another one try. */
    attemptsOfReplica: 8,
    /** A link that has lasted for so long counts as working, whatever ends it. */
    steadyMilliseconds: 5_000,
    /** The different lines that are logged about a link until it is steady again. */
    loggedProblems: 20,
    /** How often a new spoke looks whether its first refresh is there. */
    refreshLookMilliseconds: 20,
    /** The links at one replica of a hub, and how often one spoke may connect: each time may cost a comparison. */
    spokes: 2_000,
    connectionsPerMinute: 120,
    /** What a hub reads from one link in a second, after decompression. Writes have a lower limit in `sites`. */
    messagesPerSecond: 5_000,
    bytesPerSecond: 16 * mebibyte,
    /** The longest message of a hub, and what either end keeps for a link that is not read. Credit allows far less. */
    hubMessageBytes: 256 * mebibyte,
    unsentBytes: 160 * mebibyte,
  },

  /** S21. The bytes of attachments between a spoke and its hub. */
  linkedFiles: {
    /** The documents with an attachment among which a hub looks for one in a scope, if the spoke names none there. */
    documentsSearched: 1_000,
    /** The files that a spoke sends at once, the connections of each of its replicas, and its requests at the hub's. */
    sentAtOnce: 4,
    connections: 16,
    requestsAtOnce: 64,
    /** The most bytes of a file in one request, and the least to which a spoke halves that for a proxy. */
    pieceBytes: 64 * mebibyte,
    leastPieceBytes: 32 * kibibyte,
    /** The least after a cut, which may as well come from a bad line: each piece costs a round trip. */
    leastCutPieceBytes: 512 * kibibyte,
    /** How often a piece seeks the hub's replica that has the pieces before it: more than a hub has replicas. */
    pieceOffers: 8,
    /** A question of which files the hub has: its size, and how long `state` waits for the answer. */
    questionBytes: mebibyte,
    questionMilliseconds: 3_000,
    /** How long a request may go without a byte. */
    silenceMilliseconds: 20_000,
    /** The pause after a failed connection, and how often in a row a fetch that has begun tries again. */
    retryMilliseconds: 1_000,
    fetchRetries: 30,
    /** The first and the longest pause before a file is sent again that the hub has refused, or no replica has. */
    refusedRetryMilliseconds: [1_000, 5 * 60_000],
  },

  // Commands that are clients of a server

  /** Documents, and bytes of JSON, in one import request. Each is a transaction, small enough not to block others. */
  importDocuments: 500,
  /** Documents in one request of `tideline migrate`. Each has a condition, and a void batch runs again. */
  migratedDocuments: 200,
  /** Calls of `migrate` for one document: enough for a step from each of many releases, and it ends an endless one. */
  migrateRounds: 32,
  /** Of what `migrate` throws for one document: a message, not a dump. */
  migrateProblemCharacters: 500,
  importBytes: 4 * mebibyte,
  /** Q81. A file of this size is sorted by `_id`. A smaller one is written in a second or two in any order. */
  importSortedBytes: 4 * mebibyte,
  /** The documents that the sort keeps in memory, as JSON. It puts more into a temporary file. */
  importRunBytes: 48 * mebibyte,
  /** The target size of a page of an export. The server retains the version of its documents meanwhile. */
  exportPageBytes: 4 * mebibyte,
  /** The beginning of a file in which an import looks for its format, and for the header of a table. */
  importPeekBytes: 64 * kibibyte,
  /** The ids that an import keeps to notice one that comes again: about 100 MB. */
  importIdsKept: 1_000_000,
  /** The attachments of a server among which an import looks for one that has another id in the file: about 50 MB. */
  importAttachmentsKept: 20_000,
  /** The rejected documents that an import prints, for one cause and in all: about a screen. */
  rejectionsPerCause: 5,
  rejectionsPrinted: 50,
  /** The rejected lines of an import that the console lists: each is a row of its page. */
  consoleRejections: 1_000,
  /** The console's previews. It holds an image as text, and gets the original if the server cannot resize it. */
  consoleImageBytes: 20 * mebibyte,
  consoleTextBytes: 64_000,
  /** The queries with which the console follows `onRemove` before it asks: a second or two. */
  consoleCascadeRequests: 40,
  /** What `tideline infer` and the console propose. */
  infer: {
    /** Of a collection, with those of its maps. Each adds to several types of the schema. */
    fields: 2_000,
    /** An object with more keys has data as keys, and becomes `json`. */
    mapFields: 50,
    /** Texts are an enumeration if there are at most so many, and each comes so often on average. */
    enumerationValues: 12,
    enumerationRepeats: 4,
    /** A first column that is not called an id is none if it has fewer rows: they may differ by chance. */
    unnamedIds: 20,
    /** How long the console waits for the server's restart after it has saved a definition. */
    restartMilliseconds: 120_000,
  },
  /** The rows of a table that show its separator, and those of them that may be its header. */
  csvSampleRows: 200,
  csvTitleRows: 30,
  /** The columns of a table, as in Excel. */
  csvColumns: 16_384,
  /** A workbook's file, and its XML once unpacked. An import holds all of it in memory, several times over. */
  workbookBytes: 100 * mebibyte,
  /** The rows times the columns of a workbook's sheets: an empty cell between values takes memory too. */
  workbookCells: 10_000_000,
  /** The keys up to which an exported object gets a column for each. One with more has data as keys. */
  csvObjectColumns: 50,
  /** The name of an exported file without its extension: file systems allow 255 bytes with all suffixes. */
  exportNameBytes: 200,
  /** How long a client waits for a response, and how long it retries without one: a server restarts in less. */
  clientRequestMilliseconds: 30_000,
  clientPatienceMilliseconds: 60_000,
}));

/** The same object as that of shared-limits.ts, so that a test can lower a limit for all code. */
export const limits = /* @__PURE__ */ Object.assign(sharedLimits, serverLimits);

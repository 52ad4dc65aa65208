/**
 * The table of limits (R20). Every queue, buffer and cache is bounded by a number from here. The table in
 * docs/reference/limits.md is generated from these comments, and a test compares the two.
 */
const KiB = 1024
const MiB = 1024 * KiB

export const limits = {
  /** A key, in bytes. */
  keyBytes: 64 * KiB,
  /** A value, in bytes. */
  valueBytes: 16 * MiB,
  /** All arguments of one command together, in bytes. */
  requestBytes: 64 * MiB,
  /** Arguments of one command. */
  requestArguments: 1024 * 1024,
  /** An inline command line, in bytes. */
  inlineBytes: 64 * KiB,
  /** A line of the text protocols (--inline json or plain), in bytes: verb, key and value. */
  textLineBytes: 16 * MiB + 65 * KiB,
  /** Incomplete lines of text clients that exceed 64 KiB, summed over all connections, in bytes. */
  textUnfinishedBytes: 128 * MiB,
  /** Commands and bytes queued in one MULTI. */
  multiCommands: 10_000,
  multiBytes: 32 * MiB,
  /** Keys watched by one connection. */
  watchedKeys: 1_000,
  /** R1: an entry is cut at this size or count; one larger command may fill an entry alone. */
  entryBytes: 1 * MiB,
  entryCommands: 1_000,
  /** What the commands of one entry may write together, in bytes: small commands can write large values. */
  entryWriteBytes: 128 * MiB,
  /** The CPU cost of one command, transaction, script or SQL write, in units of about a nanosecond. */
  commandCost: 5_000_000_000,
  /** The memory that one command, transaction, script or SQL write may hold, in bytes. */
  commandMemoryBytes: 192 * MiB,
  /** Keys that one DEL or UNLINK deletes atomically; more are deleted in batches. */
  atomicDeleteKeys: 200_000,
  /** The largest entry a node accepts from a peer: one command of the largest request plus its framing. */
  entryBytesMax: 68 * MiB,
  /**
   * R1: the longest batching delay, at the gateway node and again at the leader, in milliseconds. It is 1 ms if the
   * round trip takes longer than this.
   */
  entryDelayMs: 4,
  /** Bytes of entries that the leader has proposed and not yet committed; beyond it the proposer is paused. */
  uncommittedBytes: 64 * MiB,
  /** Raft: appendEntries in flight to one follower. */
  inflightMessages: 256,
  inflightBytes: 8 * MiB,
  /** Raft: entries in one appendEntries, in bytes (one larger entry travels alone). */
  appendBytes: 1 * MiB,
  /** Recent entries kept in memory for followers and for apply, in bytes. */
  entryCacheBytes: 32 * MiB,
  /** One log segment, in bytes. */
  segmentBytes: 64 * MiB,
  /** The first log segment. It is small so that a new node starts quickly; sizes then double up to segmentBytes. */
  firstSegmentBytes: 4 * MiB,
  /** One group commit of the log. Further appends wait for the next write; one larger append is written alone. */
  logBatchBytes: 4 * MiB,
  /** R9: a memtable is sealed at memtableBytes, or when the log that it covers reaches memtableLogBytes. */
  memtableBytes: 64 * MiB,
  memtableLogBytes: 256 * MiB,
  /**
   * R9: a memtable is also sealed when its log took this long to apply. A restart replays that log, and scripts can do
   * much work while writing little.
   */
  memtableApplyMs: 5_000,
  /** Log before the last flush that is retained for followers, in bytes. */
  trailingLogBytes: 64 * MiB,
  /** The block cache of a node, in bytes. */
  blockCacheBytes: 128 * MiB,
  /** R13: unresolved sequences of one session; the window of the dedupe table. */
  sessionWindow: 8_192,
  /** R13: replies up to this size are kept for a retry. */
  keptReplyBytes: 4 * KiB,
  /** R13: replies of one session that are kept for retries, in bytes. */
  keptRepliesBytes: 4 * MiB,
  /** C18: one session's larger replies with data that a command removed, in bytes; beyond it such commands wait. */
  keptRowsBytes: 512 * MiB,
  /** Unresolved commands of one node (held and forwarded), in bytes; beyond it its clients are paused. */
  originBytes: 64 * MiB,
  /** Reads waiting for a ReadIndex round on one node. */
  pendingReads: 100_000,
  /** R15: how long a command waits for a leader, in milliseconds. */
  holdMs: 5_000,
  /** Memory that a node holds for all clients, in bytes: incoming commands, lines and bodies, and outgoing replies. */
  clientBytes: 1024 * MiB,
  /** Replies queued for one client, in bytes. At the first limit reading pauses; at the second the client is closed. */
  replyQueueBytes: 8 * MiB,
  replyQueueBytesMax: 256 * MiB,
  /** Replies and messages queued for all clients of one node; beyond it the client with the most is closed. */
  unsentBytes: 512 * MiB,
  /** Messages queued for one subscriber or MONITOR, in bytes; beyond it the client is closed. */
  pushBytes: 32 * MiB,
  /** A soft limit on the same queue: the client is closed if it stays above it for `pushSoftMs`. */
  pushSoftBytes: 8 * MiB,
  pushSoftMs: 60_000,
  /** Messages or invalidated keys of one command, times their receivers on one node. */
  commandDeliveries: 8_000_000,
  /** Channels and patterns of one connection. */
  subscriptions: 65_536,
  /** The names of all subscriptions of one node, plus 64 bytes each, in bytes. */
  subscriptionBytes: 64 * MiB,
  /** CLIENT TRACKING: keys tracked by one node, and their bytes with their readers (the oldest are evicted). */
  trackedKeys: 1_000_000,
  trackingBytes: 128 * MiB,
  /** Pipelined commands of one connection in execution; beyond it reading from the client pauses. */
  pipelineCommands: 4_096,
  /** Client connections of one node. */
  clientConnections: 10_000,
  /** Entries in the slow log of one node, regardless of slowlog-max-len. */
  slowLogEntries: 10_000,
  /** SCAN cursors remembered by one node (the oldest is evicted). */
  scanCursors: 16_384,
  /** Keys that one page of SCAN examines, regardless of COUNT. */
  scanRows: 1_000,
  /** Entries that RESTORE reads, that XREAD returns from several streams, or that a command samples with repetition. */
  commandEntries: 65_536,
  /** The reply of MGET, and of all commands of one transaction, in bytes. */
  multipleReplyBytes: 256 * MiB,
  /** The text of a script, in bytes. */
  scriptBytes: 128 * KiB,
  /** Scripts cached for EVALSHA, and their size in bytes (the oldest is evicted). */
  scripts: 4_096,
  scriptCacheBytes: 64 * MiB,
  /** The reply of a script, in bytes. */
  scriptReplyBytes: 64 * MiB,
  /** LCS: cells of its table, the product of both lengths, each plus one. */
  lcsCells: 4 * 1024 * 1024,
  /** The text of one SQL request, in bytes, and its parameters. */
  sqlBytes: 1 * MiB,
  sqlParameters: 65_535,
  /** Memory for sorting, grouping and results, of one query and of all queries on one node, in bytes. */
  queryBytes: 64 * MiB,
  queriesBytes: 256 * MiB,
  /** Duplicated nodes in an SQL expression after rewriting: x BETWEEN 1 AND 2 evaluates x twice. */
  sqlExpressionCopies: 10_000,
  /** The longest text that an SQL expression produces, in characters. */
  sqlTextLength: 16 * 1024 * 1024,
  /** The nesting depth of JSON values in SQL. */
  sqlJsonDepth: 1_000,
  /** JSON elements that one @> or <@ compares. */
  sqlJsonSteps: 100_000,
  /** The encoded primary key of a row of a table, and the columns of an index row, in bytes. */
  sqlKeyBytes: 4 * KiB,
  /** Statements and tokens in one SQL request, and the nesting depth of its expressions and queries. */
  sqlStatements: 10_000,
  sqlTokens: 250_000,
  sqlNesting: 500,
  /** Parsed statements that a node caches, and the longest statement text that it caches. */
  sqlShapes: 2_048,
  sqlShapeLength: 2_048,
  /**
   * Namespaces and tables of a cluster, and the size of their definitions including earlier versions, in bytes. Role
   * `user` can use half of the tables and of the bytes.
   */
  sqlNamespaces: 1_000,
  sqlTables: 10_000,
  sqlSchemaBytes: 32 * MiB,
  /** Options of one namespace, in bytes. */
  sqlOptionBytes: 4 * KiB,
  /** Columns of a table, and its columns including all dropped ones. Role `user` can fill half of each. */
  sqlColumns: 1_000,
  sqlColumnSlots: 8_000,
  /** Role `user` cannot add a default that takes the defaults of a table beyond this many bytes. */
  sqlUserDefaultBytes: 1 * KiB,
  /** Indexes of a table. */
  sqlIndexes: 64,
  /** CHECK constraints of a table. */
  sqlChecks: 2_000,
  /** Actions in one ALTER TABLE. */
  sqlAlterActions: 5_000,
  /** Names of namespaces, tables, columns, indexes and constraints, in characters. */
  sqlNameLength: 64,
  /** Finished jobs that system.jobs still shows; the oldest are evicted. */
  sqlJobs: 1_000,
  /** Storages (Parquet export destinations) of a cluster. */
  storages: 1_000,
  /** Directories of dropped tables whose file numbering continues if a table of the same name is created again. */
  formerFolders: 10_000,
  /** Manifest text that system.manifest shows on one node, in characters. Further manifests are listed without text. */
  manifestBytes: 8 * MiB,
  /** Rows and stored bytes in one Parquet file of a flushed table (one larger row gets its own file). */
  fileRows: 200_000,
  fileBytes: 16 * MiB,
  /** Files of a flushed table beyond those that its rows need; above it they are rewritten into fewer files. */
  tableFiles: 1_000,
  /** Row owners of a USER table whose files are written and committed in one batch. */
  fileOwners: 250,
  /** Rows that one SQL statement or transaction may change, and their size with keys, in bytes. */
  sqlChangedRows: 5_000,
  sqlChangedBytes: 16 * MiB,
  /** The matching rows that an SQL statement changes or reads when it is applied, in bytes. */
  sqlFoundBytes: 64 * MiB,
  /**
   * Below cluster version 10: the steps that the functions and operators of one SQL write may take. A call takes 120 or
   * more, and each input character 2 or more.
   */
  sqlSteps: 150_000_000,
  /** The steps that one function call may take on one text. A text that would cost more is rejected. */
  sqlCallSteps: 64 * MiB,
  /** Changes to a table between searching for rows and changing them; beyond it the search is refreshed. */
  sqlChangesSince: 2_000,
  /** Changes that one refresh of a search may process. */
  sqlFollowedChanges: 1_000_000,
  /** A frame between nodes, in bytes. */
  frameBytes: 72 * MiB,
  /** Bytes queued for one peer connection; beyond it messages are dropped (Raft sends them again). */
  peerQueueBytes: 64 * MiB,
  /** A frame of a peer connection that is not authenticated yet, in bytes. */
  handshakeBytes: 8 * KiB,
  /** Connections accepted from peers, authenticated or not; beyond it new ones are closed. */
  peerConnections: 256,
  /** Addresses of other nodes that are taken from DNS. */
  discoveredAddresses: 64,
  /** TLS handshakes in progress on one port; beyond it the oldest is closed. */
  tlsHandshakes: 1_024,
  /** Addresses whose failed logins are counted; beyond it the least recently active one is evicted. */
  authAddresses: 4_096,
  /** The access rules of one user, in bytes. */
  aclBytes: 16 * KiB,
  /** Passwords of one account. */
  accountPasswords: 16,
  /** Accounts that a node caches in addition to those in use. */
  knownAccounts: 10_000,
  /** Verified passwords that a node caches, so that it need not hash them again for some minutes. */
  knownPasswords: 10_000,
  /** Passwords waiting to be verified or hashed; beyond it logins are temporarily refused. */
  passwordWork: 1_000,
  /** Audit log records and bytes, counted separately for admins and for others; beyond them the oldest are deleted. */
  auditRecords: 100_000,
  auditBytes: 64 * MiB,
  /** Audit log records and bytes for one user who is not an admin. */
  auditUserRecords: 1_000,
  auditUserBytes: 640 * KiB,
  /** A chunk of a snapshot file, in bytes. */
  snapshotChunkBytes: 1 * MiB,
  /** The largest chunk that a receiver may request over a fast, high-latency link, in bytes. */
  snapshotChunkBytesMax: 4 * MiB,
  /** Compares and operations of one KV command. */
  kvOperations: 10_000,
  /** Values that one KV command may reply with, and that its updates may copy, in bytes. */
  kvReplyBytes: 64 * MiB,
  /** The longest time to live that the native API takes, in milliseconds (100 years). */
  ttlMs: 100 * 365 * 24 * 60 * 60 * 1000,
  /** Keys under one lease, and their bytes together: all of them are deleted in one step. */
  leaseKeys: 1_000,
  leaseKeyBytes: 1 * MiB,
  /** The shortest lease, which has to outlast an election, and the longest, in milliseconds. */
  shortestLeaseMs: 1_000,
  longestLeaseMs: 24 * 60 * 60 * 1000,
  /** An idempotency key and the fingerprint of its request, in bytes each. */
  idempotencyKeyBytes: 255,
  /** Idempotency keys are remembered this long, in milliseconds of the log's time. */
  idempotencyMs: 24 * 60 * 60 * 1000,
  /** Idempotency keys remembered by a cluster, and their size with replies, in bytes (the oldest are evicted). */
  idempotencyKeys: 1_000_000,
  idempotencyBytes: 256 * MiB,
  /** Open listing cursors of the HTTP API on one node; the least recently used is evicted. */
  listingCursors: 128,
  /** How long a listing cursor stays open between pages, in milliseconds. */
  cursorLeaseMs: 60_000,
  /** Large HTTP responses and watch events that one node has built and clients have not read yet, in bytes. */
  httpReplyBytes: 192 * MiB,
  /** HTTP responses of 16 KiB to 256 KiB that one node has built and clients have not read yet, in bytes. */
  httpSmallReplyBytes: 64 * MiB,
  /** Large HTTP responses waiting for memory on one node; beyond it they are refused. */
  httpWaitingAnswers: 1_000,
  /** HTTP requests on one node that wait for memory for their bodies, or for the load to drop. */
  httpWaitingRequests: 10_000,
  /** Bodies of all HTTP requests in progress on one node, in bytes; beyond it senders of over 16 KiB are paused. */
  httpBodiesBytes: 512 * MiB,
  /** A JSON body of the HTTP API (/v1/batch, /v1/txn, /v1/command), in bytes. */
  jsonBodyBytes: 32 * MiB,
  /** Keys and values in one page of an HTTP listing, in bytes (one larger item comes alone). */
  pageBytes: 4 * MiB,
  /** Pinned snapshots for listings open on one node. */
  openSnapshots: 256,
  /** Concurrent backups from one node. */
  openBackups: 4,
  /** The data that one read of a backup returns, in bytes. */
  backupReadBytes: 1 * MiB,
  /** The idle timeout of a backup, in milliseconds. It is long because the backup destination may be slow. */
  backupIdleMs: 600_000,
  /** Log that a leader retains for its archive, in bytes; beyond it the log is dropped and a new backup is taken. */
  backupLogBytes: 512 * MiB,
  /** Memory that only pinned snapshots still hold, in bytes; beyond it the oldest snapshot is evicted. */
  snapshotMemoryBytes: 256 * MiB,
  /** Keys in one page of a listing. */
  pageKeys: 10_000,
  /** The file that describes one backup (its manifest and metadata), in bytes. */
  backupFileBytes: 1024 * MiB,
  /** Recent changes kept on a node for watches, in bytes; the newest is kept however large it is. */
  watchHistoryBytes: 64 * MiB,
  /** Keys that one client may block on (BLPOP and similar), and the bytes of all blocked clients of a node. */
  waitingKeys: 1_024,
  waitingBytes: 64 * MiB,
  /** Watchers open on one node. */
  watchers: 10_000,
  /** The size of a WebSocket message in bytes; the subscriptions of one client; and unauthenticated clients. */
  socketMessageBytes: 64 * KiB,
  socketSubscriptions: 1_000,
  socketStrangers: 1_024,
  /** Live queries open on one node, and the changed rows queued for them, in bytes. */
  liveQueries: 100_000,
  liveQueueBytes: 32 * MiB,
  /** The text of one live query and of all on one node, in bytes. The text is kept while the query is open. */
  liveTextBytes: 8 * KiB,
  liveTextsBytes: 32 * MiB,
} as const

/**
 * The one table of limits (R20). Every queue, buffer and cache is bounded by a number from here;
 * docs/internals/limits.md explains them and a test compares the two.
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
  /** Lines of text clients that are larger than 64 KiB and not complete yet, of all connections together, in bytes. */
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
   * R1: commands wait for others for this many milliseconds at most, at their node and then at the leader; for 1 ms
   * where their way takes longer than this.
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
  /** The first log segment; each further one is twice as large, up to segmentBytes: a new node starts at once. */
  firstSegmentBytes: 4 * MiB,
  /** One write of the log: appends gathered beyond it wait for the next write (one larger append is written alone). */
  logBatchBytes: 4 * MiB,
  /** R9: a memtable is sealed at this size, or when the log it stands for reaches logBytes. */
  memtableBytes: 64 * MiB,
  memtableLogBytes: 256 * MiB,
  /** R9: or when applying that log took as long: a start does it again, and scripts write little for their work. */
  memtableApplyMs: 5_000,
  /** Trailing log kept behind the last flush for followers, in bytes. */
  trailingLogBytes: 64 * MiB,
  /** The block cache of a node, in bytes. */
  blockCacheBytes: 128 * MiB,
  /** R13: unresolved sequences of one session; the window of the dedupe table. */
  sessionWindow: 8_192,
  /** R13: replies up to this size are kept for a retry. */
  keptReplyBytes: 4 * KiB,
  /** R13: kept replies of one session, in bytes. */
  keptRepliesBytes: 4 * MiB,
  /** C18: larger replies of one session that tell what a command took away, in bytes; beyond it such commands wait. */
  keptRowsBytes: 512 * MiB,
  /** Unresolved commands of one node (held and forwarded), in bytes; beyond it its clients are paused. */
  originBytes: 64 * MiB,
  /** Reads waiting for their round on one node. */
  pendingReads: 100_000,
  /** R15: how long a command is held for a leader, in milliseconds. */
  holdMs: 5_000,
  /** What a node holds for its clients, in bytes: commands, lines and bodies that arrive, replies, answers. */
  clientBytes: 1024 * MiB,
  /** Replies waiting for one client's socket, in bytes; beyond it the client is not read, then closed. */
  replyQueueBytes: 8 * MiB,
  replyQueueBytesMax: 256 * MiB,
  /** The same of all clients of one node, messages included; beyond it the client with the most is closed. */
  unsentBytes: 512 * MiB,
  /** What a subscriber or MONITOR has not taken yet, in bytes; beyond it the client is closed. */
  pushBytes: 32 * MiB,
  /** The same when it stays above for `pushSoftMs`. */
  pushSoftBytes: 8 * MiB,
  pushSoftMs: 60_000,
  /** Messages or invalidated keys of one command, times their receivers on one node. */
  commandDeliveries: 8_000_000,
  /** Channels and patterns of one connection. */
  subscriptions: 65_536,
  /** Names of all subscriptions of one node, each with 64 bytes more, in bytes. */
  subscriptionBytes: 64 * MiB,
  /** CLIENT TRACKING: keys remembered by one node, and these with their readers, in bytes (the oldest go first). */
  trackedKeys: 1_000_000,
  trackingBytes: 128 * MiB,
  /** Pipelined commands of one connection in execution; beyond it the client is not read. */
  pipelineCommands: 4_096,
  /** Client connections of one node. */
  clientConnections: 10_000,
  /** Entries of the slow log of one node, at most, whatever slowlog-max-len says. */
  slowLogEntries: 10_000,
  /** SCAN cursors remembered by one node (the oldest goes first). */
  scanCursors: 16_384,
  /** Keys that one page of SCAN looks at, whatever COUNT says. */
  scanRows: 1_000,
  /** Entries that RESTORE reads, that XREAD gives of several streams, or that a command draws with repetition. */
  commandEntries: 65_536,
  /** The reply of MGET, and of all commands of one transaction, in bytes. */
  multipleReplyBytes: 256 * MiB,
  /** The text of a script, in bytes. */
  scriptBytes: 128 * KiB,
  /** Scripts that EVALSHA knows, and what they take, in bytes (the one stored first goes first). */
  scripts: 4_096,
  scriptCacheBytes: 64 * MiB,
  /** The reply of a script, in bytes. */
  scriptReplyBytes: 64 * MiB,
  /** LCS: cells of its table, the product of both lengths, each plus one. */
  lcsCells: 4 * 1024 * 1024,
  /** The text of one SQL request, in bytes, and its parameters. */
  sqlBytes: 1 * MiB,
  sqlParameters: 65_535,
  /** What one query keeps while it sorts, groups and answers, and all of one node, in bytes. */
  queryBytes: 64 * MiB,
  queriesBytes: 256 * MiB,
  /** Parts of an SQL expression that stand more than once in what is executed: x BETWEEN 1 AND 2 compares x twice. */
  sqlExpressionCopies: 10_000,
  /** The longest text that an SQL expression makes, in characters. */
  sqlTextLength: 16 * 1024 * 1024,
  /** How deep JSON values of SQL nest. */
  sqlJsonDepth: 1_000,
  /** Parts that one @> or <@ of SQL compares. */
  sqlJsonSteps: 100_000,
  /** The encoded primary key of a row of a table, and the columns of an index row, in bytes. */
  sqlKeyBytes: 4 * KiB,
  /** Statements, and words, signs and values of one SQL request, and how deep its expressions and queries nest. */
  sqlStatements: 10_000,
  sqlTokens: 250_000,
  sqlNesting: 500,
  /** Parsed statements that a node remembers, and the length up to which it does. */
  sqlShapes: 2_048,
  sqlShapeLength: 2_048,
  /**
   * Namespaces and tables of a cluster, and their definitions with those before them, in bytes. Users fill half of
   * them.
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
  /** Jobs that are over and still shown in system.jobs; the oldest go first. */
  sqlJobs: 1_000,
  /** Storages of a cluster. */
  storages: 1_000,
  /** Folders of dropped tables whose numbers of files go on, should a table of that name come again. */
  formerFolders: 10_000,
  /** Manifests that system.manifest shows at one node, in characters; of more it shows all but their text. */
  manifestBytes: 8 * MiB,
  /**
   * What one file of a flushed table holds at most: rows, and bytes as they are stored (one larger row has its own).
   */
  fileRows: 200_000,
  fileBytes: 16 * MiB,
  /** Files of a flushed table, beside those that its rows need: beyond it they are written anew, as few. */
  tableFiles: 1_000,
  /** Owners of rows in a USER table whose files are written and begin to count together. */
  fileOwners: 250,
  /** What one SQL statement or transaction may change: rows, and bytes of them with their keys. */
  sqlChangedRows: 5_000,
  sqlChangedBytes: 16 * MiB,
  /** Rows that an SQL statement searches for to change or read them where it is applied, in bytes. */
  sqlFoundBytes: 64 * MiB,
  /**
   * Below cluster version 10: the steps that the functions and operators of one SQL write may take. A call takes 120 or
   * more, and each character that it is given 2 or more.
   */
  sqlSteps: 150_000_000,
  /** What one function may cost with one text: it takes none that is longer. */
  sqlCallSteps: 64 * MiB,
  /** Changes of a table between the search for rows and their change; beyond it the search is brought up to date. */
  sqlChangesSince: 2_000,
  /** Changes that a search is brought up to date with at once. */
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
  /** TLS handshakes under way on one port; beyond it the oldest is closed. */
  tlsHandshakes: 1_024,
  /** Addresses whose wrong passwords are counted; beyond it the one that is quiet for longest is forgotten. */
  authAddresses: 4_096,
  /** The access rules of one user, in bytes. */
  aclBytes: 16 * KiB,
  /** Passwords of one account. */
  accountPasswords: 16,
  /** Accounts that a node remembers beside those in use. */
  knownAccounts: 10_000,
  /** Right passwords that a node need not work on again for minutes. */
  knownPasswords: 10_000,
  /** Passwords that wait to be checked or made: beyond them logins are refused for now. */
  passwordWork: 1_000,
  /** Records and bytes of the audit log about what admins did, and as many about others: beyond them the oldest go. */
  auditRecords: 100_000,
  auditBytes: 64 * MiB,
  /** The same about one user who is no admin. */
  auditUserRecords: 1_000,
  auditUserBytes: 640 * KiB,
  /** A chunk of a snapshot file, in bytes. */
  snapshotChunkBytes: 1 * MiB,
  /** The largest chunk that a receiver may ask for over a fast way to a node far away, in bytes. */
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
  /** Idempotency keys remembered by a cluster, and what they and their replies take, in bytes (the oldest go first). */
  idempotencyKeys: 1_000_000,
  idempotencyBytes: 256 * MiB,
  /** Listings of the HTTP API that wait for their next page at one node; the one unused for longest goes first. */
  listingCursors: 128,
  /** How long one waits, in milliseconds. */
  cursorLeaseMs: 60_000,
  /** Large answers of the HTTP API and events of watches, from being made to being taken, of one node, in bytes. */
  httpReplyBytes: 192 * MiB,
  /** The same of answers from 16 KiB to 256 KiB. */
  httpSmallReplyBytes: 64 * MiB,
  /** Large answers that wait for their turn at one node; beyond it they are refused. */
  httpWaitingAnswers: 1_000,
  /** HTTP requests that wait for room for their bodies, or until less is in execution, of one node. */
  httpWaitingRequests: 10_000,
  /** Bodies of all HTTP requests under way at one node, in bytes; beyond it senders of more than 16 KiB are paused. */
  httpBodiesBytes: 512 * MiB,
  /** A JSON body of the HTTP API (/v1/batch, /v1/txn, /v1/command), in bytes. */
  jsonBodyBytes: 32 * MiB,
  /** Keys and values in one page of an HTTP listing, in bytes (one larger item comes alone). */
  pageBytes: 4 * MiB,
  /** Pinned snapshots for listings open on one node. */
  openSnapshots: 256,
  /** Backups that are taken from one node at a time. */
  openBackups: 4,
  /** What one read of a backup gives, in bytes. */
  backupReadBytes: 1 * MiB,
  /** A backup of which nothing is read for this long ends, in milliseconds: the place it goes to may be slow. */
  backupIdleMs: 600_000,
  /** Log that a leader keeps for its archive, in bytes; beyond it the log goes, and a new backup is made instead. */
  backupLogBytes: 512 * MiB,
  /** Memory that only pinned snapshots still hold, in bytes; beyond it the oldest snapshot goes. */
  snapshotMemoryBytes: 256 * MiB,
  /** Keys that one page of a listing may give. */
  pageKeys: 10_000,
  /** The file of one backup: a manifest and what it is of, in bytes. */
  backupFileBytes: 1024 * MiB,
  /** Recent changes kept on a node for watches, in bytes; the newest is kept however large it is. */
  watchHistoryBytes: 64 * MiB,
  /** Keys that one client waits for in BLPOP and its like, and what all who wait at one node take, in bytes. */
  waitingKeys: 1_024,
  waitingBytes: 64 * MiB,
  /** Watchers open on one node. */
  watchers: 10_000,
  /** Messages of one WebSocket client, in bytes; its subscriptions; and clients that have not logged in yet. */
  socketMessageBytes: 64 * KiB,
  socketSubscriptions: 1_000,
  socketStrangers: 1_024,
  /** Live queries open on one node, and changed rows that wait to be told to them, in bytes. */
  liveQueries: 100_000,
  liveQueueBytes: 32 * MiB,
  /** The text of one live query, and of all of a node, in bytes: they are kept for as long as these are open. */
  liveTextBytes: 8 * KiB,
  liveTextsBytes: 32 * MiB,
} as const

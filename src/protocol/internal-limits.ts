/** The limits (R20) that the manual's table leaves out, because users do not meet them or a guide states them. */
const KiB = 1024
const MiB = 1024 * KiB

export const internalLimits = {
  /** Size of a log entry. A larger command gets an entry of its own. */
  entryBytes: 1 * MiB, // R1
  /** Commands in one log entry. */
  entryCommands: 1_000, // R1
  /** Total data that the commands of one log entry may write. */
  entryWriteBytes: 128 * MiB,
  /** Size of a log entry received from a peer. It fits the largest request plus framing. */
  entryBytesMax: 68 * MiB,
  /** Batching delay at the gateway node, and again at the leader. It drops to 1 ms if a round trip takes longer. */
  entryDelayMs: 4, // R1
  /** Size of the leader's uncommitted entries. At the limit, the leader pauses new proposals. */
  uncommittedBytes: 64 * MiB,
  /** Raft AppendEntries messages in flight to one follower. */
  inflightMessages: 256,
  /** Total size of the AppendEntries messages in flight to one follower. */
  inflightBytes: 8 * MiB,
  /** Size of the entries in one AppendEntries message. A larger entry is sent alone. */
  appendBytes: 1 * MiB,
  /** Size of the in-memory cache of recent log entries. */
  entryCacheBytes: 32 * MiB,
  /** Size of a write-ahead log segment. */
  segmentBytes: 64 * MiB,
  /** Size of the first log segment, kept small for a fast first start. Later ones double up to segmentBytes. */
  firstSegmentBytes: 4 * MiB,
  /** Size of one group commit to the log. A larger append is written alone. */
  logBatchBytes: 4 * MiB,
  /** Size at which a memtable is flushed. */
  memtableBytes: 64 * MiB, // R9
  /** A memtable is also flushed when the log that it covers reaches this size. */
  memtableLogBytes: 256 * MiB, // R9
  /** A memtable is also flushed when its log took this long to apply. This bounds the replay time at a restart. */
  memtableApplyMs: 5_000, // R9
  /** Log retained for lagging followers after a flush. */
  trailingLogBytes: 64 * MiB,
  /** Retained log of one Raft group that a node with shards writes again in order to free old segments. */
  logRelocationBytes: 128 * MiB, // M3
  /** Size of a node's block cache. */
  blockCacheBytes: 128 * MiB,
  /** Pending writes of one node session, which is the window for deduplicating retries. */
  sessionWindow: 8_192, // R13
  /** Total size of the replies stored for retries in one session. */
  keptRepliesBytes: 4 * MiB, // R13
  /**
   * Total size of one session's larger stored replies that contain removed data, such as popped elements. At the limit,
   * such commands wait.
   */
  keptRowsBytes: 512 * MiB, // C18
  /** Unapplied entries of the shards that wait for their node's meta replica. At the limit, they accept no more. */
  waitingEntryBytes: 64 * MiB,
  /** Reads waiting for a ReadIndex round on one node. */
  pendingReads: 100_000,
  /** The entries of pg_stat_statements on one node. Each counts as its text and 512 bytes. */
  sqlStatementStatisticsBytes: 2 * MiB,
  /** Length of the longest prepared or repeated statement whose syntax tree and plan are kept. */
  sqlPreparedLength: 32 * KiB,
  /** Parsed statements that a node caches. */
  sqlShapes: 2_048,
  /** Length of the longest statement that a node caches at its first use. */
  sqlShapeLength: 2_048,
  /**
   * Export directories of dropped tables that are remembered, so that a recreated table continues their file numbering.
   */
  formerFolders: 10_000,
  /** Manifest text shown in system.manifest on one node, in characters. Further manifests are listed without text. */
  manifestBytes: 8 * MiB,
  /** Rows in one exported Parquet file. */
  fileRows: 200_000,
  /** Stored size of the rows in one exported Parquet file. A larger row gets its own file. */
  fileBytes: 16 * MiB,
  /** Parquet files of a table beyond the number that its rows need. Above the limit, the files are compacted. */
  tableFiles: 1_000,
  /** Users whose Parquet files are written and committed in one batch, for a USER table. */
  fileOwners: 250,
  /** Estimated CPU cost above which a SQL write runs in time slices on its gateway node, or else waits for its turn. */
  sqlCheapWriteCost: 10_000_000, // Q21
  /** Estimated CPU cost above which a SQL write or commit in the `postgres` dialect is applied in steps. */
  sqlLayerCost: 250_000_000, // L4
  /** Size at which a block of a layer ends. The store reads such a value without a worker thread. */
  sqlLayerBlockBytes: 8 * 1024, // L5
  /** Blocks of a layer that one command merges, which takes about 5 ms. */
  sqlMergeBlocks: 16, // L9
  /** Blocks of unmerged layers that one write looks up. If it needs more, it waits for the merge. */
  sqlMergeSeeks: 1_000, // L7
  /** Transactions that have stored locks at the same time. Each can cost every row lock of its tables a read. */
  sqlStoringHolders: 32, // O16
  /** Layers that only delete rows may take this much in all while disk space is low. */
  sqlLowDiskLayerBytes: 32 * MiB, // L12
  /** Merged blocks of a layer after which their disk space is freed, without waiting for a compaction. */
  sqlFreedBlocks: 4_096, // L12
  /** The replication log is trimmed once this much of it is confirmed by all slots. */
  replicationTrimBytes: 16 * 1024 * 1024, // D5
  /** Rows that one command indexes or validates. The leader scans a larger table on its own. */
  sqlBackfillRows: 1_000, // Q22
  /** Size at which a batch of a new index's entries ends. Storing it takes about 10 ms. */
  sqlEntryBatchBytes: 512 * 1024, // Q22
  /** Estimated CPU cost of the expensive SQL writes that a node sends at once. A larger one is sent alone. */
  sqlWritesInFlightCost: 100_000_000, // Q21
  /**
   * Evaluation steps of one SQL write, below cluster version 10. A function call takes at least 120 steps, plus at
   * least 2 per input character.
   */
  sqlSteps: 150_000_000,
  /**
   * Changes to a table between a write's search for rows and its execution. Above the limit, the search is refreshed.
   */
  sqlChangesSince: 2_000,
  /** Changes that one refresh of a search may process. */
  sqlFollowedChanges: 1_000_000,
  /** Size of a frame sent between nodes. */
  frameBytes: 72 * MiB,
  /** Data queued for one peer connection. Above the limit, messages are dropped and Raft resends them. */
  peerQueueBytes: 64 * MiB,
  /** Size of a frame from a peer that has not authenticated yet. */
  handshakeBytes: 8 * KiB,
  /** Open tunnels to and from a node: one for each proxied connection, subscription or request in progress. */
  tunnels: 100_000,
  /** What a tunnel sends before the other end has read it. */
  tunnelWindowBytes: 256 * KiB,
  /** Peer addresses taken from DNS. */
  discoveredAddresses: 64,
  /** Client addresses tracked for failed logins. The least recently active is evicted. */
  authAddresses: 4_096,
  /** Accounts that a node caches, in addition to those in use. */
  knownAccounts: 10_000,
  /** Verified passwords that a node caches for a few minutes to avoid hashing them again. */
  knownPasswords: 10_000,
  /** Size of the largest snapshot chunk that a receiver may request over a fast, high-latency link. */
  snapshotChunkBytesMax: 4 * MiB,
  /** Memory that a multipart SQL request counts against httpBodiesBytes while it is streamed. */
  uploadMemoryBytes: 4 * MiB,
  /** Data returned by one backup read. */
  backupReadBytes: 1 * MiB,
  /** Memory retained only for open read snapshots. Above the limit, the oldest snapshot is closed. */
  snapshotMemoryBytes: 256 * MiB,
  /** Size of the file that contains a backup's manifest and metadata. */
  backupFileBytes: 1024 * MiB,
  /** Size of the row changes queued for live queries on one node. */
  liveQueueBytes: 32 * MiB,
  /** Size of the catalog records that a shard may lack before only administrators can add more. */
  catalogLogBytes: 64 * MiB, // M7
  /** How long the meta group keeps a catalog record that every shard has. */
  catalogLogMs: 86_400_000, // M7
  /** Size of the catalog records or outbox items that are passed to another group at once, unless it is only one. */
  relayBatchBytes: 1 * MiB, // M13
  /** How long the reply to a shard's write waits for the delivery of its messages. */
  deliveryWaitMs: 1_000, // M13
  /** Length of a line in the text protocols (--inline json or plain). */
  textLineBytes: 16 * MiB + 65 * KiB,
  /** Memory of a transaction's changes above which they move to a temporary file. */
  sqlWriteSetBytes: 8 * MiB, // L1
  /** Subscriptions of one connection to the Sentinel port. */
  sentinelSubscriptions: 32,
  /** Pattern subscriptions of all connections to one Sentinel port. Every event is matched against them. */
  sentinelPatterns: 20_000,
  /** The length of a channel name or pattern on the Sentinel port. */
  sentinelChannelBytes: 64,
  /** Unauthenticated WebSocket connections on one node. */
  socketStrangers: 1_024,
  /** Size of an idempotency key, and of the fingerprint of its request. */
  idempotencyKeyBytes: 255,
  /** Open HTTP listing cursors on one node. The least recently used is evicted. */
  listingCursors: 128,
  /** Size of a PostgreSQL message before the login. */
  postgresStartupBytes: 10_000,
  /** How long a query may keep its snapshot while it waits for its client. */
  sqlPausedMs: 600_000,
  /** How long the SQL locks of a node's clients outlast the last sign of life from that node. */
  sqlHolderLeaseMs: 10_000, // P18
  /** The most that expensive commands can add to that time. */
  sqlHolderExtensionMs: 60_000, // P18
  /** How far a replication slot may be behind while disks are full. Beyond that, it is lost. */
  replicationFullDiskBytes: 64 * MiB,
  /** Size of the messages of a write that a shard still accepts beyond `outboxBytes`. */
  outboxSmallBytes: 64 * KiB, // M13
  /** Size of a shard's undelivered messages at which it refuses those small writes too. */
  outboxBytesMax: 192 * MiB, // M13
  /** Idle timeout of a backup. It is long because the backup destination may be slow. */
  backupIdleMs: 600_000,
  /** Passwords waiting to be verified or hashed. At the limit, logins are temporarily refused. */
  passwordWork: 1_000,
  /** Size of the verified OIDC tokens that a node remembers. Others are verified again. */
  oidcCacheBytes: 4 * MiB,
  /** Public keys of one OIDC provider. */
  oidcKeys: 100,
  /** Size of an OIDC provider's discovery document, and of its keys. */
  oidcDocumentBytes: 256 * KiB,
  /** Time to download both. */
  oidcDownloadMs: 5_000,
  /** How long a node uses an OIDC provider's keys before it asks for them again. */
  oidcKeyAgeMs: 300_000,
  /** Time that a command waits for a leader. */
  holdMs: 5_000, // R15
  /** Pipelined commands in progress on one connection. At the limit, the node stops reading from it. */
  pipelineCommands: 4_096,
  /** TLS handshakes in progress on one port. Above the limit, the oldest is closed. */
  tlsHandshakes: 1_024,
  /** Replies queued for one client before the node stops reading from it. */
  replyQueueBytes: 8 * MiB,
  /** Large HTTP responses waiting for memory on one node. Further requests for them are refused. */
  httpWaitingAnswers: 1_000,
  /** HTTP requests on one node that are waiting for memory or for the load to drop. */
  httpWaitingRequests: 10_000,
  /** Size of a reply that is stored for retries. */
  keptReplyBytes: 4 * KiB, // R13
  /** Characters in the name of a namespace, table, column, index or constraint. `postgres` cuts names at 63 bytes. */
  sqlNameLength: 64,
  /** Vectors from which an `hnsw` or `ivfflat` index is trained. Searches among fewer are exact. */
  sqlTrainedVectors: 20_000, // D35
  /** Total size of the pending commands on one gateway node. At the limit, its clients are paused. */
  originBytes: 64 * MiB,
  /** Total size of long incomplete text protocol lines, and of large PostgreSQL messages and portals, on one node. */
  textUnfinishedBytes: 128 * MiB,
  /** Memory for HTTP request bodies on one node. At the limit, uploads over 16 KiB are paused. */
  httpBodiesBytes: 512 * MiB,
  /** Output queued for all clients of one node. Above the limit, the client with the most is disconnected. */
  unsentBytes: 512 * MiB,
} as const

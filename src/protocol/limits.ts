/**
 * The table of limits (R20). Every queue, buffer and cache is bounded by a number from here. docs/reference/limits.md
 * is generated from these comments, with a section for each `// #` heading.
 */
import { internalLimits } from './internal-limits.ts'

const KiB = 1024
const MiB = 1024 * KiB

export const limits = {
  // # Common limits
  /** Size of a key. */
  keyBytes: 64 * KiB,
  /** Size of a value. */
  valueBytes: 16 * MiB,
  /** Total size of the arguments of one command. */
  requestBytes: 64 * MiB,
  /** CPU cost of one command, transaction, script or SQL write. One unit is about a nanosecond. */
  commandCost: 5_000_000_000,
  /** Memory used by one command, transaction, script or SQL write. */
  commandMemoryBytes: 192 * MiB,
  /** Commands queued in one MULTI. */
  multiCommands: 10_000,
  /** Size of a script's source code. */
  scriptBytes: 128 * KiB,
  /** Client connections to one node. */
  clientConnections: 10_000,
  /** Size of the SQL text in one request. */
  sqlBytes: 16 * MiB,
  /** Size of one SQL statement that is not a query or a write. */
  sqlDefinitionBytes: 1 * MiB,
  /** Parameters in one SQL request. */
  sqlParameters: 65_535,
  /** Rows that one statement or transaction can change in one command. A larger one commits through a layer. */
  sqlCommitRows: 20_000, // O16
  /** Rows of a short write, which needs no locks, and of one batch of `wide_statements`. */
  sqlChangedRows: 5_000,
  /** Total size of the rows that one command can change, including keys. */
  sqlChangedBytes: 16 * MiB,
  /** Memory of one query. Sorts, groupings and joins spill to disk to stay within it. */
  queryBytes: 64 * MiB,
  /** Permanent tables in a cluster. The role `user` can use half of this limit. */
  sqlTables: 10_000,
  /** Namespaces in a cluster. */
  sqlNamespaces: 1_000,
  /** Columns in a table. The role `user` can use half of this limit. */
  sqlColumns: 1_000,
  /** Indexes on a table. */
  sqlIndexes: 128,
  /** Encoded size of a row's primary key, or of its indexed columns. */
  sqlKeyBytes: 4 * KiB,
  /** Size of a file in a FILE column. */
  uploadedFileBytes: 25 * MiB,
  /** Size of a JSON request body for /v1/batch, /v1/txn and /v1/command. */
  jsonBodyBytes: 32 * MiB,
  /** Values in a JSON body or a patched value. An array, an object and a number such as `1.10` count as four. */
  jsonValues: 5_000_000,
  /** Different member names in it. */
  jsonNames: 250_000,
  /** Its nesting depth. */
  jsonDepth: 1_024,
  /** Retention time of an idempotency key, measured by the timestamps in the log. */
  idempotencyMs: 24 * 60 * 60 * 1000,

  // # Redis commands
  /** Number of arguments of one command. */
  requestArguments: 1024 * 1024,
  /** Length of an inline command. */
  inlineBytes: 64 * KiB,
  /** Total size of the commands queued in one MULTI. */
  multiBytes: 32 * MiB,
  /** Keys watched by one connection. */
  watchedKeys: 1_000,
  /** Keys that one DEL or UNLINK deletes atomically. More keys are deleted in batches. */
  atomicDeleteKeys: 200_000,
  /** SCAN cursors kept by one node. The oldest is evicted. */
  scanCursors: 16_384,
  /** Keys that one SCAN call examines, regardless of COUNT. */
  scanRows: 1_000,
  /** Elements in one RESTORE, in an XREAD of several streams, or in a random sample with a negative count. */
  commandEntries: 65_536,
  /** Size of an MGET reply, or of all replies in one transaction. */
  multipleReplyBytes: 256 * MiB,
  /** Cells in the table that LCS computes: (first length + 1) × (second length + 1). */
  lcsCells: 4 * 1024 * 1024,
  /** Keys that one client may block on, in BLPOP and similar commands. */
  waitingKeys: 1_024,
  /** Memory for all blocked clients on one node. */
  waitingBytes: 64 * MiB,

  // # Lua scripts and functions
  /** Scripts cached for EVALSHA. The oldest is evicted. */
  scripts: 4_096,
  /** Total size of the cached scripts. The oldest is evicted. */
  scriptCacheBytes: 64 * MiB,
  /** Size of a script's reply. */
  scriptReplyBytes: 64 * MiB,
  /** Function libraries in a cluster. */
  libraries: 1_000,
  /** Functions in all libraries. */
  functions: 8_192,
  /** Length of the name of a function or a library. */
  functionNameBytes: 256,
  /** Size of a library's source code. */
  libraryBytes: 256 * KiB,
  /** Size of the source code of all libraries. */
  libraryTotalBytes: 640 * KiB,
  /** Estimated memory of all libraries when they are loaded. */
  libraryMemoryBytes: 96 * MiB,
  /** CPU cost of the top-level code of all libraries. */
  libraryLoadCost: 500_000_000,

  // # Subscriptions and live queries
  /** Channels and patterns that one connection subscribes to. */
  subscriptions: 65_536,
  /** Memory for all subscriptions on one node. Each counts as its name plus 64 bytes. */
  subscriptionBytes: 64 * MiB,
  /** Messages queued for one subscriber or MONITOR client before it is disconnected. */
  pushBytes: 32 * MiB,
  /** Soft limit on the messages queued for one subscriber or MONITOR client. */
  pushSoftBytes: 8 * MiB,
  /** Time that a client may stay above pushSoftBytes before it is disconnected. */
  pushSoftMs: 60_000,
  /** Messages or invalidations from one command, multiplied by their receivers on one node. */
  commandDeliveries: 8_000_000,
  /** Keys that one node tracks for CLIENT TRACKING. The oldest are evicted. */
  trackedKeys: 1_000_000,
  /** Memory for CLIENT TRACKING on one node. The oldest keys are evicted. */
  trackingBytes: 128 * MiB,
  /** Open watches on one node. */
  watchers: 10_000,
  /** Recent changes that a node retains for watches. */
  watchHistoryBytes: 64 * MiB,
  /** Size of a WebSocket message from a client. */
  socketMessageBytes: 64 * KiB,
  /** Subscriptions on one WebSocket connection. */
  socketSubscriptions: 1_000,
  /** Open live queries on one node. */
  liveQueries: 100_000,
  /** Size of the SQL text of one live query. */
  liveTextBytes: 8 * KiB,
  /** Total size of the SQL text of all open live queries on one node. */
  liveTextsBytes: 32 * MiB,
  /** Memory for all open live queries on one node. */
  livePlansBytes: 256 * MiB,
  /** Rows that a subquery of a policy returns for one live query. */
  liveSetValues: 10_000,
  /** Channels that one connection listens on. */
  sqlChannels: 1_000,
  /** The notifications of one transaction, with 32 bytes for each in addition to its channel and payload. */
  sqlNotifyBytes: 1 * MiB,
  /** Notifications that wait for one connection. Those of a whole node may take four times as much. */
  sqlNotifyQueueBytes: 8 * MiB,

  // # HTTP API
  /** Comparisons and operations in one HTTP batch or transaction. */
  kvOperations: 10_000,
  /** Total size of the values that one HTTP batch or transaction may return or rewrite. */
  kvReplyBytes: 64 * MiB,
  /** Longest TTL that the HTTP API accepts (100 years). */
  ttlMs: 100 * 365 * 24 * 60 * 60 * 1000,
  /** Keys attached to one lease. */
  leaseKeys: 1_000,
  /** Total size of the key names attached to one lease. */
  leaseKeyBytes: 1 * MiB,
  /** Shortest lease TTL. */
  shortestLeaseMs: 1_000,
  /** Longest lease TTL. */
  longestLeaseMs: 24 * 60 * 60 * 1000,
  /** Idempotency keys stored in a cluster. The oldest are evicted. */
  idempotencyKeys: 1_000_000,
  /** Total size of the stored idempotency keys and their replies. The oldest are evicted. */
  idempotencyBytes: 256 * MiB,
  /** Keys in one page of a listing. */
  pageKeys: 10_000,
  /** Size of the keys and values in one page of an HTTP listing. A larger item gets its own page. */
  pageBytes: 4 * MiB,
  /** Idle timeout of a listing cursor. */
  cursorLeaseMs: 60_000,
  /** Read snapshots held open for listings on one node. */
  openSnapshots: 256,
  /** Files that one request may upload. */
  requestFiles: 20,
  /** Length of a file's name, of its media type and of the name of its part. */
  fileNameBytes: KiB,
  /** Size of the parts of a multipart SQL request that are not files. */
  formTextBytes: MiB,
  /** Lowest average rate of a multipart SQL request, in bytes a second, after its first minute. */
  uploadBytesPerSecond: 64 * KiB,

  // # SQL statements and values
  /** Statements in one SQL request. */
  sqlStatements: 10_000,
  /** Tokens in one SQL request. In `postgres`, a long `IN` list of integers or strings counts as one. */
  sqlTokens: 250_000,
  /** Values in such a list. It is an array, so each value also counts as 32 characters toward `sqlTextLength`. */
  sqlListValues: 500_000,
  /** Tokens in one statement other than a query, a write or CREATE TABLE AS. */
  sqlDefinitionTokens: 30_000,
  /** Items of a select list, RETURNING, ORDER BY, GROUP BY, DISTINCT ON, PARTITION BY or WINDOW, as in PostgreSQL. */
  sqlTargetEntries: 1_664,
  /** Objects that one DROP or TRUNCATE names, actions in one ALTER TABLE, and parameters of PREPARE. */
  sqlListedObjects: 5_000,
  /** Operations in a statement: `a = 1` is 0.6, `a < 1` 1.25, `a + 1` 2.5, an item of IN 0.3. DDL counts more. */
  sqlOperations: 20_000,
  /** Characters in a literal of `tsvector`, a vector, `FILE`, or a composite type with these, JSON or arrays. */
  sqlSlowLiteralLength: 1_048_576,
  /** Quotes and backslashes in the strings of one SQL request, and characters in its long names and numbers. */
  sqlEscapes: 1_048_576,
  /** Nesting depth of SQL expressions and queries. */
  sqlNesting: 500,
  /** Nesting depth of statements that run other statements, such as DO. */
  sqlStatementDepth: 64,
  /** Tables and subqueries in one FROM clause. */
  sqlJoinedTables: 100,
  /** Relations in one SQL statement. Each table, subquery and SELECT counts as one or two. */
  sqlRelations: 4_000,
  /** Grouping sets in one GROUP BY, after ROLLUP and CUBE are expanded. */
  sqlGroupingSets: 4_096,
  /** CPU cost of planning, and again of compiling, a query with joins, subqueries, long policies or the like. */
  sqlPlanningCost: 150_000_000,
  /** Nodes that rewriting may duplicate in a SQL expression. For example, x BETWEEN 1 AND 2 duplicates x. */
  sqlExpressionCopies: 10_000,
  /** Characters in a string that a SQL expression produces. */
  sqlTextLength: 16 * 1024 * 1024,
  /** Length of a row's arrays, composite values and padded strings in COPY. An element counts as 32 more. */
  sqlRowTextLength: 80 * 1024 * 1024,
  /** Size of a row in a result or in COPY, and of a value in a replication stream. */
  sqlOutputRowBytes: 192 * MiB,
  /** Nesting depth of a JSON value in SQL. */
  sqlJsonDepth: 1_000,
  /** JSON elements that one @> or <@ operator compares. */
  sqlJsonSteps: 100_000,
  /** Characters in a `jsonpath`. */
  sqlJsonPathLength: 16_384,
  /** Nested operators and successive accessors in a `jsonpath`. */
  sqlJsonPathDepth: 128,
  /** Operands and operators in a `tsquery`. */
  sqlTsqueryNodes: 10_000,
  /** Nesting depth of a `tsquery`. Each operator of a chain such as `a & b & c` is one level. */
  sqlTsqueryDepth: 1_000,
  /** Length of a bit string. */
  sqlBits: 1_048_576,
  /** Ranges in a multirange. */
  sqlMultirangeRanges: 16_384,
  /** Steps that one function call may take on one string. Longer strings are rejected. */
  sqlCallSteps: 64 * MiB,
  /** The highest cost of a bcrypt hash in `crypt()`. */
  sqlBcryptCost: 14,
  /** Total size of the matching rows that a SQL write reads or changes when it is applied. */
  sqlFoundBytes: 64 * MiB,
  /** Memory for the plans, values, sorts and results of all statements on one node. */
  queriesBytes: 256 * MiB,
  /** Temporary files of the queries on one node. Accounts with the role `user` share half of it. */
  sqlTemporaryBytes: 32 * 1024 * MiB,
  /** Temporary files of one account with the role `user`, on one node. */
  sqlUserTemporaryBytes: 2 * 1024 * MiB,

  // # SQL sessions and transactions
  /** Length of a parameter or array element of a PostgreSQL client that must be parsed: any but text and bytea. */
  postgresParsedLength: 4 * MiB,
  /** Named portals on one PostgreSQL connection. */
  postgresPortals: 256,
  /** Memory for the portals of one PostgreSQL connection, and for its statements that wait for a Sync. */
  postgresPortalBytes: 64 * MiB,
  /** Memory for the prepared statements of one PostgreSQL connection. A text counts twice its length. */
  sqlPreparedBytes: 48 * MiB,
  /** Memory for the named prepared statements of all connections of one node. */
  sqlAllPreparedBytes: 256 * MiB,
  /** Exported snapshots in the cluster. The second half is reserved for administrators and replication slots. */
  exportedSnapshots: 64,
  /** Characters in the names and values of the settings of one SQL session. */
  sqlSettingsLength: 64 * KiB,
  /** The total length of the temporary functions of a connection. */
  sqlFunctionsLength: 256 * KiB,
  /** Open transactions of the PostgreSQL connections of a node. An account with the role `user` gets a tenth. */
  sqlOpenTransactions: 5_000,
  /** Memory for the transactions, lock waits, cursors, channels and settings of a node. */
  sqlTransactionsBytes: 256 * MiB,
  /** The same for one account with the role `user`. These accounts share three quarters of the node's. */
  sqlUserTransactionsBytes: 32 * MiB,
  /** Savepoints of one transaction that have not been released. */
  sqlSavepoints: 10_000,
  /** Tokens of one row in all GIN indexes of its table. Every 32 bytes of an indexed value count as one more. */
  sqlRowTokens: 100_000, // F19
  /** GIN tokens of the old and new rows of one SQL statement or transaction, unless it becomes a large transaction. */
  sqlChangedTokens: 400_000, // F19
  /** Size of the definitions that one transaction replaces, and of the audit records of its schema changes. */
  sqlTransactionSchemaBytes: 4 * MiB,
  /** Connections and HTTP requests in the cluster that hold SQL locks or wait for one. */
  sqlLockHolders: 10_000, // P13
  /** Row locks of one connection or HTTP request in memory. Further ones are stored on disk. */
  sqlHolderLocks: 20_000, // P13
  /** The same limit on their size. A lock counts as its key plus about 130 bytes. */
  sqlHolderLockBytes: 4 * MiB, // P13
  /** Size of the SQL locks of one account with the role `user`, unless it has CONNECT on a database. */
  sqlUserLockBytes: MiB, // P13
  /** Size of all SQL locks in memory at which row locks are stored. `user` accounts without CONNECT share 75%. */
  sqlLockTableBytes: 16 * MiB, // P13
  /** Rollbacks to savepoints that release row locks on disk. Later ones in the transaction keep them. */
  sqlVoidLockRanges: 1_000, // O16

  // # SQL schema
  /** Databases, roles, and permanent views, sequences, types, functions and procedures in a cluster. */
  sqlObjects: 20_000,
  /** Total size of permanent definitions, with earlier versions and each shard's copy. The role `user` gets half. */
  sqlSchemaBytes: 32 * MiB,
  /** Temporary tables, views, sequences and types in a cluster. Roles below `service` can use half of this limit. */
  sqlTemporaryObjects: 5_000, // F11
  /** Total size of their definitions. Roles below `service` can use half of this limit. */
  sqlTemporarySchemaBytes: 8 * MiB, // F11
  /** Columns in a table, including dropped ones. The role `user` can use half of this limit. */
  sqlColumnSlots: 8_000,
  /** Total size of a table's column defaults when the role `user` adds one. */
  sqlUserDefaultBytes: 1 * KiB,
  /** CHECK constraints on a table. */
  sqlChecks: 2_000,
  /** Triggers on a table. */
  sqlTriggers: 100,
  /** Characters in the conditions and arguments of all triggers on a table. */
  sqlTriggerLength: 100_000,
  /** Policies on a table. */
  sqlPolicies: 100,
  /** Foreign keys of a table. */
  sqlForeignKeys: 128,
  /** Foreign keys that reference one table. */
  sqlReferences: 2_000,
  /** Characters in the query of a view. */
  sqlViewLength: 100_000,
  /** Views in a chain in which each reads the next. */
  sqlViewNesting: 32,
  /** Characters in the body, defaults and settings of a function or procedure. */
  sqlRoutineLength: 100_000,
  /** Input parameters of a function or procedure. */
  sqlRoutineInputs: 100,
  /** Functions and procedures with one name in a schema. */
  sqlRoutineOverloads: 100,
  /** Routines that one DROP names, and SET clauses in one CREATE or ALTER. */
  sqlRoutineItems: 1_000,
  /** Expression nodes after which the check of a new body in the language sql binds no further statement. */
  sqlRoutineNodes: 5_000,
  /** Size of a comment on a table or another object. */
  sqlCommentBytes: 16 * KiB,
  /** Size of the options of one namespace. */
  sqlOptionBytes: 4 * KiB,
  /** Characters in the stored settings of one database, of one role in all databases, or of `ALTER ROLE ALL`. */
  sqlStoredSettingsLength: 16 * KiB,
  /** Roles in one list of a statement, such as the grantees of a GRANT. */
  sqlNamedRoles: 100, // F24
  /** Pairs of a grantee and a grantor on one object, and again on all columns of a table together. */
  sqlGrants: 500, // F24

  // # Topics
  /** Replication slots in the cluster. */
  replicationSlots: 64,
  /** The logical messages of one transaction, or one outside it, with 32 bytes for each in addition to its text. */
  replicationMessageBytes: 1 * MiB,
  /** Partitions of a topic. */
  topicPartitions: 256,
  /** Topics that one table feeds with one kind of change. */
  tableTopics: 16,
  /** Size of the payload of a topic's message. */
  topicPayloadBytes: 8 * MiB,
  /** Messages that one CONSUME returns. A larger limit is lowered to this. */
  topicBatchMessages: 1_000,
  /** Size of the messages that one CONSUME returns. A larger message is returned by itself. */
  topicBatchBytes: 1 * MiB,
  /** Consumer groups in one partition of a topic. */
  topicGroups: 1_000,
  /** Size of the name of a consumer group. */
  topicGroupNameBytes: 255,
  /** Unacknowledged batches of one consumer group in one partition. */
  topicClaims: 500,
  /** The longest timeout of a consumer's claim on a batch. */
  topicClaimSeconds: 86_400,
  /** How long a consumer waits for messages in one request. A longer timeout is lowered to this. */
  topicPollMs: 20_000,
  /** Consumers that wait for messages on one node. */
  topicPolls: 10_000,
  /** Size of the topic messages, notifications and audit records that one shard holds for the meta group. */
  outboxBytes: 64 * MiB, // M13

  // # Backups and exports
  /** Concurrent backups from one node. */
  openBackups: 4,
  /** Log that the leader retains until it is archived. Above the limit, it is dropped and a new backup is taken. */
  backupLogBytes: 512 * MiB,
  /** Unfinished BACKUP DATABASE jobs in a cluster. */
  sqlTasks: 16,
  /** Finished jobs shown in system.jobs. The oldest are evicted. */
  sqlJobs: 1_000,
  /** Parquet export destinations (CREATE STORAGE) in a cluster. */
  storages: 1_000,
  /** How long the job and the archive of EXPORT USER DATA are kept after the job has ended. */
  userExportMs: 24 * 60 * 60 * 1_000,
  /** Jobs of EXPORT USER DATA that have not expired, for one user. */
  userExports: 5,
  /** Jobs of EXPORT USER DATA that have not expired, in a cluster. */
  clusterExports: 1_000,
  /** The size of one archive of EXPORT USER DATA. */
  userExportBytes: 1024 * MiB,
  /** Parquet files and uploaded files in one archive of EXPORT USER DATA. */
  userExportEntries: 20_000,
  /** The total size of the archives of EXPORT USER DATA. */
  clusterExportBytes: 8 * 1024 * MiB,

  // # Accounts
  /** Size of the ACL rules of one user. */
  aclBytes: 16 * KiB,
  /** Passwords of one account. */
  accountPasswords: 16,
  /** Iterations of a SCRAM verifier that a client supplies. */
  scramIterations: 100_000,
  /** Size of a token of an OIDC provider. */
  oidcTokenBytes: 12 * KiB,
  /** How long it keeps using them if the provider does not answer. */
  oidcOutageMs: 86_400_000,
  /** Audit log records, counted separately for administrators and other users. The oldest are deleted. */
  auditRecords: 100_000,
  /** Size of the audit log, counted separately for administrators and other users. The oldest records are deleted. */
  auditBytes: 64 * MiB,
  /** Audit log records of one user who is not an administrator. */
  auditUserRecords: 1_000,
  /** Size of the audit log records of one user who is not an administrator. */
  auditUserBytes: 640 * KiB,

  // # Connections and their memory
  /** Incoming peer connections, authenticated or not. Further connections are closed. */
  peerConnections: 256,
  /** Memory for the requests and replies of all clients on one node. */
  clientBytes: 1024 * MiB,
  /** Replies queued for one client before it is disconnected. */
  replyQueueBytesMax: 256 * MiB,
  /** Memory for large HTTP responses and watch events that clients have not read yet, on one node. */
  httpReplyBytes: 192 * MiB,
  /** Memory for HTTP responses of 16 KiB to 256 KiB that clients have not read yet, on one node. */
  httpSmallReplyBytes: 64 * MiB,
  /** Entries in the slow log of one node, regardless of slowlog-max-len. */
  slowLogEntries: 10_000,

  ...internalLimits,
} as const

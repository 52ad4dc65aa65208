/**
 * Old cluster versions: those up to the minimum (protocol/cluster-versions.ts), oldest first. No client is served below
 * it, but old directories, backups and log archives are replayed at their own versions. So only apply and restore may
 * import these, and a feature is listed only while one of them tests it. CHANGELOG.md has the features of each version.
 *
 * This file imports nothing, so the frozen part of sql/ can use it too.
 */

/** 1: the version of a new cluster, and of a node that reports none. */
export const FIRST_LEVEL = 1

/** 2: scripts (codes 1000-1099). */
export const SCRIPTS_LEVEL = 2
/** EXEC tracks the creation of keys (engine/keyspace/creations.ts). */
export const CREATIONS_LEVEL = 2

/** 3: log time and wall time differ (R12). Tick entries carry the offset, and clients' times are converted. */
export const WALL_TIME_LEVEL = 3

/**
 * 4: as in Redis 7.4, each run of a script gets different random numbers, sees the name of an unknown command in its
 * error, and learns how many subscribers receive what it publishes. RESTORE reads RDB format 12.
 */
export const REDIS_7_LEVEL = 4

/**
 * 5: hashes and sets (codes 400-499 and 600-699), whose names are hashed with a salt from the `level` entry. DUMP
 * writes RDB format 9.
 */
export const COLLECTIONS_LEVEL = 5
/** KEYS, SCAN and RANDOMKEY work in transactions, and KEYS and SCAN in scripts. */
export const RANGES_LEVEL = 5
/** Scripts pass numbers to commands in the fewest digits. */
export const SCRIPT_NUMBERS_LEVEL = 5

/** 6: SQL tables (codes 30-39). */
export const SQL_LEVEL = 6

/** 7: accounts and the data that they own (codes 40-49). */
export const ACCOUNTS_LEVEL = 7

/** 8: sorted sets, lists and streams (codes 500-599 and 700-949). Scripts format numbers like scores. */
export const ORDERS_LEVEL = 8

/** 9: leases (codes 53-58). */
export const LEASES_LEVEL = 9

/** 10: one cost meter (cost-meter.ts) replaces the separate limits on rows, entries and steps. */
export const COST_METER_LEVEL = 10
/** A schema change that validates rows is pending until it commits or rolls back as a whole. */
export const ATOMIC_SCHEMA_LEVEL = 10
/** Replicas compute RETURNING and the SELECTs of a transaction, whose errors undo it, and store the results. */
export const RESULTS_LEVEL = 10
/** Replicated error texts have their current wording (error-texts.ts). */
export const ERROR_TEXTS_LEVEL = 10
/**
 * - BYLEX ranges compare members as Redis does when their scores differ.
 * - A change of a table's name or columns takes a `_seq`.
 */
export const FIXES_10_LEVEL = 10

/** 11: an idempotency key can name a slot, which the requests of one client reuse. A KV put may omit its item. */
export const SLOTS_LEVEL = 11
/** A lock is acquired in one write (code 59). */
export const LOCKS_LEVEL = 11

/** 12: the `postgres` dialect with its types, functions and definitions; databases, views, sequences and enums. */
export const POSTGRES_LEVEL = 12

/** 13: transactions, with write sets, foreign keys and the lock table (codes 61-69). */
export const TRANSACTIONS_LEVEL = 13

/** 14: large transactions (P23). */
export const BULK_LOAD_LEVEL = 14
/** HSETEX, HGETEX and HGETDEL. RESTORE reads the dumps of Redis 8.8 and Valkey 9. */
export const REDIS_8_LEVEL = 14
/** Dropping, truncating or replacing a table takes a `_seq`. */
export const DROP_SEQ_LEVEL = 14

/** 15: the consumer groups of streams. */
export const CONSUMER_GROUPS_LEVEL = 15
/** Function libraries, and the alias `server` for `redis` in scripts. */
export const FUNCTIONS_LEVEL = 15
/** HyperLogLog. */
export const HYPERLOGLOG_LEVEL = 15
/** A password can be set by its SHA-256 hash. */
export const PASSWORD_HASHES_LEVEL = 15
/**
 * - ZSCAN takes NOSCORES.
 * - Compiling a chunk in a script, as loadstring() does, counts toward the call depth.
 * - The ends and tree nodes of streams are four times as large as those of other collections.
 */
export const FIXES_15_LEVEL = 15

/** 16: topics. */
export const TOPICS_LEVEL = 16
/** The contents of FILE columns are stored. */
export const FILES_LEVEL = 16
/** Compaction, backup and export jobs, and storages in S3. */
export const MAINTENANCE_LEVEL = 16

/** 17: shards. */
export const SHARDS_LEVEL = 17
/** The saved state and the `level` entry record the draft of an open version. */
export const DRAFTS_LEVEL = 17
/** Stored functions, procedures and triggers, with DISABLE TRIGGER ALL and the rules epoch. */
export const ROUTINES_LEVEL = 17
/** Temporary tables, views and sequences (F11). */
export const TEMPORARY_LEVEL = 17
/** The limit sqlCommitRows, lock escalation and the lock table's reserve (O16). */
export const LARGE_COMMITS_LEVEL = 17
/**
 * Drawing from a sequence conflicts with the lock of a transaction that alters it, the `lock` command can also draw
 * (O15), and a counter records how often it was replaced (F4).
 */
export const SEQUENCE_LOCKS_LEVEL = 17
/** Expensive commands extend the leases of lock holders (P18, code 99). */
export const BUSY_PERIOD_LEVEL = 17
/** A schema job that a row has failed keeps the number and the values of the error. */
export const JOB_CAUSE_LEVEL = 17
/**
 * Rows have three bytes for the version of their table instead of two, and a table keeps its earlier versions only if
 * they fit into half of the schema.
 */
export const TABLE_HISTORY_LEVEL = 17
/**
 * - A command ends as soon as it is certain to exceed the cost limit, and a large MSET counts less memory.
 * - A foreign key check reads each parent once, and is charged for one read.
 * - The templates of to_char() for numbers and of to_timestamp() are corrected.
 * - RESTORE computes `entries-read` for the consumer groups of Redis 5 and 6.
 * - The message of a successful compaction job says that it has completed.
 */
export const FIXES_17_LEVEL = 17

/** 18: `draw` can have an idempotency key, and a stored answer has the values that its write plans drew (R13). */
export const KEYED_DRAWS_LEVEL = 18
/** A large transaction commits through a layer (L5), and one owner's rows of a table have a lock (L3). */
export const LAYERS_LEVEL = 18
/** An index is built from sorted batches of entries, and a schema job records its progress (Q22). */
export const BULK_BUILD_LEVEL = 18
/** A new hidden column needs no rewrite: rows can have trailers, and indexes the state `computing` (F16). */
export const TRAILERS_LEVEL = 18
/** Transactions have ids, which the rows of shared tables store (D21, D22), and the types of such ids exist. */
export const TRANSACTION_IDS_LEVEL = 18
/**
 * - clock_timestamp() in a write plan or a default is the time of the write, instead of that of its transaction.
 * - The error of nextval() for an OID that is no sequence does not name the object.
 * - DUMP is charged for each field of a stream's entries.
 */
export const FIXES_18_LEVEL = 18
/** The type halfvec, also where the extension `vector` is already installed (F22). */
export const HALFVEC_LEVEL = 18
/** Arrays with several dimensions (P4). */
export const ARRAY_DIMENSIONS_LEVEL = 18
/** Ranges and multiranges (F44). */
export const RANGE_TYPES_LEVEL = 18
/** The types cidr, macaddr, macaddr8, timetz, money, point and xml (F47). */
export const SCALAR_TYPES_LEVEL = 18
/** The type refcursor (F41). */
export const REFCURSOR_LEVEL = 18
/** SET with a comparison such as IFEQ, and DIGEST, DELEX, DELIFEQ and MSETEX. */
export const CONDITIONAL_WRITES_LEVEL = 18
/** XDELEX, XACKDEL, and the options KEEPREF, DELREF and ACKED of XADD and XTRIM. */
export const REFERENCE_POLICIES_LEVEL = 18
/** Scripts can call CLUSTER KEYSLOT. */
export const SCRIPT_KEYSLOT_LEVEL = 18
/** The extensions hstore and ltree, and their token extractors (F46). */
export const HSTORE_LEVEL = 18
/** Logical replication: publications, slots, the replication log and exported snapshots (D1 to D7). */
export const REPLICATION_LEVEL = 18
/** The keys can have a size limit, and are counted, evicted or refused to keep it (D11 to D15). */
export const EVICTION_LEVEL = 18
/** NaN and infinity in `numeric`, infinite intervals, and intervals with fields (F48). */
export const SPECIAL_VALUES_LEVEL = 18

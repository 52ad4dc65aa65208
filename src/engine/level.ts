/**
 * Cluster versions, called engine levels in identifiers (R7): the behavior that all binaries of a cluster share.
 * Anything that an older node would not understand, or would execute differently, belongs to a version: command codes,
 * changes in what a command does, and new formats of the saved state and of tables. A cluster is at one version, and a
 * committed entry raises it once every member supports the next.
 *
 *   1  the first version
 *   2  scripts (codes 1000-1099); EXEC tracks key creations (creations.ts)
 *   3  log time and wall time differ (R12): tick entries carry the offset, and clients' times are converted
 *   4  each run of a script gets different random numbers, sees the name of an unknown command in its error, and
 *      learns how many subscribers receive what it publishes; RESTORE accepts dumps of Redis 7.4
 *   5  hashes and sets (codes 400-499 and 600-699), whose names are hashed with a salt from the `level` entry;
 *      KEYS, SCAN and RANDOMKEY work in transactions, KEYS and SCAN in scripts; DUMP writes RDB version 9; scripts
 *      pass numbers to commands in the fewest digits
 *   6  SQL (codes 30-39): the state has tables
 *   7  accounts and the data that they own (codes 40-49)
 *   8  sorted sets, lists and streams (codes 500-599 and 700-949); scripts format numbers like scores
 *   9  leases (codes 53-58)
 *  10  one cost meter replaces the separate limits on rows, entries and steps; schema changes are atomic; an error in
 *      RETURNING or inside a transaction undoes it; error texts are rewritten
 *  11  idempotency slots (kv/idempotency.ts); a lock is acquired in one write (code 59); a KV put may omit its item
 *  12  the `postgres` dialect (POSTGRES_LEVEL in sql/environment.ts): its types, functions and definition format;
 *      databases, views, sequences and enums
 *  13  transactions (TRANSACTIONS_LEVEL in sql/environment.ts): write sets, foreign keys and the lock table
 *      (codes 61-69)
 *  14  large transactions (BULK_LOAD_LEVEL in sql/environment.ts); HSETEX, HGETEX and HGETDEL; RESTORE accepts dumps
 *      of Redis 8.8 and Valkey 9
 *  15  consumer groups, functions and HyperLogLog; scripts have the alias `server` for `redis`; ZSCAN takes NOSCORES;
 *      a password can be set by its hash; streams have larger nodes
 *  16  topics, files in tables, the type `vector`, and maintenance jobs (TOPICS_LEVEL and others in sql/environment.ts)
 *  17  draws respect the locks of sequences; expensive commands extend the leases of lock holders (code 99);
 *      `regprocedure`; `jsonpath` and its functions; corrected templates of to_char() and to_timestamp();
 *      a command that is certain to exceed the cost limit ends early; a large MSET counts less memory;
 *      a failed schema job keeps its error's number and values; shards;
 *      CHECK … NOT VALID, NULLS NOT DISTINCT, and INCLUDE in primary keys; `stage` takes several tables;
 *      triggers, DISABLE TRIGGER ALL and the rules epoch; generations of sequence counters;
 *      roles, owners and grants; temporary tables, materialized views, partitions and deferrable unique constraints;
 *      the earlier versions of a table must fit into half of the schema
 *  18  `draw` under an idempotency key, and drawn values in stored answers; clock_timestamp() in write plans;
 *      the functions of uuid-ossp; errors of nextval() without names; the cost of DUMP for streams;
 *      forwarded steps that lack the settings of earlier ones
 */

/** The version of a new cluster, and of a node that reports none. */
export const FIRST_LEVEL = 1
/** The highest version that this binary can execute. */
export const ENGINE_LEVEL = 18
/**
 * The draft of ENGINE_LEVEL while that version is open, and 0 once it is closed. It must rise whenever the version's
 * formats or behavior change, because data and nodes of another draft are refused.
 */
export const ENGINE_DRAFT = 2

/** The only draft of a cluster version that this binary executes. */
export function draftOf(level: number): number {
  return level === ENGINE_LEVEL ? ENGINE_DRAFT : 0
}

/** The saved state and the `level` entry record the draft. */
export const DRAFTS_LEVEL = 17
/** Adds scripts. */
export const SCRIPTS_LEVEL = 2
/** Adds the tracking of key creations. */
export const CREATIONS_LEVEL = 2
/** Lets log time and wall time differ. */
export const WALL_TIME_LEVEL = 3
/** Seeds math.random() per run of a script, and names unknown commands in scripts' errors. */
export const SCRIPT_SEEDS_LEVEL = 4
/** Transactions carry the subscriber counts that PUBLISH returns to scripts. */
export const RECEIVERS_LEVEL = 4
/** RESTORE reads RDB format 12. */
export const DUMP_12_LEVEL = 4
/** Adds collections. */
export const COLLECTIONS_LEVEL = 5
/** Transactions and scripts can read key ranges. */
export const RANGES_LEVEL = 5
/** Scripts format numbers in the fewest digits. */
export const SCRIPT_NUMBERS_LEVEL = 5
/** Adds SQL tables. */
export const SQL_LEVEL = 6
/** Adds accounts. */
export const ACCOUNTS_LEVEL = 7
/** Adds sorted sets, lists and streams. */
export const ORDERS_LEVEL = 8
/** Adds leases. */
export const LEASES_LEVEL = 9
/** The cost meter (protocol/cost-meter.ts) limits what one command may do. */
export const COST_METER_LEVEL = 10
/** BYLEX ranges compare members as Redis does when their scores differ. */
export const MIXED_LEX_LEVEL = 10
/** A change of a table's name or columns takes a `_seq`. */
export const ALTER_SEQ_LEVEL = 10
/** A schema change that validates rows is pending until it commits or rolls back as a whole. */
export const ATOMIC_SCHEMA_LEVEL = 10
/** Replicas compute RETURNING and the SELECTs of a transaction, and store the results for retries. */
export const RESULTS_LEVEL = 10
/** Replicated error texts have their current wording (protocol/legacy-errors.ts). */
export const ERROR_TEXTS_LEVEL = 10
/** An idempotency key can name a slot, which successive requests of one client reuse. */
export const SLOTS_LEVEL = 11
/** Adds the command that joins the queue of a lock. */
export const LOCKS_LEVEL = 11
/** Adds HSETEX, HGETEX and HGETDEL. RESTORE reads the dumps of Redis 8.8 and Valkey 9. */
export const REDIS_8_LEVEL = 14
/** Dropping, truncating or replacing a table takes a `_seq`. */
export const DROP_SEQ_LEVEL = 14
/** Adds the consumer groups of streams. */
export const CONSUMER_GROUPS_LEVEL = 15
/** Adds function libraries, and the alias `server` in scripts. */
export const FUNCTIONS_LEVEL = 15
/** Adds HyperLogLog. */
export const HYPERLOGLOG_LEVEL = 15
/** ZSCAN takes NOSCORES. */
export const NOSCORES_LEVEL = 15
/** An account can have a password that was set by its SHA-256 hash. */
export const PASSWORD_HASHES_LEVEL = 15
/** Compiling a chunk in a script, as loadstring() does, counts toward the call depth. */
export const COMPILE_DEPTH_LEVEL = 15
/** The ends and tree nodes of streams are four times as large as those of other collections. */
export const STREAM_NODES_LEVEL = 15
/** Drawing from a sequence conflicts with the lock of a transaction that alters it. */
export const SEQUENCE_LOCKS_LEVEL = 17
/** The `lock` command can also draw from sequences (O15). */
export const LOCK_DRAWS_LEVEL = 17
/** A foreign key check reads each parent once, and is charged for one read. */
export const SINGLE_PARENT_READ_LEVEL = 17
/** A sequence counter records how often it was replaced (F4). */
export const SEQUENCE_GENERATIONS_LEVEL = 17
/** Expensive commands extend the leases of lock holders (P18). */
export const BUSY_PERIOD_LEVEL = 17
/** A command ends as soon as it is certain to exceed the cost limit, and a large MSET counts less memory. */
export const COST_FORECAST_LEVEL = 17
/** RESTORE computes `entries-read` for the consumer groups of Redis 5 and 6. */
export const OLD_STREAM_COUNTERS_LEVEL = 17
/** A schema job that a row has failed keeps the number and values of the error. */
export const JOB_CAUSE_LEVEL = 17
/** The message of a successful compaction job says that it has completed. */
export const COMPACTION_TEXT_LEVEL = 17
/** DDL on sequences, types and extensions passes its idempotency key in its command, like other schema changes. */
export const OBJECT_KEYS_LEVEL = 17
/** A cluster can have shards. */
export const SHARDS_LEVEL = 17
/** The error of nextval() for an OID that is no sequence does not name the object. */
export const NAMELESS_OIDS_LEVEL = 18
/** DUMP is charged for each field of a stream's entries. */
export const STREAM_DUMP_COST_LEVEL = 18
/** `draw` can have an idempotency key, and a stored answer has the sequence values that its write plans drew (R13). */
export const KEYED_DRAWS_LEVEL = 18
/** The target of a forwarded step refuses to run it if its session lacks the settings of an earlier step (R13). */
export const INCOMPLETE_STEPS_LEVEL = 18

/**
 * Engine levels (R7): what the programs of a cluster execute alike. Whatever must not reach a node that would not know
 * it, or would do it otherwise, belongs to a level: command codes, changes of what a command does, new forms of the
 * saved state and of tables. A cluster is at one level; a committed entry raises it once every member knows the next.
 *
 *   1  the first one
 *   2  scripts (codes 1000-1099); EXEC knows which keys came into being (creations.ts)
 *   3  log time and wall time differ (R12): tick entries say by how much, and times that clients name are translated
 *   4  each run of a script draws other random numbers, and is told the name of a command that there is not and who
 *      receives what it publishes; RESTORE takes dumps of Redis 7.4
 *   5  hashes and sets (codes 400-499 and 600-699), whose names are hashed under a salt that the `level` entry brings;
 *      KEYS, SCAN and RANDOMKEY are part of transactions, KEYS and SCAN of scripts; DUMP writes RDB version 9; commands
 *      of scripts get numbers in the fewest digits
 *   6  SQL (codes 30-39): the state has tables
 *   7  accounts and what each owns (codes 40-49)
 *   8  sorted sets, lists and streams (codes 500-599 and 700-949); numbers of scripts get the digits of scores
 *   9  leases (codes 53-58)
 *  10  one cost meter replaces the separate limits on rows, entries and steps; schema changes are atomic; an error in
 *      RETURNING or inside a transaction undoes it; error texts are rewritten
 */

/** The level of a new cluster, and of a node that says nothing about levels. */
export const FIRST_LEVEL = 1
/** What this program can execute. */
export const ENGINE_LEVEL = 10
/** From this level on there are scripts. */
export const SCRIPTS_LEVEL = 2
/** From this level on creations are remembered. */
export const CREATIONS_LEVEL = 2
/** From this level on log time and wall time may differ. */
export const WALL_TIME_LEVEL = 3
/** From this level on math.random() of scripts is seeded by what runs them, and unknown commands are named to them. */
export const SCRIPT_SEEDS_LEVEL = 4
/** From this level on transactions bring along what PUBLISH tells scripts. */
export const RECEIVERS_LEVEL = 4
/** From this level on RESTORE reads RDB format 12. */
export const DUMP_12_LEVEL = 4
/** From this level on there are collections. */
export const COLLECTIONS_LEVEL = 5
/** From this level on transactions and scripts read ranges of keys. */
export const RANGES_LEVEL = 5
/** From this level on numbers of scripts are written in the fewest digits. */
export const SCRIPT_NUMBERS_LEVEL = 5
/** From this level on there are SQL tables. */
export const SQL_LEVEL = 6
/** From this level on there are accounts. */
export const ACCOUNTS_LEVEL = 7
/** From this level on there are sorted sets, lists and streams. */
export const ORDERS_LEVEL = 8
/** From this level on there are leases. */
export const LEASES_LEVEL = 9
/** From this level on the cost meter (protocol/cost-meter.ts) limits what one command may do. */
export const COST_METER_LEVEL = 10
/** From this level on BYLEX ranges compare members as Redis does when their scores differ. */
export const MIXED_LEX_LEVEL = 10
/** From this level on a change of a table's name or columns takes a `_seq`. */
export const ALTER_SEQ_LEVEL = 10
/** From this level on a schema change that validates rows is pending until it commits or rolls back as a whole. */
export const ATOMIC_SCHEMA_LEVEL = 10
/** From this level on replicas compute RETURNING and the SELECTs of a transaction, and store answers for repeats. */
export const RESULTS_LEVEL = 10
/** From this level on replicated error texts have their current wording (protocol/legacy-errors.ts). */
export const ERROR_TEXTS_LEVEL = 10

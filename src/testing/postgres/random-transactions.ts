/**
 * Generated transactions of one session, which mix schema changes, writes, savepoints and cursors. Every answer must be
 * PostgreSQL's. Another session must not see their changes before the commit, and a replica must reach the same state.
 */

import { must } from '../../lib/assert.ts'
import { postgresTypeText, typeOfOid } from '../../sql/types/postgres/builtin-types.ts'
import { lowerLimits } from '../node-sim/transactions/row-limit.ts'
import { forceSpilling } from '../queries/spill-disk.ts'
import { SqlNode } from '../queries/sql-node.ts'
import { SeededChoices } from '../random-choice.ts'
import { LocalSession } from './local-session.ts'
import {
  chooseFeatures,
  FEATURE_RELATIONS,
  FEATURES,
  hasTriggers,
  POLICY_ROLE,
  type SessionFeature,
} from './random-features.ts'
import {
  DIGIT_SCHEMA,
  DIGITS,
  type DigitTable,
  RandomStatements,
  TABLE_NAMES,
  tokenConditions,
} from './random-statements.ts'
import type { ReferenceServer } from './reference-server.ts'
import { answerLines, majorVersionOf, type ScriptSession } from './scripts.ts'
import type { WireAnswer } from './wire-client.ts'

const TRANSACTIONS = 8
const KINDS = ['write', 'write', 'write', 'schemaChange', 'schemaChange', 'read'] as const
const LOOKUPS = [`IN (${DIGITS})`, "BETWEEN '0' AND '9'", 'IS NULL']
/**
 * Kvorum lets a partition give a column the type that it has, and a parent have a key that is NOT VALID. It also
 * reports recursive policies only if their expansion would not end, and keeps a cast from text to text in an index.
 */
const STRICTER_RULES =
  /^(cannot alter inherited column|cannot add NOT VALID|infinite recursion|function to_tsvector)/
const LIST_TABLES = `
  SELECT relname, relpersistence, relkind, array(SELECT pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = oid)
  FROM unnest('{${TABLE_NAMES},${FEATURE_RELATIONS}}'::text[]) name JOIN pg_class ON oid = to_regclass(name) ORDER BY 1`

/** Counts the generated statements of this process whose answers were compared, and those of them that succeeded. */
export const statementCounts = { compared: 0, succeeded: 0 }

class AnswersDiffer extends Error {}

function codeOf(answer: WireAnswer): string {
  return 'error' in answer ? (answer.error.C ?? '') : ''
}

/**
 * PostgreSQL checks uniqueness after each row and not after the statement, and cannot alter a table that has deferred
 * checks pending. Neither can it give a column that a view, trigger or policy uses the type that it has.
 */
function failsOnlyInPostgres(sql: string, answer: WireAnswer): boolean {
  return (
    codeOf(answer) === '55006' ||
    isUnsupported(answer) ||
    ('error' in answer && STRICTER_RULES.test(answer.error.M ?? '')) ||
    (/23505|23P01/.test(codeOf(answer)) && /(^|; )(UPDATE|WITH|MERGE)/.test(sql))
  )
}

/** PostgreSQL rejects a deferrable arbiter only when a row reaches it, and Kvorum only in the table that is named. */
function isUnsupported(answer: WireAnswer): boolean {
  return 'error' in answer && (answer.error.C === '0A000' || answer.error.M?.endsWith('as arbiters') === true)
}

/** A statement that has several faults may report any of them. */
function hasSeveralFaults(sql: string, codes: readonly string[]): boolean {
  // A slice that ends before it starts is also too large for PostgreSQL, if the array is empty.
  if (sql.includes('UPDATE grid') && codes.join() === '54000,2202E') return true
  const isCompound =
    /^(ALTER|CREATE) TABLE .*(,[A-Z]|REFERENCES|PARTITION)/.test(sql) ||
    codes.some((code) => /42P1[67]|42809/.test(code))
  return codes.every((code) => (isCompound ? /^([24]|55000)/ : /^(2[13]|42501|44000)/).test(code))
}

class TransactionComparison {
  readonly transcript: string[] = []
  readonly #random: SeededChoices
  readonly #ours: LocalSession
  readonly #theirs: ScriptSession
  /** The expression that counts rows. */
  readonly #count: string
  readonly #features: readonly SessionFeature[]
  #tables: readonly DigitTable[] = []
  /** Queries and writes that have succeeded. Repeating one tries its cached plan with another schema or role. */
  readonly #repeatable: string[] = []
  #isInBlock = false
  #versionsAtBegin = ''

  constructor(seed: number, ours: LocalSession, theirs: ScriptSession, count: string, version: number) {
    this.#count = count
    this.#random = new SeededChoices(seed)
    this.#features = chooseFeatures(this.#random, version)
    this.#ours = ours
    this.#theirs = theirs
  }

  async run(replica: SqlNode): Promise<void> {
    this.transcript.push(`-- with ${this.#features.join(', ')}`)
    const restore = this.#features.includes('spilling')
      ? forceSpilling(this.#random.pick([200, 1_000]))
      : null
    try {
      await this.#setUp()
      await this.#transactions(replica)
    } finally {
      restore?.()
    }
  }

  async #setUp(): Promise<void> {
    const features = this.#features.map((name) => FEATURES[name])
    await this.#theirs.query(`DROP ROLE IF EXISTS ${POLICY_ROLE}`)
    for (const sql of new Set([...DIGIT_SCHEMA, ...features.flatMap(({ setUp = [] }) => setUp)]))
      await this.#both(sql)
    await this.#readSchema()
    for (const { schemaChange } of [...features, ...features, ...features])
      if (schemaChange && (await this.#attempt(schemaChange(this.#random, this.#statements()))))
        await this.#readSchema()
  }

  async #transactions(replica: SqlNode): Promise<void> {
    const other = new LocalSession(this.#ours.node, { processId: 2 })
    for (let count = 0; count < TRANSACTIONS; count++) {
      await this.#readSchema()
      const reads = this.#fullReads(this.#tables.filter(({ isTemporary }) => !isTemporary))
      const committed: WireAnswer[] = []
      for (const sql of reads) committed.push(await this.#both(sql, false))
      const compareWith = async (session: ScriptSession, who: string): Promise<void> => {
        for (const [at, sql] of reads.entries())
          this.#compare(`/* ${who} */ ${sql}`, must(committed[at], 'answer'), await session.query(sql))
      }
      await compareWith(new LocalSession(replica), 'replica')
      if (this.#random.chance(this.#features.includes('large') ? 75 : 40))
        for (let left = 12; left > 0; left--) await this.#statement()
      else await this.#block(() => compareWith(other, 'other session'))
    }
  }

  async #block(beforeEnd: () => Promise<void>): Promise<void> {
    const random = this.#random
    await this.#both(
      `BEGIN${random.pick(['', '', ' ISOLATION LEVEL REPEATABLE READ', ' ISOLATION LEVEL SERIALIZABLE'])}`,
    )
    this.#isInBlock = true
    this.#versionsAtBegin = this.#versions()
    await this.#both('SAVEPOINT s')
    for (let left = 1 + random.below(20); left > 0; left--) {
      await random.weighted<Promise<unknown>>(
        [24, () => this.#statement()],
        [2, () => this.#both('SAVEPOINT s')],
        [1, () => this.#both('ROLLBACK TO s').then(() => this.#readSchema())],
        [1, () => this.#setConstraints()],
        [1, () => this.#cursor()],
      )
    }
    for (const sql of this.#fullReads(this.#tables)) await this.#both(sql, false)
    await beforeEnd()
    await this.#both(random.chance(85) ? 'COMMIT' : 'ROLLBACK')
    this.#isInBlock = false
  }

  async #statement(): Promise<void> {
    const kind = this.#random.pick(KINDS)
    if (kind === 'schemaChange' && (await this.#hasPendingViolation())) return
    // Several writes in one message can become one command.
    const more = kind === 'write' && !this.#isInBlock ? this.#random.times(2, () => this.#generate(kind)) : []
    const isRestricted =
      kind !== 'schemaChange' && this.#features.includes('policies') && this.#random.chance(60)
    if (isRestricted) await this.#both(`SET ROLE ${POLICY_ROLE}`)
    const isRepeated = kind !== 'schemaChange' && this.#repeatable.length > 0 && this.#random.chance(20)
    const sql = isRepeated
      ? this.#random.pick(this.#repeatable.slice(-8))
      : [this.#generate(kind), ...more].join('; ')
    const isNested =
      kind !== 'read' && !isRepeated && !/RETURNING|DISCARD/.test(sql) && this.#random.chance(20)
    const hasSucceeded = await this.#attempt(sql, isNested ? `DO $$BEGIN ${sql}; END$$` : sql)
    if (isRestricted) await this.#both('RESET ROLE')
    if (!hasSucceeded) return
    if (kind === 'schemaChange') await this.#readSchema()
    else this.#repeatable.push(sql)
    if (hasTriggers(this.#features)) await this.#both('SELECT * FROM log', false)
  }

  #statements(): RandomStatements {
    // A partitioned table stands for several, so it is chosen more often.
    const tables = this.#tables.flatMap((table) => (table.isParent ? [table, table, table] : table))
    return new RandomStatements(this.#random, tables, this.#features.includes('gin'))
  }

  #generate(kind: (typeof KINDS)[number]): string {
    const [random, statements] = [this.#random, this.#statements()]
    const optional = this.#features.flatMap((name) => FEATURES[name][kind] ?? [])
    return optional.length > 0 && random.chance(60)
      ? random.pick(optional)(random, statements)
      : statements[kind]()
  }

  /** A schema change then fails at once here, and can make PostgreSQL forget the check. */
  async #hasPendingViolation(): Promise<boolean> {
    if (!this.#isInBlock) return false
    const answer = await this.#theirs.query('SAVEPOINT probe; SET CONSTRAINTS ALL IMMEDIATE')
    await this.#theirs.query('ROLLBACK TO probe; RELEASE probe')
    return 'error' in answer
  }

  /** PostgreSQL does not undo this once its own savepoint is released, so no rollback may go further back. */
  async #setConstraints(): Promise<void> {
    await this.#attempt(`SET CONSTRAINTS ALL ${this.#random.pick(['DEFERRED', 'IMMEDIATE'])}`)
    await this.#both('SAVEPOINT s')
  }

  /** A cursor must not see the writes between its declaration and its fetch. */
  async #cursor(): Promise<void> {
    const query = this.#generate('read').replace(' FOR UPDATE', '')
    if (!(await this.#attempt(`DECLARE r CURSOR FOR ${query}`))) return
    await this.#attempt(this.#generate('write'))
    await this.#both('FETCH ALL r')
    await this.#both('CLOSE r')
  }

  /** Sends a statement that may fail as `sql`, and leaves the block usable. Returns whether it has succeeded. */
  async #attempt(statement: string, sql = statement): Promise<boolean> {
    const [ours, theirs, isInBlock] = [this.#ours, this.#theirs, this.#isInBlock]
    if (isInBlock) await this.#both('SAVEPOINT attempt', false)
    else await theirs.query('BEGIN')
    let expected = await theirs.query(sql)
    if (!isInBlock && codeOf(expected) === '') {
      const deferred = await theirs.query('SET CONSTRAINTS ALL IMMEDIATE')
      if ('error' in deferred) expected = deferred
    }
    const isLarge = !isInBlock && this.#features.includes('large')
    const restore = lowerLimits(isLarge ? { sqlChangedRows: 2, sqlCommitRows: 2 } : {})
    const found = failsOnlyInPostgres(statement, expected) ? expected : await ours.query(sql)
    restore()
    const codes = [expected, found].map(codeOf)
    const hasFailed = codeOf(found) !== ''
    this.transcript.push(hasFailed ? `-- ${codeOf(found)}: ${sql}` : `${sql};`)
    // The removal of a dropped index is a schema change that a snapshot does not have.
    const isRefused =
      isUnsupported(found) ||
      (isLarge && codeOf(found) === '54000') ||
      (codeOf(found) === '40001' && this.#versions() !== this.#versionsAtBegin)
    // A repeated statement can disagree with the newer schema in several ways.
    const isOutdated = this.#repeatable.includes(statement) && codes.every((code) => code.startsWith('42'))
    if (!isRefused && !isOutdated && !hasSeveralFaults(statement, codes) && found !== expected) {
      this.#compare(sql, expected, found)
      statementCounts.compared++
      if (!hasFailed) statementCounts.succeeded++
    }
    if (isInBlock) await this.#both(`${hasFailed ? 'ROLLBACK TO attempt; ' : ''}RELEASE attempt`, false)
    else await theirs.query(hasFailed ? 'ROLLBACK' : 'COMMIT')
    // A failed write draws no values here.
    if (hasFailed && sql.includes('nextval')) await this.#both("SELECT setval('s', 0)")
    return !hasFailed
  }

  #versions(): string {
    return this.#ours.node.executor.engine.tables.definitions.tables.map(({ version }) => version).join()
  }

  async #both(sql: string, isShown = true): Promise<WireAnswer> {
    const [expected, found] = await Promise.all([this.#theirs.query(sql), this.#ours.query(sql)])
    if (isShown) this.transcript.push(`${sql};`)
    // Several deferred constraints may be violated.
    if (sql !== 'COMMIT' || !hasSeveralFaults(sql, [expected, found].map(codeOf)))
      this.#compare(sql, expected, found)
    return found
  }

  #compare(sql: string, ...answers: readonly WireAnswer[]): void {
    // An ORDER BY in parentheses does not sort the result.
    const lastClauses = sql.slice(sql.lastIndexOf(')') + 1)
    const [expected, found] = answers.map((answer) => answerLines(lastClauses, answer).join('\n'))
    if (expected === found) return
    const [theirs, ours] = answers.map((answer) => ('error' in answer ? answer.error.M : ''))
    throw new AnswersDiffer([sql, expected, theirs, 'but found:', found, ours].filter(Boolean).join('\n'))
  }

  async #readSchema(): Promise<void> {
    const tables: DigitTable[] = []
    // PostgreSQL's cached plans would go on using a table that a new temporary one hides.
    await this.#theirs.query('DISCARD PLANS')
    const found = await this.#theirs.query(LIST_TABLES)
    if ('error' in found) throw new Error(found.error.M)
    for (const [name, persistence, kind, indexes] of found.rows as [string, string, string, string][]) {
      const answer = await this.#both(`SELECT * FROM ${name}`, false)
      const columns = ('error' in answer ? [] : (answer.columns ?? [])).map(({ name, oid }) => {
        const type = typeOfOid(oid)
        return { name, type: type === null ? 'digit' : postgresTypeText(type) }
      })
      const traits = { isTemporary: persistence === 't', isView: kind === 'v', isParent: kind === 'p' }
      if (columns.length > 0) tables.push({ name, columns, indexes, ...traits })
    }
    this.#tables = tables
  }

  /** Reads each table by a scan, and by every index that it has. */
  #fullReads(tables: readonly DigitTable[]): string[] {
    return tables.flatMap(({ name, columns, indexes = '' }) => {
      const lookups = columns
        .filter((column) => indexes.split(/\W/).includes(column.name))
        .flatMap((column) => [
          `${column.name} ${this.#random.pick(LOOKUPS)}`,
          ...(indexes.includes('gin') ? [this.#random.pick(tokenConditions(column, DIGITS))] : []),
        ])
        .map((condition) => `SELECT * FROM ${name} WHERE ${condition}`)
      const scan = `SELECT *, (SELECT ${this.#count} FROM ${name}) FROM ${name}`
      return lookups.length === 0 ? scan : [scan, lookups.join(' UNION ALL ')]
    })
  }
}

/** A node that applies every write of `leader`, and has no other input. */
function replicaOf(leader: SqlNode): SqlNode {
  const replica = new SqlNode()
  const [source, target] = [leader.executor.engine, replica.executor.engine]
  const executeWrite = source.executeWrite.bind(source)
  source.executeWrite = (...write) => {
    target.beginEntry(source.stampMs)
    target.executeWrite(...write)
    return executeWrite(...write)
  }
  return replica
}

/** Makes the planner choose indexes, which it does not for a few rows. */
function overstateRowCounts({ executor: { engine } }: SqlNode): void {
  const rowsOf = engine.tables.rowsOf.bind(engine.tables)
  engine.tables.rowsOf = (id) => rowsOf(id) && rowsOf(id) + 1_000
}

/** Returns a description of the first difference, or null. */
export function transactionDifference(server: ReferenceServer, seed: number): Promise<string | null> {
  return server.withDatabase(async (theirs) => {
    const version = await majorVersionOf(theirs)
    const ours = new LocalSession(undefined, version >= 18 ? { postgresVersion: '18' } : {})
    const replica = replicaOf(ours.node)
    const usesIndexes = seed % 3 > 0
    if (usesIndexes) for (const node of [ours.node, replica]) overstateRowCounts(node)
    const comparison = new TransactionComparison(
      seed,
      ours,
      theirs,
      usesIndexes ? 'sum(1)' : 'count(*)',
      version,
    )
    try {
      await comparison.run(replica)
      return null
    } catch (error) {
      const problem = error instanceof AnswersDiffer ? error.message : (error as Error).stack
      return [`Seed ${seed}:`, ...comparison.transcript, 'The difference:', problem].join('\n')
    } finally {
      ;(await ours.connection()).close()
    }
  })
}

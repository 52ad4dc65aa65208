/**
 * `kvorum import postgres://… --compare` (D10). Each server sums the hashes of its own rows, so no rows are
 * transferred and their order does not matter. During an import, the target is held at the source's snapshot.
 */
import { randomBytes } from 'node:crypto'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { alwaysQuoted } from '../../sql/functions/quotes.ts'
import { quoteValue } from '../bad-input.ts'
import { amount } from '../summary.ts'
import { rowText } from './batch-statements.ts'
import { ChangeApplier } from './change-applier.ts'
import { followedTables } from './initial-copy.ts'
import { checkSameSchema, type PostgresMigration, requirePlan } from './migration.ts'
import type { FollowedTable } from './net-changes.ts'
import type { SourceConnection, SqlTextRows } from './source-connection.ts'
import { lock, withNewSlot } from './source-slot.ts'
import { sourceTables } from './source-tables.ts'
import { targetPages } from './target-pages.ts'

/** A pass divides its rows by two more digits of their hashes, until those of one part are few enough to be listed. */
const DIGITS = 2
const LISTED_ROWS = 1_000n
const HASH_DIGITS = 32

export interface TableComparison {
  readonly table: string
  readonly source_rows: number
  /** Null if the table was left out. */
  readonly rows: number | null
  /** One row that differs, or null if the contents are equal. */
  readonly difference: string | null
}

type Side = 'source' | 'target'
/** The number of rows and the sum of their hashes, by the first digits of these. */
type Sums = Map<string, { count: bigint; sum: bigint }>

export async function compare(
  migration: PostgresMigration,
  source: SourceConnection,
): Promise<TableComparison[]> {
  const { target } = migration
  const state = await target.state()
  if (state.kind === 'absent')
    throw new CliError(exitCodes.failed, `Kvorum has no database ${target.database}`, 'name it with --into')
  if (state.kind === 'copying' || (state.kind === 'copied' && !state.isCutOver))
    await align(migration, source)
  else await source.rows('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
  // A policy then causes an error, instead of hiding rows.
  await source.rows('SET LOCAL row_security = off')
  return compareTables(migration, source, await followedTables(target, await sourceTables(source)))
}

/** `tables` must include all tables of the source that share a target. */
export async function compareTables(
  migration: PostgresMigration,
  source: SourceConnection,
  tables: readonly FollowedTable[],
): Promise<TableComparison[]> {
  const { task } = migration
  const groups = new Map<string, FollowedTable[]>()
  for (const table of tables) {
    const name = table.target ?? table.name
    if (!groups.has(name)) groups.set(name, [])
    groups.get(name)?.push(table)
  }
  const results: TableComparison[] = []
  for (const [name, parts] of groups) {
    task.listener.progress('Comparing', results.length, groups.size, (count) => amount(count, 'table'))
    results.push(await new TableComparer(migration, source, name, parts).run())
  }
  return results
}

/** Begins a transaction on the source, and applies exactly what it sees. The lock then keeps the follower paused. */
async function align(migration: PostgresMigration, source: SourceConnection): Promise<void> {
  await lock(source, (await requirePlan(migration, source)).plan.slot)
  const { plan } = await requirePlan(migration, source)
  await checkSameSchema(migration, source, plan)
  const slot = { name: `kvorum_compare_${randomBytes(6).toString('hex')}`, isTemporary: true }
  const lsn = await withNewSlot(migration, source, slot, async (start) => start)
  const applier = await ChangeApplier.open(migration, source, plan)
  try {
    await applier.applyBefore(lsn)
  } finally {
    applier.close()
  }
}

class TableComparer {
  readonly #migration: PostgresMigration
  readonly #source: SourceConnection
  readonly #name: string
  /** The tables of the source whose rows it has. */
  readonly #parts: readonly FollowedTable[]
  readonly #hash: string
  /** The columns that name a row in the result. */
  readonly #shown: readonly string[]

  constructor(
    migration: PostgresMigration,
    source: SourceConnection,
    name: string,
    parts: readonly FollowedTable[],
  ) {
    this.#migration = migration
    this.#source = source
    this.#name = name
    this.#parts = parts
    const { columns, generated, key } = parts[0] as FollowedTable
    const names = columns.map((column) => column.name)
    const row = rowText([...names, ...generated.map(alwaysQuoted)].map((column) => `t.${column}`))
    // The hash of a text would depend on the encoding of the database.
    this.#hash = `md5(convert_to(${row}, 'UTF8'))`
    this.#shown = key?.map((at) => names[at] as string) ?? names.slice(0, 8)
  }

  async run(): Promise<TableComparison> {
    const table = this.#name
    const total = (sums: Sums): number =>
      [...sums.values()].reduce((sum, { count }) => sum + Number(count), 0)
    if (this.#parts[0]?.target === null) {
      const sourceRows = total(await this.#sums('source', ''))
      return { table, source_rows: sourceRows, rows: null, difference: 'the table is missing' }
    }
    const [theirs, ours] = await this.#both('')
    return {
      table,
      source_rows: total(theirs),
      rows: total(ours),
      difference: await this.#difference(theirs, ours),
    }
  }

  #both(prefix: string): Promise<[Sums, Sums]> {
    return Promise.all([this.#sums('source', prefix), this.#sums('target', prefix)])
  }

  async #difference(theirs: Sums, ours: Sums): Promise<string | null> {
    for (const prefix of new Set([...theirs.keys(), ...ours.keys()])) {
      const [one = { count: 0n, sum: 0n }, other = { count: 0n, sum: 0n }] = [
        theirs.get(prefix),
        ours.get(prefix),
      ]
      if (one.count === other.count && one.sum === other.sum) continue
      if (one.count + other.count <= LISTED_ROWS || prefix.length === HASH_DIGITS)
        return this.#example(prefix)
      return (await this.#difference(...(await this.#both(prefix)))) ?? 'the table is being written to'
    }
    return null
  }

  async #sums(side: Side, prefix: string): Promise<Sums> {
    const sums: Sums = new Map()
    const select = `substr(hash, 1, ${prefix.length + DIGITS}), count(*)::text,
      sum(('x' || substr(hash, 18))::bit(60)::bigint)::text`
    for await (const rows of this.#pages(side, select, prefix, [])) {
      for (const [digits, count, sum] of rows as readonly (readonly [string, string, string])[]) {
        const known = sums.get(digits) ?? { count: 0n, sum: 0n }
        sums.set(digits, { count: known.count + BigInt(count), sum: known.sum + BigInt(sum) })
      }
    }
    return sums
  }

  async #example(prefix: string): Promise<string> {
    const select = ['hash', 'count(*)::text', ...this.#shown.map((_, at) => `min(c${at})`)].join(', ')
    const balances = new Map<unknown, { readonly values: SqlTextRows[number]; readonly balance: number }>()
    for (const side of ['source', 'target'] as const) {
      for await (const rows of this.#pages(side, select, prefix, this.#shown)) {
        for (const [hash, count, ...values] of rows) {
          const balance = (balances.get(hash)?.balance ?? 0) + Number(count) * (side === 'source' ? 1 : -1)
          balances.set(hash, { values, balance })
        }
      }
    }
    const found = [...balances.values()].find(({ balance }) => balance !== 0)
    if (found === undefined) return 'the table is being written to'
    const values = found.values.map(
      (value, at) => `${this.#shown[at]} = ${value === null ? 'NULL' : quoteValue(value)}`,
    )
    return `the row with ${values.join(', ')} differs, or is missing in ${found.balance > 0 ? 'Kvorum' : 'the source'}`
  }

  /** Aggregates the rows whose hashes start with `prefix`, by the first item of `select`. */
  async *#pages(
    side: Side,
    select: string,
    prefix: string,
    shown: readonly string[],
  ): AsyncGenerator<SqlTextRows> {
    const items = [
      `${this.#hash} AS hash`,
      ...shown.map((name, at) => `left(t.${name}::text, 100) AS c${at}`),
    ]
    // With OFFSET, a hash is computed only once.
    const query = (table: string, condition: string): string =>
      `SELECT ${select} FROM (SELECT ${items} FROM ${table} t WHERE ${condition} OFFSET 0) hashed
        WHERE hash LIKE '${prefix}%' GROUP BY 1`
    if (side === 'target')
      yield* targetPages(this.#migration, this.#name, (range) => query(this.#name, range))
    else for (const { name } of this.#parts) yield await this.#source.rows(query(`ONLY ${name}`, 'true'))
  }
}

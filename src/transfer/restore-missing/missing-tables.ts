/**
 * Restore of missing SQL data: rows whose primary key is absent, and dropped tables, storages and other objects. An
 * existing table keeps its definition and name; its rows are restored with the columns that both versions have.
 */

import { createHash, randomBytes } from 'node:crypto'
import type { ByteString } from '../../lib/bytes.ts'
import { DUPLICATE_STATES, MISSING_STATES } from '../../remote/sql/error-cause.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import type { DdlScript } from '../../sql/printer/ddl-objects.ts'
import { dialectOf, SchemaDdl } from '../../sql/printer/object-ddl.ts'
import type { StoredRow } from '../../sql/rows/row-codec.ts'
import {
  type Definitions,
  foreignKeysOf,
  isOwned,
  liveColumns,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { printValue } from '../../sql/types/print.ts'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'
import {
  type CurrentTable,
  currentTables,
  isSameTable,
  type KnownTable,
  nameOf,
  type RestoreTableName,
} from './current-tables.ts'
import { storageText, tableName } from './ddl.ts'
import { type MatchedColumn, type MatchedTable, matchTable } from './matched-table.ts'
import { MissingObjects } from './missing-objects.ts'
import { MissingRows } from './missing-rows.ts'
import { linkAs } from './missing-users.ts'
import { PostponedRows, parentsFirst } from './restore-order.ts'
import { RowMultiset } from './row-multiset.ts'
import { runningDefaults } from './running-defaults.ts'
import type { RowTexts, SqlLink } from './sql-link.ts'
import type { TableTask } from './tasks.ts'

const DIGITS = 12
const TABLE_OIDS = `SELECT namespace_id, object_name, CAST(oid AS TEXT) FROM system.definitions
  WHERE object_type = 'table'`

/** The size of one read from the backup. */
const PAGE = { rows: 5_000, bytes: 4 * 1024 * 1024 } as const
const STATEMENTS_MAX = 6

/** An owner of rows. The owner '' stands for all rows of a shared table. */
interface RowOwnerLink {
  readonly owner: string
  /** Runs statements against this owner's rows. */
  readonly sql: SqlLink
}

export class MissingTables {
  readonly #task: TableTask
  readonly #ddl: SchemaDdl
  readonly #objects: MissingObjects
  readonly #postponed = new PostponedRows()

  /** `definitions` are those of MissingUsers.definitions(). */
  static async open(task: TableTask, definitions: Definitions): Promise<MissingTables> {
    return new MissingTables(task, new SchemaDdl(definitions, await runningDefaults(task.sql, definitions)))
  }

  private constructor(task: TableTask, ddl: SchemaDdl) {
    this.#task = task
    this.#ddl = ddl
    this.#objects = new MissingObjects(task, this.#ddl, (what, script) => this.#create(what, script))
  }

  /** `isNamed`: only these tables were requested, so unrelated namespaces and storages are skipped. */
  async run(relations: readonly TableDefinition[], isNamed: boolean): Promise<void> {
    // A materialized view returns with the views, and is filled by its query.
    const tables = relations.filter(({ materialized }) => materialized === undefined)
    const { sql, node, counts } = this.#task
    const { storages, definitions, hasOwnOids } = node
    const running = await runningTables(sql, hasOwnOids)
    const known = (table: TableDefinition): KnownTable => ({
      ...table,
      oid: hasOwnOids ? table.oid : undefined,
      createdAt: node.createdAt(table),
    })
    const present = currentTables(definitions.tables.map(known), running)
    const presentOf = (table: TableDefinition): CurrentTable => present.get(nameOf(table)) ?? null
    const gone = tables.filter((table) => presentOf(table) === null)
    const wanted = (list: readonly string[], name: string): boolean => !isNamed || list.includes(name)
    const storagesThere = setOf(await sql.rows('SELECT storage_id FROM system.storages'))
    const storageNames = gone.map(({ options }) => options.storage)
    for (const storage of storages) {
      if (!wanted(storageNames, storage.name) || storagesThere.has(storage.name)) continue
      await this.#create(`storage ${storage.name}`, {
        statements: [storageText(storage)],
        dialect: 'classic',
        database: DEFAULT_DATABASE,
      })
    }
    await this.#objects.beforeTables(gone, isNamed)
    const unfinished = new StagingTables(sql, running)
    for (const table of this.#objects.inCreationOrder(parentsFirst(tables))) {
      const found = presentOf(table)
      if (found === null) await this.#objects.beforeTable(table)
      if (table.kind === 'stream') this.#fail('rows of STREAM tables are not restored', table)
      else if (found === 'taken')
        counts.failToCreate('another table now has this name', `table ${nameOf(table)}`, node.rowsOf(table))
      else if (found === null) await this.#recreate(table, unfinished)
      else await this.#fill(table, found, isSameTable(known(table), found), isNamed)
    }
    await this.#postponed.finish()
    const recreated = tables.filter((table) => {
      const found = presentOf(table)
      return found === null || (found !== 'taken' && !isSameTable(known(table), found))
    })
    const surviving = definitions.tables.flatMap((table) => {
      const found = presentOf(table)
      const isSame = found !== null && found !== 'taken' && isSameTable(known(table), found)
      return isSame && table.materialized === undefined ? [{ ...table, name: found.name }] : []
    })
    await this.#objects.afterTables(recreated, surviving, isNamed)
    const oids = new Set(recreated.map(({ oid }) => oid))
    await this.#addConstraints(oids)
    for (const ddl of definitions.tables.flatMap((table) => this.#ddl.attachment(table)))
      if (ddl.dependsOn.some((oid) => oids.has(oid)))
        await this.#create(`partition ${ddl.namespace}.${ddl.name}`, ddl)
    this.#task.users.noteSkipped()
  }

  /** Adds the foreign keys from and to these tables, and their late checks, also after an interrupted run. */
  async #addConstraints(recreated: ReadonlySet<number | undefined>): Promise<void> {
    const { sql, node } = this.#task
    const lost = node.definitions.tables.flatMap((table) =>
      [...foreignKeysOf(table).map((key) => this.#ddl.foreignKey(table, key)), ...this.#ddl.lateChecks(table)]
        .filter(({ dependsOn }) => dependsOn.some((oid) => recreated.has(oid)))
        .map((ddl) => ({ table, ddl })),
    )
    if (lost.length === 0) return
    const tables = setOf(await sql.rows('SELECT table_schema, table_name FROM information_schema.tables'))
    const keys = setOf(
      await sql.rows(
        'SELECT table_schema, table_name, constraint_name FROM information_schema.table_constraints',
      ),
    )
    for (const { table, ddl } of lost) {
      const name = `${table.namespace}.${table.name}`.toLowerCase()
      if (keys.has(`${name}.${ddl.name.toLowerCase()}`) || !(tables.has(name) || recreated.has(table.oid)))
        continue
      await this.#create(`${ddl.kind} ${ddl.name} of ${nameOf(table)}`, ddl)
    }
  }

  /** Returns false and counts a failure if the cluster refuses. Only the first statement must succeed. */
  async #create(what: string, ddl: DdlScript, rows = 0): Promise<boolean> {
    const { sql, made, notes, counts, isDryRun } = this.#task
    for (const [at, text] of isDryRun ? [] : ddl.statements.entries()) {
      const outcome = await sql.run(text, [], '', dialectOf(ddl))
      // An earlier unanswered attempt may have created it.
      if (outcome.kind === 'done' || (outcome.isRepeated && DUPLICATE_STATES.test(outcome.state))) continue
      if (at === 0) {
        counts.failToCreate(outcome.reason, what, rows)
        return false
      }
      const part = text.startsWith('CREATE') ? 'one of its indexes' : `the effect of ${text}`
      notes.push(`Recreated ${what} without ${part}: ${outcome.reason}`)
    }
    made.push(what)
    return true
  }

  async #recreate(table: TableDefinition, unfinished: StagingTables): Promise<void> {
    const { node, counts, notes, isDryRun } = this.#task
    const rows = node.rowsOf(table)
    // Without a key, a rerun could not tell which rows were written, so the table is built under a temporary name.
    const isWhole = table.primaryKey.length > 0 || rows === 0 || isDryRun
    const first = isWhole ? table : await unfinished.begin(table)
    const ddl = this.#ddl.table({ ...table, name: first.name })
    if (!(await this.#create(`table ${nameOf(table)}`, ddl, rows))) return
    this.#objects.noteCreated(table)
    if (ddl.warning !== '') notes.push(`Table ${nameOf(table)} is not recreated exactly: ${ddl.warning}`)
    if (isDryRun) {
      counts.brought += rows
      return
    }
    await this.#fill(table, first, false, true)
    const refusal = isWhole ? null : await unfinished.finish(this.#ddl.rename(first, table))
    if (refusal !== null)
      notes.push(
        `The rows of ${nameOf(table)} were restored into ${nameOf(first)}, which could not be renamed: ${refusal}`,
      )
  }

  /**
   * Restores rows of `table` into `present`. `isSame`: `present` is the same table, not just one of that name.
   * `isNamed`: also restore rows that cannot be distinguished from updated ones.
   */
  async #fill(
    table: TableDefinition,
    present: RestoreTableName,
    isSame: boolean,
    isNamed: boolean,
  ): Promise<void> {
    const { sql, notes } = this.#task
    await this.#objects.advanceCounters(table)
    const owners = await this.#ownersOf(table)
    const wanted = await this.#withoutChanged(table, present, owners, isNamed)
    if (wanted.length === 0) return
    const match = await matchTable(sql, table, present, isSame)
    const refusal = refusalOf(table, match)
    if (refusal !== null) return this.#fail(refusal, table)
    if (match.without.length > 0)
      notes.push(
        `The rows of ${nameOf(table)} are restored without these columns, which no longer exist: ${match.without.join(', ')}`,
      )
    for (const holder of wanted) await this.#fillFor(holder, table, present, match.columns)
  }

  /** The owners of the table's rows: one for a shared table, otherwise one for each user. */
  async #ownersOf(table: TableDefinition): Promise<readonly RowOwnerLink[]> {
    const { node, sql, users } = this.#task
    if (!isOwned(table)) return [{ owner: '', sql }]
    const owners: RowOwnerLink[] = []
    for (const { owner } of await node.owners(table)) {
      const user = await users.userOf(owner)
      if (user !== null) owners.push({ owner, sql: linkAs(sql, user) })
    }
    return owners
  }

  /** Without a primary key, an updated row looks like a missing one. */
  async #withoutChanged(
    table: TableDefinition,
    present: RestoreTableName,
    owners: readonly RowOwnerLink[],
    isNamed: boolean,
  ): Promise<readonly RowOwnerLink[]> {
    if (table.primaryKey.length > 0 || isNamed) return owners
    const empty: RowOwnerLink[] = []
    for (const holder of owners) if (!(await hasRows(holder.sql, present))) empty.push(holder)
    if (empty.length < owners.length) {
      this.#task.notes.push(
        `Skipped ${nameOf(table)}: it has rows but no primary key, so updated rows cannot be distinguished from ` +
          `missing ones. Use --table ${nameOf(table)} to restore every row that has no identical row in the table, ` +
          `or to complete an interrupted run`,
      )
    }
    return empty
  }

  async #fillFor(
    { owner, sql }: RowOwnerLink,
    table: TableDefinition,
    present: RestoreTableName,
    columns: readonly MatchedColumn[],
  ): Promise<void> {
    const { node, counts } = this.#task
    const hasKey = table.primaryKey.length > 0
    const equal = hasKey ? null : new RowMultiset()
    await equal?.read(sql, tableName(present), columns)
    const writing = new MissingRows(
      { ...this.#task, sql },
      present,
      table.primaryKey,
      columns,
      this.#postponed,
    )
    // Without a key, rows are listed in insertion order, so write one batch at a time.
    const pace = hasKey ? new ConcurrencyLimiter(1, STATEMENTS_MAX) : new ConcurrencyLimiter(1, 1)
    let from: ByteString | null = ''
    while (from !== null) {
      const page = await node.rows(table, owner, from, PAGE, (row) => textsOf(row, columns))
      from = page.next
      const absent = equal === null ? page.rows : page.rows.filter((row) => !equal.take(row))
      counts.present += page.rows.length - absent.length
      await pace.each(writing.batchesOf(absent), (batch) => writing.restore(batch))
      this.#task.onProgress()
    }
  }

  #fail(reason: string, table: TableDefinition): void {
    this.#task.counts.fail(reason, `table ${nameOf(table)}`, this.#task.node.rowsOf(table))
  }
}

async function hasRows(sql: SqlLink, table: RestoreTableName): Promise<boolean> {
  return (await sql.rows(`SELECT 1 FROM ${tableName(table)} LIMIT 1`)).length > 0
}

/** The reason why the backup's rows cannot be compared with the existing ones, or null. */
function refusalOf(table: TableDefinition, { hasSameKey, hasSameTypes }: MatchedTable): string | null {
  if (!hasSameKey) return 'the primary key of the table has changed'
  if (table.primaryKey.length > 0) return null
  if (liveColumns(table).some(({ name }) => name === '_seq'))
    return 'the table has no primary key, and its column _seq hides the order of its rows'
  return hasSameTypes ? null : 'the table has no primary key, and its column types have changed'
}

/** A backup from before cluster version 12 has no OIDs to compare with. */
async function runningTables(sql: SqlLink, withOids: boolean): Promise<readonly KnownTable[]> {
  const rows = await sql.rows(
    "SELECT namespace_id, table_name, CAST(created_at AS TEXT) FROM system.tables WHERE table_type <> 'view'",
  )
  const numbered = withOids ? await sql.rows(TABLE_OIDS) : []
  const oids = new Map(
    numbered.map(([namespace, name, oid]) => [JSON.stringify([namespace, name]), Number(oid)]),
  )
  return rows.map(([namespace, name, createdAt]) => {
    const oid = oids.get(JSON.stringify([namespace, name]))
    return { namespace: namespace ?? '', name: name ?? '', createdAt: createdAt ?? '', oid }
  })
}

function textsOf(row: StoredRow, columns: readonly MatchedColumn[]): RowTexts {
  return columns.map(({ column: { id, type } }) => {
    const value = row.at(id)
    return value === null ? null : printValue(value, type, 'output')
  })
}

function setOf(rows: readonly RowTexts[]): ReadonlySet<string> {
  return new Set(rows.map((row) => row.join('.').toLowerCase()))
}

/**
 * Staging tables: a table without a primary key is filled under a temporary name and renamed when complete. What an
 * interrupted run leaves behind is dropped, and never mistaken for the real table.
 */
class StagingTables {
  readonly #sql: SqlLink
  readonly #running: readonly KnownTable[]

  /** `running`: all tables of the cluster. */
  constructor(sql: SqlLink, running: readonly KnownTable[]) {
    this.#sql = sql
    this.#running = running
  }

  /** Drops leftovers and returns an unused name for the staging table of `table`. */
  async begin(table: RestoreTableName): Promise<RestoreTableName> {
    const { namespace } = table
    const digest = createHash('sha256').update(nameOf(table)).digest('hex').slice(0, DIGITS)
    const prefix = `kvorum_unfinished_${digest}_`
    const left = this.#running.filter((one) => nameOf(one).startsWith(nameOf({ namespace, name: prefix })))
    for (const one of left) await this.#sql.rows(`DROP TABLE IF EXISTS ${tableName(one)}`)
    return { namespace, name: `${prefix}${randomBytes(DIGITS / 2).toString('hex')}` }
  }

  /** Renames the staging table. Returns null, or the reason why that failed. */
  async finish(rename: DdlScript): Promise<string | null> {
    const outcome = await this.#sql.run(rename.statements.join(';'), [], '', dialectOf(rename))
    // An earlier unanswered attempt may have renamed it.
    const isDone = outcome.kind === 'done' || (outcome.isRepeated && MISSING_STATES.test(outcome.state))
    return isDone ? null : outcome.reason
  }
}

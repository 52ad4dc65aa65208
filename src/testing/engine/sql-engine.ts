/**
 * SQL test driver for an engine. Like a node, it plans statements, searches for their rows and executes the write
 * plans, either at once or after other writes.
 */

import assert from 'node:assert/strict'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { dueRange } from '../../engine/owners/retention-queue.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { must } from '../../lib/assert.ts'
import { readU64 } from '../../lib/bytes.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { TableDdlContext } from '../../sql/ddl/constraints.ts'
import { newTable } from '../../sql/ddl/create-table.ts'
import { requestedKind } from '../../sql/ddl/options.ts'
import { DdlSideEffects } from '../../sql/ddl/side-effects.ts'
import { compile } from '../../sql/expression/compile.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { withoutPauses } from '../../sql/expression/pauses.ts'
import { inputsOf, type ParameterInput } from '../../sql/expression-binder/inputs.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { Literal } from '../../sql/parser/query-syntax.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { encodeSchemaChange } from '../../sql/schema/schema-change.ts'
import type { Value } from '../../sql/types/value.ts'
import { encodeHeader, encodeWritePlan } from '../../sql/write-format/codec.ts'
import { readOutcome, type WriteOutcome } from '../../sql/write-format/outcome.ts'
import type { WriteInputs, WritePlan } from '../../sql/write-format/write-plan.ts'
import { planWrite } from '../../sql/write-plan/plan-write.ts'
import { evaluateAll, keysOf, type TargetAccess } from '../../sql/write-plan/prepared-write.ts'
import { MISS } from '../../storage/lsm/types.ts'
import { MapStore } from '../storage/map-store.ts'

const SESSION = 1
const EPOCH_MS = Date.UTC(2026, 0, 1)

export const statementContext: StatementContext = {
  nowMicros: EPOCH_MS * 1000,
  user: 'root',
  version: '',
  snowflakeId: () => 0,
  uniqueBytes: () => Buffer.alloc(10),
}

export class SqlEngine {
  readonly store: MapStore
  readonly engine: KvEngine
  nowMs = EPOCH_MS
  /** The acting user. A statement belongs to the user who is set when it is prepared. */
  owner = ''
  /** All commands so far. */
  readonly log: { readonly code: number; readonly args: readonly Buffer[]; readonly stampMs: number }[] = []

  /** `level` is the cluster version. */
  constructor(store = new MapStore(), level = ENGINE_LEVEL) {
    this.store = store
    this.engine = new KvEngine(store)
    this.engine.beginEntry(this.nowMs)
    this.engine.raiseLevel(level)
    this.engine.openSession(SESSION, 1, 'boot')
  }

  /** CREATE TABLE in the namespace 'default'. */
  create(text: string): TableDefinition {
    const { statement, literals } = must(parse(text)[0], 'statement')
    if (statement.kind !== 'create table') throw new Error('not CREATE TABLE')
    const { definitions } = this.engine.tables
    const making = this.ddlContext(literals, false)
    return this.replace(
      0,
      newTable(
        statement,
        requestedKind(statement) || 'shared',
        must(definitions.namespace('default'), 'namespace'),
        making,
        0,
      ),
    )
  }

  ddlContext(literals: readonly Literal[], hasRows: boolean): TableDdlContext {
    const { definitions, sequences } = this.engine.tables
    return {
      definitions,
      inputs: inputsOf(literals, []),
      context: statementContext,
      hasRows,
      effects: new DdlSideEffects(definitions, Number(hasRows)),
      counterOf: (sequence) => sequences.counterOf(sequence),
    }
  }

  /** Replaces the definition of table `id`, or creates a table if `id` is 0. */
  replace(id: number, after: TableDefinition): TableDefinition {
    const before = id === 0 ? 0 : must(this.engine.tables.definitions.tableById(id), 'table').version
    const tables = [{ id, before, after, isEmptied: false, isEmpty: false }]
    const reply = this.write(internalCommands.changeSchema.code, [
      encodeSchemaChange({ namespaces: [], tables }),
    ])
    if (reply !== ':1\r\n') throw new Error(`schema: ${reply}`)
    return must(this.engine.tables.definitions.table(after.namespace, after.name), 'table')
  }

  write(code: number, args: readonly Buffer[], authStamp?: Buffer): string {
    this.nowMs++
    this.engine.beginEntry(this.nowMs)
    const sequence = this.log.push({ code, args, stampMs: this.nowMs })
    for (;;) {
      try {
        return this.engine
          .executeWrite({ code, database: 0, args, ...(authStamp && { authStamp }) }, SESSION, sequence, true)
          .toString('latin1')
      } catch (error) {
        if (error !== MISS) throw error
        this.store.fetch(this.engine.missedKeys, this.engine.missedRanges)
      } finally {
        this.engine.advanceFloor(SESSION, sequence)
      }
    }
  }

  /** Executes what `other` has executed beyond this one, as its replica would. */
  replay(other: SqlEngine): void {
    for (const { code, args, stampMs } of other.log.slice(this.log.length)) {
      this.nowMs = stampMs - 1
      this.write(code, args)
    }
  }

  /** Everything that is stored. */
  dump(): [string, string][] {
    const missShare = this.store.missShare
    this.store.missShare = 0
    const rows = this.store.range('', null, Number.POSITIVE_INFINITY)
    this.store.missShare = missShare
    return rows.map(({ key, value }) => [key, value.toString('latin1')])
  }

  run(text: string, parameters: readonly ParameterInput[] = []): WriteOutcome {
    return this.prepare(text, parameters)()
  }

  /** Runs a statement that must succeed as `owner`, and returns the number of rows that it changed. */
  as(owner: string, text: string): number {
    this.owner = owner
    const outcome = this.run(text)
    assert.ok(outcome.kind === 'done', text)
    return outcome.statements[0]?.count ?? 0
  }

  /** The keys of the sweep index that are due. */
  get due(): Buffer[] {
    const { from, to } = dueRange(this.nowMs)
    return this.store.range(from, to, 1_000).map(({ key }) => Buffer.from(key, 'latin1'))
  }

  /** Sweeps as the leader would, until nothing is due. Returns the number of commands. */
  sweepAll(): number {
    for (let commands = 0; ; commands++) {
      const { due } = this
      if (due.length === 0) return commands
      this.write(internalCommands.sweep.code, due)
    }
  }

  /** Starts a Parquet flush of a table and returns the job's number. */
  beginFlush(tableId: number): number {
    const ids = Buffer.alloc(4)
    ids.writeUInt32LE(tableId)
    const reply = Buffer.from(this.write(internalCommands.beginFlushes.code, [ids]), 'latin1')
    return readU64(reply, reply.indexOf('\n') + 1)
  }

  /** Searches for the rows now. The returned function executes all statements as one write. */
  prepare(text: string, parameters: readonly ParameterInput[] = [], isKept = true): () => WriteOutcome {
    const writePlans = parse(text).map((parsed) => this.#planOf(parsed, parameters))
    const { owner } = this
    return () => this.send(writePlans, isKept, owner)
  }

  send(writePlans: readonly WritePlan[], isKept = true, owner = this.owner): WriteOutcome {
    // As the gateway sends a short write.
    const isBounded = this.engine.engineLevel >= RELEASE_19_LEVEL
    const args = [
      encodeHeader({ isKept, rowsFor: 0, nowMs: 0, user: 'root', owner, isBounded }),
      ...writePlans.flatMap(encodeWritePlan),
    ]
    const reply = this.write(writePlanCommands.changeRows.code, args)
    return must(readOutcome(Buffer.from(reply, 'latin1')), `outcome in ${reply}`)
  }

  /** Rows in the order of their keys, as the values of their columns. */
  rows(table: TableDefinition): Value[][] {
    const row = new StoredRow()
    const current = must(this.engine.tables.definitions.tableById(table.id), 'table')
    const { from, to } = TableKeyspace.visibleTo(this.owner, table).range(kinds.row)
    return this.store.range(from, to, Number.POSITIVE_INFINITY).map(({ key, value }) => {
      row.set(current, key, value)
      return current.columns.filter(({ droppedIn }) => droppedIn === 0).map(({ id }) => row.at(id))
    })
  }

  #planOf(parsed: ParsedStatement, parameters: readonly ParameterInput[]): WritePlan {
    const inputs = inputsOf(parsed.literals, parameters)
    const { tables } = this.engine
    const context = {
      definitions: tables.definitions,
      namespace: 'default',
      inputs,
      rowsOf: (id: number) => tables.rowsOf(id),
    }
    const { statement } = parsed
    const write = queryOf(statement)
    assert.ok(write.kind !== 'query', 'cannot run SELECT')
    const plan = withoutPauses(planWrite(write, context))
    assert.ok(typeof plan !== 'string', `the write needs ${plan}`)
    const given = { values: inputs.values, context: statementContext }
    const values = evaluateAll(plan.values, given)
    const rows = plan.rows.map((row) => ({ form: row.form, values: evaluateAll(row.values, given) }))
    const { access } = plan
    if (access !== null && access.keys === null)
      return { template: plan.template, inputs: this.#search(access, values) }
    const keys = access === null ? [] : keysOf(access, { values, context: statementContext })
    return { template: plan.template, inputs: { values, rows, keys, found: null } }
  }

  #search({ table, condition }: TargetAccess, values: readonly Value[]): WriteInputs {
    const frame = { values, context: statementContext }
    const matches = condition === null ? () => true : compile(condition)
    const row = new StoredRow()
    const { from, to } = TableKeyspace.visibleTo(this.owner, table).range(kinds.row)
    const keys = this.store
      .range(from, to, Number.POSITIVE_INFINITY)
      .filter(({ key, value }) => matches(row.set(table, key, value), frame) === true)
      .map(({ key }) => keySuffix(key))
    const { tables } = this.engine
    const found = { seq: tables.lastSeq, changes: tables.changesOf(table.id) }
    return { values, rows: [], keys, found }
  }
}

/**
 * CHECK DATABASE and CHECK TABLE: verify this node's copy of the committed data, and return a row for each problem.
 * They take no locks and write nothing. Each table is read from a snapshot of its own, as it is defined at that time.
 * With shards, it is read in every group, including those that should have none of its rows.
 */

import { errorOf } from '../../api/command-error.ts'
import type { RowSink } from '../../api/sql.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { type RunnerOf, type StatementCall, tableOf } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { CheckProgress, QueryHost } from '../host.ts'
import { absentShard, type StatementCallback, type StatementOutcome } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { FINISHED } from '../scans/query-task.ts'
import type { ReadDeps, SqlReadOutcome, SqlReads } from '../scans/reads.ts'
import { columnsOf } from '../system/small-answer.ts'
import { type DatabaseProblem, objectName } from './problems.ts'
import { TableCheck } from './table-check.ts'
import { checkView } from './view-check.ts'

export const CHECK_COLUMNS = columnsOf({ kind: 'text', object: 'text', problem: 'text', remedy: 'text' })

export const check: RunnerOf<'check', ReadDeps> = (host, call, { table }, done, { reads }) => {
  host.hosts.readBarrier(call.options, (failure) =>
    failure === null ? new DatabaseCheck(host, reads, call, done).start(table) : done(failure),
  )
}

class DatabaseCheck implements CheckProgress {
  object = ''
  totalRows = 0
  problems = 0
  readonly #host: QueryHost
  readonly #reads: SqlReads
  readonly #call: StatementCall
  readonly #done: StatementCallback
  readonly #sink: RowSink
  readonly #memory: QueryMemory
  /** The next one is last. */
  #left: (TableDefinition | ViewDefinition)[] = []
  #table: TableCheck | null = null
  #earlierRows = 0

  constructor(host: QueryHost, reads: SqlReads, call: StatementCall, done: StatementCallback) {
    this.#host = host
    this.#reads = reads
    // The time limit of a request would make a large table impossible to check.
    const options = { ...call.options, deadlineMs: Number.POSITIVE_INFINITY }
    this.#call = { ...call, options, transaction: null, definitions: host.group.state.tables.definitions }
    this.#done = done
    this.#sink = call.rows(CHECK_COLUMNS)
    this.#memory = reads.memory.open(call.options.principal)
  }

  get checkedRows(): number {
    return this.#earlierRows + (this.#table?.rows ?? 0)
  }

  /** A null `name` stands for all tables and views. */
  start(name: QualifiedName | null): void {
    this.#continueAfter(() => {
      const { definitions } = this.#call
      const tables = name === null ? definitions.tables : [tableOf(this.#call, name)]
      const views = name === null ? definitions.objects.filter((object) => object.kind === 'view') : []
      this.#left = [...tables, ...views].reverse()
      for (const { group } of this.#host.hosts.all)
        for (const { id } of tables) this.totalRows += group.state.tables.rowsOf(id)
      this.#host.checks.add(this)
    })
  }

  #continueAfter(work: () => void): void {
    try {
      work()
    } catch (error) {
      return this.#end({ kind: 'error', error: errorOf(this.#host, error) })
    }
    const next = this.#left.pop()
    if (next === undefined) {
      const result = { kind: 'rows', columns: CHECK_COLUMNS, sink: this.#sink, count: this.problems } as const
      return this.#end({ kind: 'result', result })
    }
    this.object = objectName(next)
    if (isTable(next)) this.#checkTable(next, this.#host, [])
    else this.#checkView(next)
  }

  /** Checks the table in the group of `host`, and then in the following ones. `found` collects the problems. */
  #checkTable(definition: TableDefinition, host: QueryHost, found: DatabaseProblem[]): void {
    const { id, oid } = definition
    const { sharding } = host.group.state
    this.#reads.of(host).pinned(
      this.#call,
      null,
      (state, ready) => {
        const { tables, stampMs } = host.group.state
        // A rewrite changes the id, but tables have an OID only from cluster version 12 on.
        const table =
          oid === undefined ? tables.definitions.tableById(id) : tables.definitions.tableByOid(oid)
        const context = new GatewayContext(host, this.#call)
        this.#table = table && new TableCheck(table, { state, ready, tables, stampMs, sharding }, context)
        return this.#table ?? FINISHED
      },
      (outcome) => {
        const where = sharding.isShard ? ` (in shard ${sharding.group})` : ''
        for (const each of this.#table?.problems ?? []) found.push({ ...each, problem: each.problem + where })
        this.#earlierRows = this.checkedRows
        this.#table = null
        if (outcome.kind !== 'done' || sharding.group === sharding.count) return this.#report(outcome, found)
        const next = host.hosts.serving(sharding.group + 1)
        if (next === undefined) this.#end(absentShard(sharding.group + 1))
        else this.#checkTable(definition, next, found)
      },
    )
  }

  #checkView({ oid }: ViewDefinition): void {
    let found: DatabaseProblem | null = null
    const step = (): 'done' => {
      const { definitions } = this.#host.group.state.tables
      const view = definitions.objectByOid(oid)
      if (view?.kind === 'view') found = checkView(view, definitions, this.#call.environment)
      return 'done'
    }
    this.#reads.run(
      this.#call,
      () => ({ step }),
      (outcome) => this.#report(outcome, found === null ? [] : [found]),
    )
  }

  #report(outcome: SqlReadOutcome, found: readonly DatabaseProblem[]): void {
    if (outcome.kind !== 'done') return this.#end(outcome)
    this.problems += found.length
    this.#continueAfter(() => {
      for (const { kind, problem, remedy } of found)
        this.#memory.take(this.#sink.add([kind, this.object, problem, remedy]), 'The list of problems')
    })
  }

  #end(outcome: StatementOutcome): void {
    this.#host.checks.delete(this)
    this.#memory.release()
    this.#done(outcome)
  }
}

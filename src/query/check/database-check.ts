/**
 * CHECK DATABASE and CHECK TABLE: verify this node's copy of the committed data, and return a row for each problem.
 * They take no locks and write nothing. Each table is read from a snapshot of its own, as it is defined at that time.
 * With shards, it is read in every group, including those that should have none of its rows. A shard that this
 * node lacks is checked on one that has it.
 */

import { errorOf } from '../../api/command-error.ts'
import type { RowSink } from '../../api/sql.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { permanentSchema } from '../../sql/ddl/permanent-schema.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import type { DomainDefinition, ViewDefinition } from '../../sql/schema/objects.ts'
import { type CallbackRunnerOf, type StatementCall, storedRelationOf } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { CheckProgress, QueryHost } from '../host.ts'
import { refusedWith, type StatementCallback, type StatementOutcome } from '../runtime/outcome.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { FINISHED } from '../scans/query-task.ts'
import type { ReadDeps, SqlReadOutcome, SqlReads } from '../scans/reads.ts'
import { callShardCallback, type ShardCall } from '../shards/shard-call.ts'
import { ROW_COUNTS, ShardFacts } from '../shards/shard-facts.ts'
import { columnsOf } from '../system/small-answer.ts'
import { outdatedInDomain, outdatedInTable } from './padding-check.ts'
import { type DatabaseProblem, objectName } from './problems.ts'
import { TableCheck } from './table-check.ts'
import { checkView } from './view-check.ts'

export const CHECK_COLUMNS = columnsOf({ kind: 'text', object: 'text', problem: 'text', remedy: 'text' })

export const check: CallbackRunnerOf<'check', ReadDeps> = (host, call, { table }, done, { reads }) => {
  const shards = new ShardFacts(host)
  shards.gather([ROW_COUNTS], call, () =>
    host.group.readBarrier(call.options, (code) =>
      code === null
        ? new DatabaseCheck(host, reads, call, done).start(table, shards)
        : done(refusedWith(code)),
    ),
  )
}

interface TableCheckRequest {
  readonly id: number
  readonly oid: number | undefined
  readonly actor: { readonly user: string; readonly owner: string }
  /** The name of the node that has received the statement. */
  readonly node: string
}

/** Checks one table in one group. The answer is null if the statement has to start again. */
export function tableCheckCall(
  reads: SqlReads,
): ShardCall<TableCheckRequest, { readonly rows: number; readonly problems: DatabaseProblem[] } | null> {
  return {
    name: 'check table',
    runCallback(host, { id, oid, actor, node }, caller, done) {
      const { sharding } = host.group.state
      let checked: TableCheck | null = null
      const rows = (): number => checked?.rows ?? 0
      caller.trackProgress?.(rows)
      reads.of(host).pinnedCallback(
        { ...caller, actor },
        null,
        (state, ready) => {
          const { tables, stampMs, engineLevel: clusterVersion } = host.group.state
          // A rewrite changes the id, but tables have an OID only from cluster version 12 on.
          const table =
            oid === undefined ? tables.definitions.tableById(id) : tables.definitions.tableByOid(oid)
          const context = new GatewayContext(host, actor.user)
          checked =
            table &&
            new TableCheck(table, { state, ready, tables, stampMs, sharding, clusterVersion }, context)
          return checked ?? FINISHED
        },
        (outcome) => {
          if (outcome.kind === 'error') return done(outcome)
          const problems = (checked?.problems ?? []).map((each) => ({
            ...each,
            problem: each.problem + locationOf(host, node),
          }))
          done({ kind: 'answer', answer: outcome.kind === 'done' ? { rows: rows(), problems } : null })
        },
      )
    },
  }
}

function locationOf({ group, status }: QueryHost, gateway: string): string {
  if (group.id === META_GROUP) return ''
  const { name } = status()
  return ` (in shard ${group.id}${name === gateway ? '' : ` on ${name}`})`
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
  #left: (TableDefinition | ViewDefinition | DomainDefinition)[] = []
  readonly #node: string
  /** The rows checked so far in the current table and group. */
  #progress: (() => number) | null = null
  #earlierRows = 0

  constructor(host: QueryHost, reads: SqlReads, call: StatementCall, done: StatementCallback) {
    this.#host = host
    this.#reads = reads
    this.#node = host.status().name
    // The time limit of a request would make a large table impossible to check.
    const options = { ...call.options, deadlineMs: Number.POSITIVE_INFINITY }
    this.#call = { ...call, options, transaction: null, definitions: host.group.state.tables.definitions }
    this.#done = done
    this.#sink = call.rows(CHECK_COLUMNS)
    this.#memory = reads.memory.open(call.options.principal)
  }

  get checkedRows(): number {
    return this.#earlierRows + (this.#progress?.() ?? 0)
  }

  /** A null `name` stands for all tables, views and domains. */
  start(name: QualifiedName | null, shards: ShardFacts): void {
    this.#continueAfter(() => {
      const definitions = permanentSchema(this.#call.definitions)
      const tables = name === null ? definitions.tables : [storedRelationOf(this.#call, name)]
      const objects = name === null ? definitions.objects : []
      this.#left = [
        ...tables,
        ...objects.filter((object) => object.kind === 'view' || object.kind === 'domain'),
      ].reverse()
      for (const { id } of tables) this.totalRows += shards.rowsOf(id) ?? 0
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
    if (isTable(next)) this.#checkTable(next, META_GROUP, outdatedInTable(next, this.#call.definitions))
    else this.#checkObject(next)
  }

  /** Checks the table in `group`, and then in the following ones. `found` collects the problems. */
  #checkTable(table: TableDefinition, group: number, found: DatabaseProblem[]): void {
    const { user, owner } = this.#call.actor
    const request = { id: table.id, oid: table.oid, actor: { user, owner }, node: this.#node }
    const trackProgress = (progress: () => number): void => {
      this.#progress = progress
    }
    callShardCallback(
      this.#host,
      group,
      tableCheckCall(this.#reads),
      request,
      { ...this.#call, trackProgress },
      (outcome) => {
        if (outcome.kind === 'error') return this.#end(outcome)
        if (outcome.answer === null) return this.#end({ kind: 'again' })
        found.push(...outcome.answer.problems)
        this.#earlierRows += outcome.answer.rows
        this.#progress = null
        if (group === this.#host.group.state.sharding.count) this.#report({ kind: 'done' }, found)
        else this.#checkTable(table, group + 1, found)
      },
    )
  }

  #checkObject({ oid }: ViewDefinition | DomainDefinition): void {
    let found: readonly (DatabaseProblem | null)[] = []
    const step = (): 'done' => {
      const { definitions } = this.#host.group.state.tables
      const object = definitions.objectByOid(oid)
      if (object?.kind === 'view') found = [checkView(object, definitions, this.#call.environment)]
      if (object?.kind === 'domain') found = outdatedInDomain(object)
      return 'done'
    }
    this.#reads.runCallback(
      this.#call,
      () => ({ step }),
      (outcome) =>
        this.#report(
          outcome,
          found.filter((problem) => problem !== null),
        ),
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

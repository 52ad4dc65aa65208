/** SQL clients of a simulated cluster, with or without shards. Every answer is text, so that two can be compared. */

import { type ExecuteOptions, type Principal, ROOT } from '../../api/execute.ts'
import type { SqlRequest, SqlRunResult, StatementResult } from '../../api/sql.ts'
import type { CopyChannel, SqlConnection } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { reportOf } from '../../query/runtime/reports.ts'
import type { Machine } from '../node-sim/machine.ts'
import { optionsOf, type SmallCluster } from '../node-sim/small-cluster.ts'
import { connectionOptions, RecordedOutput } from '../postgres/local-session.ts'
import { RowList } from './sql-node.ts'

/** A client of `user`, whose account must exist, on the machine with that index. */
export function clientOf(cluster: SmallCluster, user = 'root', at = 0): ClusterSqlClient {
  const machine = must(cluster.machines[at], 'machine')
  if (user === 'root') return new ClusterSqlClient(cluster, machine, ROOT)
  const principal = cluster.ask<Principal>(machine, (node, answer) =>
    node.accounts.find(user, optionsOf(machine, node), (found) => {
      const account = must(found, `account of ${user}`)
      account.hold(() => {})
      answer({ name: user, account })
    }),
  )
  return new ClusterSqlClient(cluster, machine, principal)
}

/** An answer is the rows (`1|a, 2|b`) or the count of the last statement, or `ERROR`, its SQLSTATE and its message. */
export class ClusterSqlClient {
  readonly machine: Machine
  isTerminated = false
  readonly #cluster: SmallCluster
  readonly #principal: Principal
  #connection: SqlConnection | null = null

  constructor(cluster: SmallCluster, machine: Machine, principal: Principal) {
    this.machine = machine
    this.#cluster = cluster
    this.#principal = principal
  }

  options(): ExecuteOptions {
    return { ...optionsOf(this.machine, must(this.machine.node, 'node')), principal: this.#principal }
  }

  /** Sends a request, as over HTTP. */
  request(text: string, request: Partial<SqlRequest> = {}, options: Partial<ExecuteOptions> = {}): string {
    const rows: SqlRequest['rows'] = (columns) => new RowList(columns)
    const sent = { text, parameters: [], namespace: 'default', idempotency: null, rows, ...request }
    const { error, results } = this.#cluster.ask<SqlRunResult>(this.machine, (node, answer) =>
      node.sql.run(sent, { ...this.options(), ...options }, answer),
    )
    return error === null ? resultText(must(results.at(-1), 'result')) : errorText(reportOf(error))
  }

  get connection(): SqlConnection {
    const terminate = (): void => {
      this.isTerminated = true
    }
    this.#connection ??= this.#cluster.ask<SqlConnection>(this.machine, (node, answer) =>
      node.sql.connect(
        { ...connectionOptions(node.openSession(), this.#principal), terminate },
        (connection) => answer(must(connection, 'connection')),
      ),
    )
    return this.#connection
  }

  /** Sends a Query message on its connection. A statement without rows answers with its tag. */
  query(text: string, copyInput = ''): string {
    return this.start(text, copyInput)()
  }

  /** Like query(), but only the returned function waits for the answer. */
  start(text: string, copyInput = ''): () => string {
    const { connection } = this
    const { process } = this.machine.sim
    const copy: CopyChannel = {
      receive: (_format, _oid, _width, receiver) =>
        process.schedule(0, 'copy input', () => {
          receiver.data(Buffer.from(copyInput))
          receiver.end(null)
        }),
      resume() {},
      send() {},
    }
    const output = Object.assign(new RecordedOutput(connection), { copy })
    let answer: string | undefined
    output.end = (error) => {
      if (error !== null) answer = errorText(error)
      else answer = output.columns === null ? (output.tags.at(-1) ?? '') : rowsText(output.rows)
    }
    process.schedule(0, 'query', () => connection.query(text, output))
    return () => {
      this.#cluster.until(text, () => answer !== undefined)
      return must(answer, 'answer')
    }
  }
}

function resultText(result: StatementResult): string {
  const rows = result.kind === 'rows' ? result : result.kind === 'changed' ? result.returned : null
  return rows === null ? `OK ${result.count}` : rowsText((rows.sink as RowList).rows)
}

function rowsText(rows: readonly (readonly unknown[])[]): string {
  return rows.map((row) => row.join('|')).join(', ')
}

function errorText({ code, message }: { readonly code: string; readonly message: string }): string {
  return `ERROR ${code} ${message}`
}

/** SimSqlConnection: a SQL connection to a node of a simulated cluster. */

import { ROOT } from '../../api/execute.ts'
import type { SqlConnection } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import type { Machine } from '../node-sim/machine.ts'
import type { SmallCluster } from '../node-sim/small-cluster.ts'
import { connectionOptions, RecordedOutput } from './local-session.ts'

export class SimSqlConnection {
  readonly connection: SqlConnection
  /** To the last query: its rows or tags, or the severity and SQLSTATE of its error. Null while it runs. */
  answer: string | null = null
  /** Why the node has closed the connection; null while it is open. */
  closedBecause: string | null = null
  readonly #cluster: SmallCluster
  readonly #machine: Machine

  constructor(cluster: SmallCluster, machine: Machine) {
    this.#cluster = cluster
    this.#machine = machine
    const terminate = (reason: string): void => {
      this.closedBecause = reason
      this.answer ??= this.connection.hasUnresolvedWrite ? 'FATAL 08007' : 'FATAL 57P01'
      this.connection.close()
    }
    this.connection = cluster.ask(machine, (node, answer) =>
      node.sql.connect({ ...connectionOptions(node.openSession(), ROOT), terminate }, (opened) =>
        answer(must(opened, 'connection')),
      ),
    )
  }

  send(text: string): void {
    const output = new RecordedOutput(this.connection)
    output.end = (error) => {
      this.answer ??=
        error === null ? output.rows.join(';') || output.tags.join() : `${error.severity} ${error.code}`
    }
    this.answer = null
    this.#machine.sim.process.schedule(0, 'query', () => this.connection.query(text, output))
  }

  wait(): string {
    this.#cluster.until('the answer', () => this.answer !== null)
    return must(this.answer, 'answer')
  }

  run(text: string): string {
    this.send(text)
    return this.wait()
  }
}

/** SimSqlConnection: a SQL connection to a node of a simulated cluster. */

import { ROOT } from '../../api/execute.ts'
import type { CopyChannel, CopyReceiver, SqlConnection } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import type { Machine } from '../node-sim/machine.ts'
import type { SmallCluster } from '../node-sim/small-cluster.ts'
import { connectionOptions, RecordedOutput } from './local-session.ts'

export class SimSqlConnection {
  readonly connection: SqlConnection
  /** To the last query: its rows or tags, or the severity and SQLSTATE of its error. Null while it runs. */
  answer: string | null = null
  /** The details of the last query that has ended. */
  result: (Pick<RecordedOutput, 'rows' | 'tags'> & { readonly error: ErrorReport | null }) | null = null
  /** Why the node has closed the connection; null while it is open. */
  closedBecause: string | null = null
  readonly #cluster: SmallCluster
  readonly #machine: Machine

  constructor(cluster: SmallCluster, machine: Machine, database = DEFAULT_DATABASE, principal = ROOT) {
    this.#cluster = cluster
    this.#machine = machine
    const terminate = (reason: string): void => {
      this.closedBecause = reason
      this.answer ??= this.connection.hasUnresolvedWrite ? 'FATAL 08007' : 'FATAL 57P01'
      this.connection.close()
    }
    this.connection = cluster.ask(machine, (node, answer) =>
      node.sql.connect(
        { ...connectionOptions(node.openSession(), principal), database, terminate },
        (opened) => answer(must(opened, 'connection')),
      ),
    )
  }

  /** `input` is the data for a COPY FROM in the text. */
  send(text: string, input = ''): void {
    const { process } = this.#machine.sim
    const output = Object.assign(new RecordedOutput(this.connection), { copy: copyChannelOf(process, input) })
    output.end = (error) => {
      this.result = { error, rows: output.rows, tags: output.tags }
      this.answer ??=
        error === null ? output.rows.join(';') || output.tags.join() : `${error.severity} ${error.code}`
    }
    this.answer = null
    process.schedule(0, 'query', () => this.connection.query(text, output))
  }

  wait(): string {
    this.#cluster.until('the answer', () => this.answer !== null)
    return must(this.answer, 'answer')
  }

  run(text: string, input = ''): string {
    this.send(text, input)
    return this.wait()
  }
}

/** Sends the input line by line, as fast as the receiver takes it. */
function copyChannelOf(process: Machine['sim']['process'], input: string): CopyChannel {
  const lines = input.split(/(?<=\n)/).reverse()
  let receiver: CopyReceiver | null = null
  const resume = (): void =>
    void process.schedule(0, 'COPY data', () => {
      while (receiver?.isFull === false) {
        const line = lines.pop()
        if (line !== undefined) receiver.data(Buffer.from(line))
        else {
          receiver.end(null)
          receiver = null
        }
      }
    })
  return {
    receive(_format, _tableOid, _width, given) {
      receiver = given
      resume()
    },
    resume,
    send() {},
  }
}

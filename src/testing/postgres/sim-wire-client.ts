/** SimWireClient: speaks PostgreSQL's query protocols to a node of a simulated cluster, without a socket. */

import { type Principal, ROOT } from '../../api/execute.ts'
import type { SqlConnection } from '../../api/sql-connection.ts'
import { ClientMessage, MessageReader } from '../../frontends/postgres/message-reader.ts'
import { MessageWriter, ServerMessage } from '../../frontends/postgres/message-writer.ts'
import { QueryProtocol } from '../../frontends/postgres/query-protocol.ts'
import { must } from '../../lib/assert.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import type { Machine } from '../node-sim/machine.ts'
import type { SmallCluster } from '../node-sim/small-cluster.ts'
import { connectionOptions } from './local-session.ts'
import { query, transcript } from './messages.ts'
import type { WireMessage } from './wire-client.ts'

export class SimWireClient {
  readonly #cluster: SmallCluster
  readonly #machine: Machine
  readonly #input = new MessageReader()
  readonly #protocol: QueryProtocol
  /** The messages that the node has sent since the last exchange. */
  readonly #received: WireMessage[] = []
  #isClosed = false

  constructor(
    cluster: SmallCluster,
    machine: Machine,
    principal: Principal = ROOT,
    database = DEFAULT_DATABASE,
    isReplication = false,
  ) {
    this.#cluster = cluster
    this.#machine = machine
    const sql = cluster.ask<SqlConnection>(machine, (node, answer) =>
      node.sql.connect(
        { ...connectionOptions(node.openSession(), principal), database, isReplication },
        (opened) => answer(must(opened, 'connection')),
      ),
    )
    sql.takeChangedSettings()
    const out = new MessageWriter()
    const later = (): void => void machine.sim.process.schedule(0, 'pump', () => this.#pump())
    const nothing = (): void => {}
    const host: ConstructorParameters<typeof QueryProtocol>[0] = {
      out,
      isFull: false,
      ...{ worked: nothing, wrote: nothing, limitIdleTime: nothing },
      ...{ scheduleFlush: later, awaitInput: later, idle: later },
      hasRoom: () => true,
      admit: (_text, _isWrite, _bytes, start) => start(),
      runInSteps: (step) => {
        while (step());
      },
      report: (error) => {
        out.report(error)
        this.#isClosed = error.severity === 'FATAL'
        later()
      },
    }
    this.#protocol = new QueryProtocol(host, sql, this.#input)
  }

  /** The transcript of what has arrived since the last exchange. */
  get received(): string {
    return transcript(this.#received)
  }

  send(...messages: readonly Buffer[]): void {
    const bytes = Buffer.concat(messages)
    this.#machine.sim.process.schedule(0, 'messages', () => {
      this.#input.push(bytes, bytes.length)
      this.#pump()
    })
  }

  /** Sends the messages at once, and returns the transcript up to the answer to the last Sync or Query. */
  exchange(...messages: readonly Buffer[]): string {
    const ends = messages.filter(([type]) => type === ClientMessage.sync || type === ClientMessage.query)
    const readyCount = (): number =>
      this.#received.filter(({ type }) => type.charCodeAt(0) === ServerMessage.ready).length
    this.send(...messages)
    this.#cluster.until('ReadyForQuery', () => this.#isClosed || readyCount() >= Math.max(ends.length, 1))
    return this.take()
  }

  /** Returns the transcript so far, and begins a new one. */
  take(): string {
    return transcript(this.takeMessages())
  }

  takeMessages(): WireMessage[] {
    this.#read()
    return this.#received.splice(0)
  }

  /** Throws if the statements fail. */
  run(text: string): string {
    const answer = this.exchange(query(text))
    if (answer.includes('E(')) throw new Error(`${text}: ${answer}`)
    return answer
  }

  #pump(): void {
    const protocol = this.#protocol
    while (!this.#isClosed && protocol.wantsInput && this.#input.next()) protocol.handle()
    this.#input.keep()
    this.#read()
  }

  /** Takes even what a connection would not have flushed yet, since it may do so at any time. */
  #read(): void {
    const { out } = this.#protocol
    const reader = new MessageReader()
    reader.push(out.view(), out.length)
    while (reader.next())
      this.#received.push({ type: String.fromCharCode(reader.type), body: Buffer.from(reader.bytes()) })
    out.length = 0
  }
}

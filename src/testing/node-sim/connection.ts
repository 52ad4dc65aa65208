/**
 * Connection of a simulated client to one node process. Like a frontend, it calls Node.execute() in events of that
 * process. It records requests and replies in the history. If the process ends, requests in flight get an unknown
 * outcome.
 */

import { type Consistency, type ExecuteResult, ROOT, type Session } from '../../api/execute.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { Node } from '../../node/node.ts'
import type { Command } from '../../protocol/commands.ts'
import type { SimProcess } from '../sim/process.ts'
import { type CommandOutcome, outcomeOf, type ParsedReply, parseReply } from './commands.ts'
import type { Machine } from './machine.ts'
import type { AnyInput, AnyOutput } from './models.ts'
import type { HistoryRecorder } from './recorder.ts'
import { check } from './violation.ts'

/** One key's part of a command. */
export interface KeyPart {
  readonly key: string
  readonly input: AnyInput
  /** Extracts this key's output from the reply; null if the reply says that nothing happened. */
  readonly output: (reply: ParsedReply) => AnyOutput | null
}

export interface SimRequest {
  readonly command: Command
  readonly parts: readonly KeyPart[]
  readonly consistency?: Consistency
  /** Accepts the errors that the command may legitimately return. Their text becomes the reply. */
  readonly failure?: (text: string) => boolean
  readonly done?: (outcome: CommandOutcome, reply: ParsedReply) => void
}

interface InFlight {
  readonly request: SimRequest
  readonly ids: readonly number[]
  readonly invokedMs: number
}

export class SimClientConnection {
  readonly machine: Machine
  readonly node: Node
  readonly process: SimProcess
  /** The highest counter values that stale reads saw. */
  readonly staleCounters = new Map<string, number>()
  /** Its name in the history. A client may have several connections, and only each keeps an order. */
  readonly #client: string
  readonly #timeoutMs: number
  readonly #recorder: HistoryRecorder
  readonly #session: Session
  readonly #inFlight = new Set<InFlight>()
  #scheduled = 0

  constructor(client: number, machine: Machine, node: Node, recorder: HistoryRecorder, timeoutMs: number) {
    this.#timeoutMs = timeoutMs
    this.machine = machine
    this.node = node
    this.process = machine.sim.process
    this.#client = `${client}.${recorder.connections++}`
    this.#recorder = recorder
    this.#session = node.openSession()
    this.process.onExit(() => this.#broken())
  }

  get isOpen(): boolean {
    return this.process.alive && !this.#session.closed
  }

  /** Unanswered commands plus scheduled batches. */
  get pending(): number {
    return this.process.alive ? this.#inFlight.size + this.#scheduled : 0
  }

  /** Runs `write` in one event of the node, `delayMs` from now. */
  schedule(delayMs: number, write: () => void): void {
    this.#scheduled++
    this.process.schedule(delayMs, 'client', () => {
      this.#scheduled--
      if (!this.#session.closed) write()
    })
  }

  /** Must be called within an event of the node. */
  send(request: SimRequest): void {
    const { command, parts, consistency = 'linearizable' } = request
    const { history } = this.#recorder
    this.#recorder.operations++
    const ids = parts.map((part) => history.invoke(this.#client, part.key, part.input))
    for (const part of parts) this.#recorder.keys.add(part.key)
    const flight: InFlight = { request, ids, invokedMs: this.process.world.nowMs }
    this.#inFlight.add(flight)
    const deadlineMs = this.machine.nowMs() + this.#timeoutMs
    const options = { session: this.#session, consistency, deadlineMs, principal: ROOT }
    this.node.execute(command, options, (result) => this.#answered(flight, result))
  }

  /** Closes the session. Pending requests are still answered, although a real client would not see that. */
  close(): void {
    this.process.schedule(0, 'client closes', () => this.node.closeSession(this.#session))
  }

  #answered(flight: InFlight, { reply, error }: ExecuteResult): void {
    // A process that is exiting sends no replies.
    if (!this.process.alive || !this.#inFlight.delete(flight)) return
    this.process.world.mix(crc32(reply))
    const outcome = outcomeOf(reply, error, flight.request.failure)
    const { command, consistency = 'linearizable' } = flight.request
    if (outcome === 'answer' && consistency === 'linearizable')
      this.#recorder.checkMajority(flight.invokedMs, `${command.spec.name} by ${this.machine.name}`)
    const parsed = outcome === 'answer' ? parseReply(reply) : null
    this.#record(flight, outcome, parsed)
    flight.request.done?.(outcome, parsed)
  }

  #record({ request, ids }: InFlight, outcome: CommandOutcome, parsed: ParsedReply): void {
    const { history } = this.#recorder
    if (outcome === 'answer') this.#recorder.acknowledged++
    else if (outcome === 'none') this.#recorder.refused++
    else this.#recorder.unknown++
    request.parts.forEach((part, i) => {
      const id = ids[i] as number
      const output = outcome === 'answer' ? part.output(parsed) : null
      if (outcome === 'unknown') history.unknown(id)
      else if (output === null) history.refused(id)
      else history.returned(id, output)
    })
  }

  #broken(): void {
    // R17: a node that shuts down cleanly answers every request.
    const unanswered = this.machine.closedCleanly ? this.#inFlight.size : 0
    check(unanswered === 0, () => `${this.machine.name} closed with ${unanswered} commands unanswered`)
    for (const flight of this.#inFlight) {
      this.#record(flight, 'unknown', null)
      flight.request.done?.('unknown', null)
    }
    this.#inFlight.clear()
  }
}

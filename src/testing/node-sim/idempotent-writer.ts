/**
 * Idempotency workload: writes one key repeatedly, each write conditional on the previous revision and with an
 * idempotency key, and retries at any node until it gets a reply. It is the key's only writer, so every write must
 * succeed exactly once, whatever happened to earlier attempts. A retry gets the first reply, unless a wrong clock has
 * moved log time past the retention of the idempotency key.
 */

import { kvCommand } from '../../engine/kv/kv-command.ts'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import type { Command } from '../../protocol/commands.ts'
import { errors } from '../../protocol/errors.ts'
import { decodeKvReply, isKvFailure } from '../../protocol/kv-reply.ts'
import { limits } from '../../protocol/limits.ts'
import { pickIfAny } from '../random-choice.ts'
import { optionsOf } from './small-cluster.ts'
import { check } from './violation.ts'
import type { ClientWorld } from './workload.ts'

const PAUSE_MS = 40
/** An unanswered attempt is retried at any node, while the original may still be in flight. */
const TIMEOUT_MS = 700

export class IdempotentWriter {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #key: Buffer
  /** The number of acknowledged writes. */
  written = 0
  replayed = 0
  #revision = 0
  /** For each write, a stamp in the log from before it was first sent. */
  readonly #beforeMs = [0]

  constructor(shared: ClientWorld, name: string, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#key = Buffer.from(name)
    this.#soon(PAUSE_MS)
  }

  #soon(ms: number): void {
    this.#shared.world.schedule(1 + this.#random.below(ms), 'idempotent writer', () => this.#send())
  }

  #send(): void {
    if (this.#shared.isStopped) return
    const number = this.written
    const command = this.#command()
    const copies = this.#random.below(3) === 0 ? 2 : 1
    for (let i = 0; i < copies; i++) this.#ask(number, command)
    this.#shared.world.schedule(TIMEOUT_MS, 'idempotent writer', () => {
      if (number === this.written) this.#send()
    })
  }

  #ask(number: number, command: Command): void {
    const up = this.#shared.machines.filter((machine) => machine.isUp)
    const machine = pickIfAny(this.#random, up)
    const node = machine?.node
    if (machine === undefined || node == null) return
    machine.sim.process.schedule(0, 'idempotent write', () => {
      const options = optionsOf(machine, node, TIMEOUT_MS)
      node.execute(command, options, ({ reply }) =>
        this.#answered(number, decodeKvReply(reply), node.engine.stampMs),
      )
    })
  }

  #command(): Command {
    const text = Buffer.from(`${this.#key}-${this.written}`)
    const put = {
      kind: 'put',
      key: this.#key,
      value: text,
      contentType: null,
      expiry: { kind: 'none' },
    } as const
    return kvCommand(0, {
      compares: [{ target: 'modRevision', key: this.#key, operator: '=', values: [this.#revision] }],
      then: [{ ...put, previous: false }],
      otherwise: [{ kind: 'get', key: this.#key, metadataOnly: true }],
      idempotency: { key: text, fingerprint: text },
    })
  }

  #answered(number: number, reply: ReturnType<typeof decodeKvReply>, stampMs: number): void {
    if (isKvFailure(reply)) {
      const { effect } = errors[reply.error]
      check(effect !== 'applied', () => `An idempotent write was answered '${reply.text}'`)
      return
    }
    const item = reply.results[0]?.item ?? null
    check(
      reply.succeeded || this.#mayBeForgotten(number, stampMs),
      () => `Write ${number} of ${this.#key} found revision ${item?.modRevision}`,
    )
    // A late copy of a forgotten write reads whatever has been written since.
    if (!reply.succeeded && number < this.written) return
    check(item?.version === number + 1, () => `Write ${number} of ${this.#key} is version ${item?.version}`)
    if (reply.replayed) this.replayed++
    if (number !== this.written) return
    this.written++
    this.#revision = item?.modRevision ?? 0
    this.#beforeMs.push(stampMs)
    this.#soon(PAUSE_MS)
  }

  /** R12: a restart of all nodes counts a clock that is ahead as an outage, during which idempotency keys expire. */
  #mayBeForgotten(number: number, stampMs: number): boolean {
    const beforeMs = must(this.#beforeMs[number], 'stamp')
    return this.#shared.params.clockSetMs > 0 && stampMs - beforeMs >= limits.idempotencyMs
  }
}

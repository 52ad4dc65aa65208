/**
 * Function workload. A client keeps replacing a library of its own and calls its functions, which count in a pair of
 * keys and fill the library's variables and tables. Every call must find the library as it was after loading, and at
 * least as new as the last acknowledged FUNCTION LOAD, whichever node runs it.
 */

import type { Random } from '../../lib/random.ts'
import { libraryCode } from '../engine/function-cases.ts'
import { BatchSender } from './batch-sender.ts'
import { command } from './commands.ts'
import type { SimClientConnection } from './connection.ts'
import { getPart, incrementPart, itemOf } from './key-value-client.ts'
import { check } from './violation.ts'
import type { ClientWorld } from './workload.ts'

/** The first client id that this workload uses in the history. */
const FIRST_ID = 600
const LOAD_RATE = 0.1

/** The reply is the two values, the version, and what earlier calls left behind. */
const PRELUDE = `local call, seen = nil, {}
  local function both(name, keys, version)
    local left = #seen + (call and 1 or 0)
    call = call or redis.call
    for i, key in ipairs(keys) do seen[i] = call(name, key) end
    return {seen[1], seen[2], version, left}
  end`

export class FunctionClient {
  readonly roamer: BatchSender
  readonly counts = { librariesLoaded: 0, functionsCalled: 0 }
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #id: number
  /** A load with an unknown outcome may take effect at any later time, so the client goes on with a new library. */
  #generation = 0
  /** The last acknowledged version of the library; 0 if there is none. */
  #version = 0
  #isLoading = false

  constructor(shared: ClientWorld, id: number, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#id = id
    const send = (connection: SimClientConnection): void => this.#sendOne(connection)
    this.roamer = new BatchSender(shared, random, { id: FIRST_ID + id, send })
  }

  get #name(): string {
    return `lib${this.#id}_${this.#generation}`
  }

  #sendOne(connection: SimClientConnection): void {
    if (!this.#isLoading && (this.#version === 0 || this.#random.float() < LOAD_RATE)) this.#load(connection)
    else if (this.#version > 0) this.#call(connection)
  }

  #load(connection: SimClientConnection): void {
    const version = this.#version + 1
    const bodies = {
      [`${this.#name}_incr`]: `return both('incr', keys, ${version})`,
      [`${this.#name}_get no-writes`]: `return both('get', keys, ${version})`,
    }
    this.#isLoading = true
    connection.send({
      command: command('function|load', 'REPLACE', libraryCode(this.#name, bodies, PRELUDE)),
      parts: [],
      done: (outcome) => {
        this.#isLoading = false
        if (outcome === 'answer') {
          this.#version = version
          this.counts.librariesLoaded++
        } else if (outcome === 'unknown') {
          this.#version = 0
          this.#generation++
        }
      },
    })
  }

  #call(connection: SimClientConnection): void {
    const pair = this.#random.below(2)
    const keys = [`p${pair}`, `q${pair}`]
    for (const key of keys) this.#shared.recorder.counters.add(key)
    const isRead = this.#random.float() < 0.4
    const name = `${this.#name}_${isRead ? 'get' : 'incr'}`
    const oldest = this.#version
    connection.send({
      command: command(isRead ? 'fcall_ro' : 'fcall', name, keys.length, ...keys),
      parts: keys.map((key, i) => (isRead ? getPart : incrementPart)(key, (reply) => itemOf(reply, i))),
      done: (outcome, reply) => {
        if (outcome !== 'answer') return
        this.counts.functionsCalled++
        const [first, second, version, left] = [0, 1, 2, 3].map((i) => itemOf(reply, i))
        check(first === second, () => `${name} was torn: ${first} and ${second}`)
        check(
          Number(version) >= oldest,
          () => `${name} ran in version ${version}, after ${oldest} was loaded`,
        )
        check(left === 0, () => `${name} found the state of an earlier call`)
      },
    })
  }
}

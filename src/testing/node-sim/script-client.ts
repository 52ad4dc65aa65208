/**
 * Lua script workload. Its scripts read and write two keys atomically, fail halfway, or compare and set. They are
 * called by text, by digest, inside transactions and with undeclared keys. Their operations go into the same history as
 * all other commands. A loaded script must be known on every node from then on.
 */

import { transactionCommand } from '../../engine/transactions/transaction-command.ts'
import { sha1Hex } from '../../lib/digests.ts'
import type { Random } from '../../lib/random.ts'
import type { Command } from '../../protocol/commands.ts'
import { BatchSender } from './batch-sender.ts'
import { asFlag, asValue, command, type ParsedReply, paddedValue, withoutPadding } from './commands.ts'
import type { KeyPart, SimClientConnection } from './connection.ts'
import { getPart, incrementPart, itemOf, setPart } from './key-value-client.ts'
import { check } from './violation.ts'
import type { ClientWorld } from './workload.ts'

/** The first client id that this workload uses in the history. */
const FIRST_ID = 500
/** How often a script gets a new trailing comment, so that the cache holds more than a few texts. */
const NEW_TEXT_RATE = 0.1
/** A counter that no script ever reaches. */
export const NEVER = 'h2'

/** Keys come declared or as arguments. */
const INCREMENT_BOTH = `
  local keys = #KEYS > 0 and KEYS or ARGV
  local reply = {}
  for i = 1, 2 do
    reply[i] = tonumber(redis.call('get', keys[i]) or 0) + 1
    redis.call('set', keys[i], reply[i])
  end
  return reply`

const READ_BOTH = `
  local keys = #KEYS > 0 and KEYS or ARGV
  return {redis.call('get', keys[1]), redis.call('get', keys[2])}`

/** Writes before an error persist, and a caught error changes nothing. */
const STOP_HALF_WAY = `
  local first, second = redis.call('incr', KEYS[1]), redis.call('incr', KEYS[2])
  redis.pcall('incrby', KEYS[1], 'nothing')
  error('HALF ' .. first .. ' ' .. second)
  redis.call('incr', KEYS[3])`

/** Fails at the second command, because the simulation's values are not numbers. */
const FAIL_AFTER_SET = `
  redis.call('set', KEYS[1], ARGV[1])
  redis.call('incr', KEYS[1])
  redis.call('set', KEYS[1], 'never')`

const COMPARE_AND_SET = `
  if (redis.call('get', KEYS[1]) or '') ~= ARGV[1] then return 0 end
  redis.call('set', KEYS[1], ARGV[2])
  return 1`

const NO_SCRIPT = /^NOSCRIPT /
const HALF = /HALF (\d+) (\d+) /
const NOT_A_NUMBER = /^ERR value is not an integer/

/** State shared by all script clients of a cluster. */
export class ScriptRegistry {
  /** The digests of the scripts for which SCRIPT LOAD was acknowledged. */
  readonly loaded = new Set<string>()
  readonly counts = { scripts: 0, byDigest: 0, notKnown: 0, halfWay: 0 }
  nextText = 0
}

/** One call of a script, however it is sent. */
interface Call {
  readonly text: string
  readonly keys: readonly string[]
  readonly args?: readonly string[]
  readonly parts: readonly KeyPart[]
  /** The error that this script ends with. */
  readonly failure?: RegExp
  readonly done?: (reply: ParsedReply) => void
}

export class ScriptClient {
  readonly roamer: BatchSender
  readonly #shared: ClientWorld
  readonly #registry: ScriptRegistry
  readonly #random: Random
  readonly #texts = new Map<string, string>()

  constructor(shared: ClientWorld, registry: ScriptRegistry, id: number, random: Random) {
    this.#shared = shared
    this.#registry = registry
    this.#random = random
    const send = (connection: SimClientConnection): void => this.#sendOne(connection)
    this.roamer = new BatchSender(shared, random, { id: FIRST_ID + id, send })
    shared.recorder.counters.add(NEVER).add('h0').add('h1')
    shared.recorder.keys.add(NEVER)
  }

  #sendOne(connection: SimClientConnection): void {
    switch (this.#random.below(6)) {
      case 0:
        return this.#readBoth(connection)
      case 1:
        return this.#stopHalfWay(connection)
      case 2:
        return this.#failAfterSet(connection)
      case 3:
        return this.#compareAndSet(connection)
      default:
        return this.#incrementBoth(connection)
    }
  }

  #incrementBoth(connection: SimClientConnection): void {
    const keys = this.#pair()
    for (const key of keys) this.#shared.recorder.counters.add(key)
    const parts = keys.map((key, i) => incrementPart(key, (reply) => itemOf(reply, i)))
    const call = { ...this.#declared(keys), text: this.#text(INCREMENT_BOTH), parts, done: checkEqual(keys) }
    if (this.#random.float() < 0.7) return this.#send(connection, call)
    this.#registry.counts.scripts++
    connection.send({
      command: transactionCommand([], [evalCommand(call)]),
      parts: parts.map((part) => ({ ...part, output: (reply) => innerOutput(itemOf(reply, 0), part) })),
    })
  }

  #readBoth(connection: SimClientConnection): void {
    const keys = this.#pair()
    const parts = keys.map((key, i) => getPart(key, (reply) => itemOf(reply, i)))
    this.#send(
      connection,
      { ...this.#declared(keys), text: this.#text(READ_BOTH), parts, done: checkEqual(keys) },
      this.#random.float() < 0.5 ? '_ro' : '',
    )
  }

  #stopHalfWay(connection: SimClientConnection): void {
    this.#registry.counts.halfWay++
    const parts = ['h0', 'h1'].map((key, i) => incrementPart(key, (reply) => doneHalf(reply, i)))
    this.#send(connection, {
      text: this.#text(STOP_HALF_WAY),
      keys: ['h0', 'h1', NEVER],
      parts,
      failure: HALF,
    })
  }

  #failAfterSet(connection: SimClientConnection): void {
    const key = this.#register()
    const value = this.#value()
    this.#send(connection, {
      text: this.#text(FAIL_AFTER_SET),
      keys: [key],
      args: [value],
      parts: [setPart(key, withoutPadding(value))],
      failure: NOT_A_NUMBER,
    })
  }

  /** GET, then a script that sets the key only if it still has that value. */
  #compareAndSet(connection: SimClientConnection): void {
    const key = this.#register()
    connection.send({
      command: command('get', key),
      parts: [{ key, input: { kind: 'get' }, output: asValue }],
      done: (outcome, found) => {
        if (outcome !== 'answer' || !connection.isOpen) return
        const value = this.#value()
        const expected = found === null ? null : withoutPadding(String(found))
        const input = { kind: 'compareAndSet', expected, value: withoutPadding(value) } as const
        const args = [found === null ? '' : String(found), value]
        const parts = [{ key, input, output: asFlag }]
        this.#send(connection, { text: this.#text(COMPARE_AND_SET), keys: [key], args, parts })
      },
    })
  }

  /** By its text or by its digest; `form` is '_ro' for the read-only commands. */
  #send(connection: SimClientConnection, call: Call, form = ''): void {
    this.#registry.counts.scripts++
    const sha = shaOf(call.text)
    const isByDigest = this.#random.float() < 0.5
    // A script that was loaded before this call must be known on every node.
    const mustBeKnown = this.#registry.loaded.has(sha)
    if (isByDigest) this.#registry.counts.byDigest++
    if (!mustBeKnown && this.#random.float() < 0.3) this.#load(connection, call.text)
    const { failure } = call
    connection.send({
      command: isByDigest ? evalCommand(call, `evalsha${form}`, sha) : evalCommand(call, `eval${form}`),
      failure: (text) => NO_SCRIPT.test(text) || failure?.test(text) === true,
      parts: call.parts.map((part) => ({
        ...part,
        output: (reply) => (isUnknownScript(reply) ? null : part.output(reply)),
      })),
      done: (outcome, reply) => {
        if (outcome !== 'answer') return
        if (!isUnknownScript(reply)) return call.done?.(reply)
        this.#registry.counts.notKnown++
        check(!mustBeKnown, () => `${connection.machine.name} does not know script ${sha}, which was loaded`)
        check(isByDigest, () => `A text was answered '${reply}'`)
      },
    })
  }

  #load(connection: SimClientConnection, text: string): void {
    const sha = shaOf(text)
    connection.send({
      command: command('script|load', text),
      parts: [],
      done: (outcome, reply) => {
        if (outcome !== 'answer') return
        check(reply === sha, () => `SCRIPT LOAD of ${sha} was answered '${reply}'`)
        this.#registry.loaded.add(sha)
      },
    })
  }

  /** The script, with a comment at its end that is new now and then. */
  #text(source: string): string {
    const known = this.#texts.get(source)
    if (known !== undefined && this.#random.float() > NEW_TEXT_RATE) return known
    const text = `${source} -- ${this.#registry.nextText++}`
    this.#texts.set(source, text)
    return text
  }

  #declared(keys: readonly string[]): Pick<Call, 'keys' | 'args'> {
    return this.#random.float() < 0.5 ? { keys } : { keys: [], args: keys }
  }

  /** A pair of keys that transactions also keep equal. */
  #pair(): string[] {
    const n = this.#random.below(2)
    return [`p${n}`, `q${n}`]
  }

  #register(): string {
    return `r${this.#random.below(this.#shared.params.keys)}`
  }

  #value(): string {
    return paddedValue(this.#shared.nextValue++, this.#random.below(this.#shared.params.valueBytes))
  }
}

function evalCommand({ keys, args = [], text }: Call, name = 'eval', script = text): Command {
  return command(name, script, keys.length, ...keys, ...args)
}

function shaOf(text: string): string {
  return sha1Hex(Buffer.from(text, 'latin1'))
}

function isUnknownScript(reply: ParsedReply): boolean {
  return typeof reply === 'string' && NO_SCRIPT.test(reply)
}

/** In a transaction, a script may be rejected for lack of space (R6); the rest of it still runs. */
function innerOutput(reply: ParsedReply, part: KeyPart): ReturnType<KeyPart['output']> {
  if (Array.isArray(reply)) return part.output(reply)
  check(/^OOM /.test(String(reply)), () => `A script in a transaction was answered '${reply}'`)
  return null
}

/** The number that the script had counted to when it stopped. */
function doneHalf(reply: ParsedReply, i: number): ParsedReply {
  const numbers = HALF.exec(String(reply))
  check(numbers !== null, () => `A script that stops half way was answered '${reply}'`)
  return Number(numbers[i + 1])
}

function checkEqual(keys: readonly string[]): (reply: ParsedReply) => void {
  return (reply) => {
    const [a, b] = [itemOf(reply, 0), itemOf(reply, 1)]
    check(a === b, () => `A script was torn: ${keys[0]} is ${a}, ${keys[1]} is ${b}`)
  }
}

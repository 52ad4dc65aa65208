/** Conversion of a script's return value into a reply, as Redis does it. */

import { writeByteString } from '../../lib/bytes.ts'
import { toInt64 } from '../../lua/format.ts'
import { type LuaMachine, REAL_TEXT_COST } from '../../lua/machine.ts'
import { LuaTable } from '../../lua/table.ts'
import type { LuaValue } from '../../lua/values.ts'
import { limits } from '../../protocol/limits.ts'
import { onOneLine } from './errors.ts'
import { doubleText } from './number-text.ts'

/** The deepest nesting of tables. As in Redis, a deeper table is replaced with an error. */
const DEPTH_MAX = 200
const TOO_DEEP = '-ERR reached lua stack limit\r\n'
const NULL = '$-1\r\n'

/** The steps charged per value, in addition to its bytes. */
const VALUE_STEPS = 6
/** In units of the cost meter: writing one chunk into the reply. */
const CHUNK_COST = 100

export class ReplyTooLarge extends Error {
  constructor() {
    super(`the script's reply is larger than ${limits.scriptReplyBytes} bytes`)
  }
}

/**
 * Converts the value of one script. The chunks are collected first and copied once, into a buffer of the right size.
 */
export class ValueWriter {
  readonly #machine: LuaMachine
  readonly #engineLevel: number
  readonly #protocol: 2 | 3
  readonly #chunks: string[] = []
  #length = 0
  /** Headers of arrays, maps and sets do not count toward the limit. */
  #left: number = limits.scriptReplyBytes

  constructor(machine: LuaMachine, engineLevel: number, protocol: 2 | 3) {
    this.#machine = machine
    this.#engineLevel = engineLevel
    this.#protocol = protocol
  }

  reply(value: LuaValue): Buffer {
    this.#value(value, 0)
    this.#machine.budget.charge(this.#length + this.#chunks.length * CHUNK_COST)
    this.#machine.budget.borrow(this.#length)
    const reply = Buffer.allocUnsafe(this.#length)
    let at = 0
    for (const chunk of this.#chunks) {
      writeByteString(reply, at, chunk)
      at += chunk.length
    }
    return reply
  }

  #value(value: LuaValue, depth: number): void {
    this.#machine.budget.spend(VALUE_STEPS)
    if (typeof value === 'string') this.#bulk(`$${value.length}\r\n`, value)
    else if (typeof value === 'number')
      this.#add(`:${Number.isSafeInteger(value) ? value : toInt64(value)}\r\n`)
    else if (typeof value === 'boolean') this.#add(this.#boolean(value))
    else if (!(value instanceof LuaTable)) this.#add(NULL)
    else if (depth >= DEPTH_MAX) this.#add(TOO_DEEP)
    else if (!this.#marked(value, depth)) this.#aggregate('*', () => this.#items(value, depth))
  }

  /** Always true, so that #marked() can return it. */
  #add(chunk: string): true {
    this.#left -= chunk.length
    if (this.#left < 0) throw new ReplyTooLarge()
    this.#machine.budget.addPart(this.#chunks, chunk)
    this.#length += chunk.length
    return true
  }

  #bulk(header: string, text: string): true {
    return this.#add(header) && this.#add(text) && this.#add('\r\n')
  }

  #boolean(value: boolean): string {
    if (this.#protocol === 3) return value ? '#t\r\n' : '#f\r\n'
    return value ? ':1\r\n' : NULL
  }

  /** Writes a table with a field that says what it is; false if it has none. */
  #marked(table: LuaTable, depth: number): boolean {
    if (table.fieldCount === 0) return false
    this.#machine.budget.charge(CHUNK_COST)
    const error = textOf(table.get('err'))
    if (error !== null) return this.#bulk('-', onOneLine(this.#machine, error))
    const status = textOf(table.get('ok'))
    if (status !== null) return this.#bulk('+', onOneLine(this.#machine, status))
    const double = table.get('double')
    if (typeof double === 'number') {
      this.#machine.budget.charge(REAL_TEXT_COST)
      return this.#bulk(',', doubleText(double, this.#engineLevel))
    }
    const map = table.get('map')
    if (map instanceof LuaTable) return this.#aggregate('%', () => this.#fields(map, depth, true))
    const set = table.get('set')
    if (set instanceof LuaTable) return this.#aggregate('~', () => this.#fields(set, depth, false))
    const big = textOf(table.get('big_number'))
    if (big !== null) return this.#bulk('(', onOneLine(this.#machine, big))
    return this.#verbatim(table.get('verbatim_string'))
  }

  #verbatim(inner: LuaValue): boolean {
    if (!(inner instanceof LuaTable)) return false
    const [text, format] = [textOf(inner.get('string')), textOf(inner.get('format'))]
    if (text === null || format === null) return false
    return this.#bulk(`=${text.length + 4}\r\n${format.slice(0, 3).padEnd(3)}:`, text)
  }

  /** `write` adds the elements and returns their number, which the header needs. */
  #aggregate(type: string, write: () => number): true {
    const at = this.#chunks.length
    const start = this.#length
    this.#add('')
    const header = `${type}${write()}\r\n`
    this.#machine.budget.work(this.#length - start)
    this.#chunks[at] = header
    this.#length += header.length
    return true
  }

  #fields(table: LuaTable, depth: number, hasValues: boolean): number {
    const machine = this.#machine
    let count = 0
    for (let field = machine.next(table, undefined); field; field = machine.next(table, field[0])) {
      this.#value(field[0], depth + 1)
      if (hasValues) this.#value(field[1], depth + 1)
      count++
    }
    return count
  }

  /** The values up to the first nil. */
  #items(table: LuaTable, depth: number): number {
    for (let count = 0; ; count++) {
      const value = this.#machine.rawGet(table, count + 1)
      if (value === undefined) return count
      this.#value(value, depth + 1)
    }
  }
}

function textOf(value: LuaValue): string | null {
  return typeof value === 'string' ? value : null
}

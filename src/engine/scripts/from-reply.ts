/** Conversion of command replies into Lua values, as Redis does it for scripts. */
import { toByteString } from '../../lib/bytes.ts'
import { OBJECT_BYTES } from '../../lua/budget.ts'
import type { LuaMachine } from '../../lua/machine.ts'
import type { LuaTable } from '../../lua/table.ts'
import type { LuaValue } from '../../lua/values.ts'
import { parseIntegerIn } from '../../protocol/integers.ts'
import { errorTable } from './errors.ts'

/** In units of the cost meter: one value of a reply. */
const VALUE_COST = 200
const FRAMING_BYTES = 24
/** '^2' and its line end. */
const PAIR_HEADER_BYTES = 4
const CR = 0x0d

/** Reads one reply; `protocol` is what the script chose with redis.setresp(). */
export function valueOfReply(machine: LuaMachine, reply: Buffer, protocol: 2 | 3): LuaValue {
  machine.budget.charge(reply.length)
  machine.budget.borrow(reply.length)
  return new ReplyReader(machine, reply, protocol).value()
}

class ReplyReader {
  readonly #machine: LuaMachine
  readonly #bytes: Buffer
  /** The whole reply as a string. It is decoded on demand, because most replies are numbers or null. */
  #text: string | null = null
  readonly #protocol: 2 | 3
  #at = 0

  constructor(machine: LuaMachine, bytes: Buffer, protocol: 2 | 3) {
    this.#machine = machine
    this.#bytes = bytes
    this.#protocol = protocol
  }

  value(): LuaValue {
    this.#machine.budget.charge(VALUE_COST)
    const type = String.fromCharCode(this.#bytes[this.#at++] as number)
    switch (type) {
      case ':':
        return this.#integer()
      case '$': {
        const length = this.#integer()
        return length < 0 ? this.#nothing() : this.#bulk(length)
      }
      case '*':
      case '^': {
        const count = this.#integer()
        return count < 0 ? this.#nothing() : this.#array(count)
      }
      case '+':
        return this.#single('ok', this.#retained(this.#line()))
      case '-':
        return errorTable(this.#machine, this.#retained(this.#line()))
      case '%':
        return this.#map(this.#integer())
      case '&':
        return this.#pairs(this.#integer())
      case '@':
        return this.#mapOfPairs(this.#integer())
      case '~':
        return this.#set(this.#integer())
      case '_':
        this.#line()
        return this.#nothing()
      case '#':
        return this.#boolean(this.#line() === 't')
      case ',':
        return this.#double(this.#line())
      case '(': {
        const digits = this.#retained(this.#line())
        return this.#protocol === 2 ? digits : this.#single('big_number', digits)
      }
      case '=':
        return this.#verbatim(this.#bulk(this.#integer()))
      default:
        throw new Error(`Cannot read a reply of type ${type}`)
    }
  }

  #lineLength(): number {
    let end = this.#at
    while (end < this.#bytes.length && this.#bytes[end] !== CR) end++
    return end - this.#at
  }

  #line(): string {
    return this.#take(this.#lineLength())
  }

  #integer(): number {
    const end = this.#at + this.#lineLength()
    const value = parseIntegerIn(this.#bytes, this.#at, end)
    if (value === null) return Number(this.#line())
    this.#at = end + 2
    return Number(value)
  }

  /** Reads `length` bytes and the line end after them. */
  #take(length: number): string {
    this.#text ??= toByteString(this.#bytes)
    const text = this.#text.slice(this.#at, this.#at + length)
    this.#at += length + 2
    return text
  }

  /** Charges for a line that the script gets as a string. */
  #retained(line: string): string {
    this.#machine.budget.hold(OBJECT_BYTES + line.length)
    return line
  }

  #bulk(length: number): string {
    this.#machine.budget.allocate(length)
    // The string is a slice, which keeps the whole reply with its framing.
    this.#machine.budget.hold(FRAMING_BYTES)
    return this.#take(length)
  }

  /** A null reply is false in RESP2, so that a list can hold it, and nil in RESP3. */
  #nothing(): LuaValue {
    return this.#protocol === 2 ? false : undefined
  }

  #single(field: string, value: LuaValue): LuaTable {
    const table = this.#machine.newTable()
    this.#machine.budget.hold(table.set(field, value))
    return table
  }

  #array(count: number): LuaTable {
    this.#machine.copied(count)
    const values: LuaValue[] = []
    for (let i = 0; i < count; i++) values.push(this.value())
    return this.#machine.listOf(values)
  }

  #pairs(count: number): LuaTable {
    if (this.#protocol === 2) return this.#array(2 * count)
    return this.#machine.listOf(Array.from({ length: count }, () => this.#array(2)))
  }

  #mapOfPairs(count: number): LuaTable {
    return this.#protocol === 2 ? this.#array(count) : this.#map(count, PAIR_HEADER_BYTES)
  }

  /** `between` bytes are skipped before each key. */
  #map(count: number, between = 0): LuaTable {
    if (this.#protocol === 2) return this.#array(2 * count)
    const map = this.#machine.newTable()
    for (let i = 0; i < count; i++) {
      this.#at += between
      const key = this.value()
      this.#machine.rawSet(map, key, this.value())
    }
    return this.#single('map', map)
  }

  #set(count: number): LuaTable {
    if (this.#protocol === 2) return this.#array(count)
    const set = this.#machine.newTable()
    for (let i = 0; i < count; i++) this.#machine.rawSet(set, this.value(), true)
    return this.#single('set', set)
  }

  #boolean(value: boolean): LuaValue {
    if (this.#protocol === 3) return value
    return value ? 1 : 0
  }

  #double(line: string): LuaValue {
    if (this.#protocol === 2) return this.#retained(line)
    const number =
      line === 'inf' ? Number.POSITIVE_INFINITY : line === '-inf' ? Number.NEGATIVE_INFINITY : Number(line)
    return this.#single('double', number)
  }

  #verbatim(text: string): LuaValue {
    if (this.#protocol === 2) return text.slice(4)
    const inner = this.#machine.newTable()
    this.#machine.budget.hold(inner.set('string', text.slice(4)) + inner.set('format', text.slice(0, 3)))
    return this.#single('verbatim_string', inner)
  }
}

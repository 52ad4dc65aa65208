/** Conversion of command replies into Lua values, as Redis does it for scripts. */
import { OBJECT_BYTES } from '../../lua/budget.ts'
import type { LuaMachine } from '../../lua/machine.ts'
import type { LuaTable } from '../../lua/table.ts'
import type { LuaValue } from '../../lua/values.ts'
import { errorTable } from './errors.ts'

/** In units of the cost meter: one value of a reply. */
const VALUE_COST = 200
const FRAMING_BYTES = 24
/** '^2' and its line end. */
const PAIR_HEADER_BYTES = 4

/** Reads one reply; `protocol` is what the script chose with redis.setresp(). */
export function valueOfReply(machine: LuaMachine, reply: Buffer, protocol: 2 | 3): LuaValue {
  machine.budget.charge(reply.length)
  machine.budget.borrow(reply.length)
  return new ReplyReader(machine, reply.toString('latin1'), protocol).value()
}

class ReplyReader {
  readonly #machine: LuaMachine
  readonly #bytes: string
  readonly #protocol: 2 | 3
  #at = 0

  constructor(machine: LuaMachine, bytes: string, protocol: 2 | 3) {
    this.#machine = machine
    this.#bytes = bytes
    this.#protocol = protocol
  }

  value(): LuaValue {
    this.#machine.budget.charge(VALUE_COST)
    const type = this.#bytes[this.#at++]
    const line = this.#line()
    switch (type) {
      case '+':
        return this.#single('ok', this.#retained(line))
      case '-':
        return errorTable(this.#machine, this.#retained(line))
      case ':':
        return Number(line)
      case '$':
        return line === '-1' ? this.#nothing() : this.#bulk(Number(line))
      case '*':
        return line === '-1' ? this.#nothing() : this.#array(Number(line))
      case '%':
        return this.#map(Number(line))
      case '&':
        return this.#pairs(Number(line))
      case '@':
        return this.#mapOfPairs(Number(line))
      case '^':
        return this.#array(Number(line))
      case '~':
        return this.#set(Number(line))
      case '_':
        return this.#nothing()
      case '#':
        return this.#boolean(line === 't')
      case ',':
        return this.#double(line)
      case '(':
        return this.#protocol === 2 ? this.#retained(line) : this.#single('big_number', this.#retained(line))
      case '=':
        return this.#verbatim(this.#bulk(Number(line)))
      default:
        throw new Error(`Cannot read a reply of type ${type}`)
    }
  }

  #line(): string {
    const end = this.#bytes.indexOf('\r', this.#at)
    const line = this.#bytes.slice(this.#at, end)
    this.#at = end + 2
    return line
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
    const text = this.#bytes.slice(this.#at, this.#at + length)
    this.#at += length + 2
    return text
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

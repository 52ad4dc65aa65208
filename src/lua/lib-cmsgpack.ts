/** The cmsgpack library: MessagePack, with the same choice of encodings as lua-cmsgpack. */
import { type LibraryFunction, type LuaArguments, library } from './arguments.ts'
import type { LuaMachine } from './machine.ts'
import { LuaTable } from './table.ts'
import type { LuaValue, LuaValues } from './values.ts'

/** Tables deeper than this are packed as nil. */
const NESTING_MAX = 16
/** Levels of the stack that one level of nesting takes. */
const WEIGHT = 2
/** The cost of packing a multibyte number, and of unpacking any value. */
const NUMBER_STEPS = 8
const VALUE_STEPS = 4
/** The heap of a key and its value while their table is packed. */
const FIELD_PAIR_BYTES = 80
/** In units of the cost meter: the buffer of a packed number, and reading a part of the input. */
const NUMBER_COST = 800
const READ_COST = 100

class Packer {
  readonly #machine: LuaMachine
  readonly #parts: string[] = []

  constructor(machine: LuaMachine) {
    this.#machine = machine
  }

  get text(): string {
    return this.#machine.budget.join(this.#parts)
  }

  value(value: LuaValue, level = 0): void {
    if (typeof value === 'string') this.#string(value)
    else if (typeof value === 'number') this.#number(value)
    else if (typeof value === 'boolean') this.#byte(value ? 0xc3 : 0xc2)
    else if (value instanceof LuaTable && level < NESTING_MAX) this.#table(value, level + 1)
    else this.#byte(0xc0)
  }

  #add(text: string): void {
    this.#machine.budget.allocate(text.length)
    this.#machine.budget.addPart(this.#parts, text)
  }

  #byte(byte: number): void {
    this.#add(String.fromCharCode(byte))
  }

  /** Writes a type byte, followed by an integer of `size` bytes. */
  #sized(kind: number, value: number | bigint, size: number): void {
    this.#machine.budget.spend(NUMBER_STEPS)
    this.#machine.budget.charge(NUMBER_COST)
    const bytes = Buffer.alloc(1 + size)
    bytes[0] = kind
    let bits = BigInt.asUintN(8 * size, BigInt(value))
    for (let at = size; at > 0; at--) {
      bytes[at] = Number(bits & 0xffn)
      bits >>= 8n
    }
    this.#add(bytes.toString('latin1'))
  }

  #string(text: string): void {
    const { length } = text
    if (length < 32) this.#byte(0xa0 | length)
    else if (length <= 0xff) this.#sized(0xd9, length, 1)
    else if (length <= 0xffff) this.#sized(0xda, length, 2)
    else this.#sized(0xdb, length, 4)
    this.#add(text)
  }

  #number(value: number): void {
    if (!Number.isInteger(value) || Math.abs(value) >= 2 ** 63) return this.#real(value)
    if (value >= 0) {
      if (value <= 0x7f) this.#byte(value)
      else if (value <= 0xff) this.#sized(0xcc, value, 1)
      else if (value <= 0xffff) this.#sized(0xcd, value, 2)
      else if (value <= 0xffffffff) this.#sized(0xce, value, 4)
      else this.#sized(0xcf, value, 8)
    } else if (value >= -32) this.#byte(value & 0xff)
    else if (value >= -0x80) this.#sized(0xd0, value, 1)
    else if (value >= -0x8000) this.#sized(0xd1, value, 2)
    else if (value >= -0x80000000) this.#sized(0xd2, value, 4)
    else this.#sized(0xd3, value, 8)
    return undefined
  }

  #real(value: number): void {
    this.#machine.budget.spend(NUMBER_STEPS)
    this.#machine.budget.charge(NUMBER_COST)
    const isShort = Object.is(Math.fround(value), value)
    const bytes = Buffer.alloc(isShort ? 5 : 9)
    bytes[0] = isShort ? 0xca : 0xcb
    if (isShort) bytes.writeFloatBE(value, 1)
    else bytes.writeDoubleBE(value, 1)
    this.#add(bytes.toString('latin1'))
  }

  #table(table: LuaTable, level: number): void {
    const fields: [LuaValue, LuaValue][] = []
    let isList = true
    const machine = this.#machine
    for (let field = machine.next(table, undefined); field; field = machine.next(table, field[0])) {
      this.#machine.budget.spend(1)
      machine.budget.borrow(FIELD_PAIR_BYTES)
      fields.push(field)
      if (field[0] !== fields.length) isList = false
    }
    this.#machine.enter(WEIGHT)
    if (isList) this.#head(fields.length, 0x90, 0xdc)
    else this.#head(fields.length, 0x80, 0xde)
    for (const [key, value] of fields) {
      if (!isList) this.value(key, level)
      this.value(value, level)
    }
    this.#machine.leave(WEIGHT)
  }

  #head(count: number, short: number, long: number): void {
    if (count <= 15) this.#byte(short | count)
    else if (count <= 0xffff) this.#sized(long, count, 2)
    else this.#sized(long + 1, count, 4)
  }
}

/** Holds the bytes of one number while it is unpacked. */
const scratch = new DataView(new ArrayBuffer(8))

class Unpacker {
  readonly #machine: LuaMachine
  readonly #input: string
  at: number

  constructor(machine: LuaMachine, input: string, at: number) {
    this.#machine = machine
    this.#input = input
    this.at = at
  }

  get isAtEnd(): boolean {
    return this.at >= this.#input.length
  }

  value(): LuaValue {
    this.#machine.budget.spend(VALUE_STEPS)
    const kind = this.#input.charCodeAt(this.#take(1))
    if (kind <= 0x7f) return kind
    if (kind >= 0xe0) return kind - 0x100
    if (kind <= 0x8f) return this.#map(kind & 0x0f)
    if (kind <= 0x9f) return this.#list(kind & 0x0f)
    if (kind <= 0xbf) return this.#text(kind & 0x1f)
    return this.#sized(kind)
  }

  #sized(kind: number): LuaValue {
    switch (kind) {
      case 0xc0:
        return undefined
      case 0xc2:
      case 0xc3:
        return kind === 0xc3
      case 0xca:
        return this.#view(4).getFloat32(0)
      case 0xcb:
        return this.#view(8).getFloat64(0)
      case 0xcc:
      case 0xcd:
      case 0xce:
        return this.#unsigned(1 << (kind - 0xcc))
      case 0xcf:
        return Number(this.#view(8).getBigUint64(0))
      case 0xd0:
        return this.#view(1).getInt8(0)
      case 0xd1:
        return this.#view(2).getInt16(0)
      case 0xd2:
        return this.#view(4).getInt32(0)
      case 0xd3:
        return Number(this.#view(8).getBigInt64(0))
      case 0xd9:
      case 0xda:
      case 0xdb:
        return this.#text(this.#unsigned(1 << (kind - 0xd9)))
      case 0xdc:
      case 0xdd:
        return this.#list(this.#unsigned(1 << (kind - 0xdb)))
      case 0xde:
      case 0xdf:
        return this.#map(this.#unsigned(1 << (kind - 0xdd)))
      default:
        return this.#machine.raise('Bad data format in input.')
    }
  }

  /** Skips `size` bytes, and returns the offset of the first. */
  #take(size: number): number {
    if (this.at + size > this.#input.length) this.#machine.raise('Missing bytes in input.')
    this.#machine.budget.charge(READ_COST)
    this.at += size
    return this.at - size
  }

  #view(size: number): DataView {
    const from = this.#take(size)
    for (let i = 0; i < size; i++) scratch.setUint8(i, this.#input.charCodeAt(from + i))
    return scratch
  }

  #unsigned(size: number): number {
    let value = 0
    for (let at = this.#take(size); at < this.at; at++) value = value * 256 + this.#input.charCodeAt(at)
    return value
  }

  #text(length: number): string {
    const from = this.#take(length)
    this.#machine.budget.allocate(length)
    return this.#input.slice(from, this.at)
  }

  #list(count: number): LuaTable {
    const table = this.#machine.newTable()
    this.#machine.enter(WEIGHT)
    for (let i = 1; i <= count; i++) this.#machine.rawSet(table, i, this.value())
    this.#machine.leave(WEIGHT)
    return table
  }

  #map(count: number): LuaTable {
    const table = this.#machine.newTable()
    this.#machine.enter(WEIGHT)
    for (let i = 0; i < count; i++) {
      const key = this.value()
      this.#machine.rawSet(table, key, this.value())
    }
    this.#machine.leave(WEIGHT)
    return table
  }
}

function pack(args: LuaArguments, machine: LuaMachine): string {
  if (args.count === 0) args.bad(0, 'MessagePack pack needs input.')
  const packer = new Packer(machine)
  for (const value of args.values) packer.value(value)
  return packer.text
}

/** Unpacks up to `limit` values from `offset`. A null limit unpacks all and omits the next offset from the result. */
function unpackFrom(
  args: LuaArguments,
  machine: LuaMachine,
  limit: number | null,
  offset: number,
): LuaValues {
  const text = args.string(1)
  if (offset < 0 || (limit !== null && limit < 0)) {
    machine.raise(`Invalid request to unpack with offset of ${offset} and limit of ${text.length}.`)
  }
  if (offset > text.length) machine.raise(`Start offset ${offset} greater than input length ${text.length}.`)
  machine.budget.work(text.length)
  machine.budget.borrow(text.length)
  const unpacker = new Unpacker(machine, text, offset)
  const found: LuaValue[] = []
  while (!unpacker.isAtEnd && (limit === null || found.length < limit)) {
    machine.copied(2)
    found.push(unpacker.value())
  }
  if (limit === null) return found
  return [unpacker.isAtEnd ? -1 : unpacker.at, ...found]
}

const functions: Readonly<Record<string, LibraryFunction>> = {
  pack,
  unpack: (args, machine) => unpackFrom(args, machine, null, 0),
  unpack_one: (args, machine) => unpackFrom(args, machine, 1, args.optionalInteger(2, 0)),
  unpack_limit: (args, machine) => unpackFrom(args, machine, args.integer(2), args.optionalInteger(3, 0)),
}

export const cmsgpackLibrary = library(functions, {
  _NAME: 'cmsgpack',
  _VERSION: 'lua-cmsgpack 0.4.0',
  _DESCRIPTION: 'MessagePack C implementation for Lua',
})

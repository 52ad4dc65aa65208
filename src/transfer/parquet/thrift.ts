/**
 * A reader of Thrift's compact protocol, in which Parquet stores its footer and page headers. A field is decoded only
 * when it is requested, so a corrupt length cannot cause an allocation.
 */
import { ByteCursor, corrupt } from './byte-cursor.ts'

const TYPES = {
  true: 1,
  false: 2,
  byte: 3,
  i16: 4,
  i32: 5,
  i64: 6,
  double: 7,
  binary: 8,
  list: 9,
  struct: 12,
}
const DEPTH_MAX = 16
const FIELD_ID_MAX = 63

/** The accessors take a field id. They throw BadInput if the field has another type, or is required and missing. */
export class ThriftStruct {
  readonly #bytes: Buffer
  readonly #types: number[] = []
  readonly #offsets: number[] = []

  /** Leaves the cursor after the struct. */
  constructor(cursor: ByteCursor, depth = 0) {
    this.#bytes = cursor.bytes
    for (let id = 0, head = cursor.byte(); head !== 0; head = cursor.byte()) {
      id = head > 15 ? id + (head >> 4) : Number(cursor.zigzag())
      if (id >= 0 && id <= FIELD_ID_MAX) {
        this.#types[id] = head & 15
        this.#offsets[id] = cursor.at
      }
      if ((head & 15) !== TYPES.true && (head & 15) !== TYPES.false) skipValue(cursor, head & 15, depth)
    }
  }

  /** The id of the member that a union holds. */
  get member(): number {
    return this.#types.length - 1
  }

  has(id: number): boolean {
    return this.#types[id] !== undefined
  }

  boolean(id: number, fallback: boolean): boolean {
    return this.has(id) ? this.#types[id] === TYPES.true : fallback
  }

  integer(id: number, fallback?: number): number {
    if (fallback !== undefined && !this.has(id)) return fallback
    if (this.#types[id] === TYPES.byte) return this.#field(id, TYPES.byte).byte()
    return Number(this.#field(id, TYPES.i16, TYPES.i32, TYPES.i64).zigzag())
  }

  /** An integer that must not be negative. */
  count(id: number, fallback?: number): number {
    const value = this.integer(id, fallback)
    if (value < 0 || !Number.isSafeInteger(value))
      throw corrupt(`the metadata has a count or size of ${value}`)
    return value
  }

  text(id: number): string {
    return readText(this.#field(id, TYPES.binary))
  }

  struct(id: number): ThriftStruct {
    return new ThriftStruct(this.#field(id, TYPES.struct))
  }

  texts(id: number): Generator<string> {
    return this.#list(id, TYPES.binary, readText)
  }

  structs(id: number): Generator<ThriftStruct> {
    return this.#list(id, TYPES.struct, (cursor) => new ThriftStruct(cursor))
  }

  *#list<T>(id: number, expected: number, read: (cursor: ByteCursor) => T): Generator<T> {
    const cursor = this.#field(id, TYPES.list)
    const { type, length } = listHeader(cursor)
    if (length > 0 && type !== expected) throw corrupt('a list in the metadata has the wrong type')
    for (let at = 0; at < length; at++) yield read(cursor)
  }

  #field(id: number, ...types: number[]): ByteCursor {
    if (!types.includes(this.#types[id] ?? 0)) throw corrupt('a required field of the metadata is missing')
    return new ByteCursor(this.#bytes, this.#offsets[id])
  }
}

function readText(cursor: ByteCursor): string {
  return cursor.take(cursor.varint()).toString()
}

function listHeader(cursor: ByteCursor): { type: number; length: number } {
  const head = cursor.byte()
  return { type: head & 15, length: head >> 4 === 15 ? cursor.varint() : head >> 4 }
}

/** Consumes at least one byte, so the length of a list is bounded by the input. */
function skipValue(cursor: ByteCursor, type: number, depth: number): void {
  if (depth > DEPTH_MAX) throw corrupt('the metadata is nested too deeply')
  if (type >= TYPES.true && type <= TYPES.byte) cursor.skip(1)
  else if (type >= TYPES.i16 && type <= TYPES.i64) cursor.varint()
  else if (type === TYPES.double) cursor.skip(8)
  else if (type === TYPES.binary) cursor.skip(cursor.varint())
  else if (type === TYPES.struct) new ThriftStruct(cursor, depth + 1)
  else if (type === TYPES.list) {
    const list = listHeader(cursor)
    for (let at = 0; at < list.length; at++) skipValue(cursor, list.type, depth + 1)
  } else throw corrupt('the metadata has a field of an unknown type')
}

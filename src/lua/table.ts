/**
 * LuaTable: a table with a list part for the keys 1..n and a hash part for all others. Traversal visits the list, then
 * the other keys in insertion order, so it is the same on every node. A cleared key keeps its slot until the table is
 * compacted, so scripts may clear fields during a traversal.
 */
import { HASHED_LENGTH_MAX } from '../lib/string-map.ts'
import { FIELD_BYTES, type LuaBudget } from './budget.ts'
import type { LuaValue } from './values.ts'

/** Cleared keys are swept once there are more than this, and more than half of all. */
const CLEARED_KEPT = 8
/** A table with up to this many fields, all with string keys up to this length, is searched without an index. */
const SCANNED_FIELDS = 12
const SCANNED_KEY_LENGTH = 32
/** Shared by all tables without fields, and never changed. */
const NONE: LuaValue[] = []

/** Heap bytes beyond those that LuaBudget counts for each object and entry: of a table, its list and its index. */
export const TABLE_BYTES = 72
export const LIST_BYTES = 128
const INDEX_BYTES = 480
const INDEXED_FIELD_BYTES = 128
/** What set() returns if it added no field. */
export const NO_NEW_FIELD = -1

/** A lookup may compare a key longer than HASHED_LENGTH_MAX with all others of that kind, at this speed. */
const COMPARED_BYTES_PER_UNIT = 8
/** A larger index does not stay in the CPU's caches. */
const CACHED_FIELDS = 4_096
/** In units of the cost meter. */
const CACHE_MISS_COST = 400
const INTEGER_KEY_COST = 200
const REAL_KEY_COST = 800
/** Digits of the largest array index. */
const INDEX_DIGITS = 10

export class LuaTable {
  /** Values of 1..n; the last one is never nil. */
  readonly list: LuaValue[] = []
  #index: Map<LuaValue, number> | null = null
  #keys = NONE
  #values = NONE
  /** Whether a number was ever a key outside the list. */
  #hasNumberFields = false
  /** Total length of the keys that V8 does not hash. */
  #longKeyBytes = 0
  /** The number of slots in #keys whose value is nil. */
  #cleared = 0
  /** The number of empty slots that the last next() skipped, for cost accounting. */
  passed = 0
  metatable: LuaTable | null = null
  /** Scripts cannot change it, except through a journal (shared-state.ts). */
  isReadonly = false

  /** A border: n such that t[n] is not nil and t[n + 1] is. */
  get length(): number {
    return this.list.length
  }

  /** The number of fields outside the list. */
  get fieldCount(): number {
    return this.#keys.length - this.#cleared
  }

  get(key: LuaValue): LuaValue {
    if (typeof key === 'number' && this.#isInList(key)) {
      const value = this.list[key - 1]
      if (value !== undefined) return value
    }
    const at = this.#find(key)
    return at === undefined ? undefined : this.#values[at]
  }

  /** What looking up `key` costs beyond a step, in units of the cost meter. */
  lookupCost(key: LuaValue): number {
    if (this.#keys === NONE) return 0
    const base = this.#keys.length > CACHED_FIELDS ? CACHE_MISS_COST : 0
    if (typeof key === 'number') {
      if (!this.#hasNumberFields) return 0
      return base + ((key | 0) === key ? INTEGER_KEY_COST : REAL_KEY_COST)
    }
    if (typeof key !== 'string') return base
    if (key.length > HASHED_LENGTH_MAX) return base + this.#longKeyBytes / COMPARED_BYTES_PER_UNIT
    return base + (mayBeIndex(key) ? INTEGER_KEY_COST : key.length)
  }

  /** Without metamethods. `key` is neither nil nor NaN. Returns the heap bytes of a new field, or NO_NEW_FIELD. */
  set(key: LuaValue, value: LuaValue): number {
    const { list } = this
    if (typeof key === 'number' && this.#isInList(key)) {
      list[key - 1] = value
      if (value === undefined && key === list.length) this.#trim()
      return NO_NEW_FIELD
    }
    return key === list.length + 1 ? this.#append(list.length + 1, value) : this.#setField(key, value)
  }

  /** Stores the values of a table constructor at 1..n. An inner nil is kept as a hole. */
  setList(values: readonly LuaValue[]): void {
    for (let i = 0; i < values.length; i++) {
      if (this.#index !== null) this.#forgetField(i + 1)
      this.list[i] = values[i]
    }
    this.#trim()
    if (this.#index !== null) this.#pullFields()
  }

  /** The field after `key` (nil = the first). Returns null at the end, and undefined if there is no such key. */
  next(key: LuaValue): [key: LuaValue, value: LuaValue] | null | undefined {
    this.passed = 0
    let at = -1
    if (typeof key === 'number' && Number.isInteger(key) && key >= 1 && this.#find(key) === undefined) {
      at = key - 1
    } else if (key !== undefined) {
      const index = this.#find(key)
      return index === undefined ? undefined : this.#nextField(index + 1)
    }
    for (let i = at + 1; i < this.list.length; i++) {
      if (this.list[i] !== undefined) return [i + 1, this.list[i]]
      this.passed++
    }
    return this.#nextField(0)
  }

  /** An exact copy, including the layout, on which the costs of later operations depend. */
  copy(budget: LuaBudget): LuaTable {
    const fields = this.#keys.length
    budget.charge((fields * this.#longKeyBytes) / COMPARED_BYTES_PER_UNIT)
    budget.hold(TABLE_BYTES + INDEX_BYTES + this.list.length * FIELD_BYTES + fields * INDEXED_FIELD_BYTES)
    const copy = new LuaTable()
    copy.restore(this)
    if (this.#keys === NONE) return copy
    if (this.#index !== null) copy.#index = new Map(this.#index)
    copy.#keys = this.#keys.slice()
    copy.#values = this.#values.slice()
    return copy
  }

  /** Takes over the contents of a copy, which must not be used afterwards. */
  restore(copy: LuaTable): void {
    this.list.length = 0
    for (const value of copy.list) this.list.push(value)
    this.#index = copy.#index
    this.#keys = copy.#keys
    this.#values = copy.#values
    this.#hasNumberFields = copy.#hasNumberFields
    this.#longKeyBytes = copy.#longKeyBytes
    this.#cleared = copy.#cleared
    this.metatable = copy.metatable
  }

  /**
   * Gives an empty table the fields of `template`, whose keys must be short strings. The two share their keys, so
   * neither may get another one.
   */
  inherit(template: LuaTable): void {
    this.#index = template.#index
    this.#keys = template.#keys
    this.#values = template.#values.slice()
  }

  #isInList(key: number): boolean {
    return key >= 1 && key <= this.list.length && Number.isInteger(key)
  }

  /** The position of `key` among the fields. */
  #find(key: LuaValue): number | undefined {
    if (typeof key === 'number' && !this.#hasNumberFields) return undefined
    if (this.#index !== null) return this.#index.get(indexKey(key))
    if (typeof key !== 'string') return undefined
    const keys = this.#keys
    for (let at = 0; at < keys.length; at++) {
      const other = keys[at] as string
      if (other.length === key.length && other === key) return at
    }
    return undefined
  }

  #nextField(from: number): [LuaValue, LuaValue] | null {
    for (let at = from; at < this.#keys.length; at++) {
      if (this.#values[at] !== undefined) return [this.#keys[at], this.#values[at]]
      this.passed++
    }
    return null
  }

  #append(key: number, value: LuaValue): number {
    if (value === undefined) return this.#setField(key, undefined)
    this.#forgetField(key)
    this.list.push(value)
    if (this.#index !== null) this.#pullFields()
    return key === 1 ? LIST_BYTES : 0
  }

  /** A key in the list must have no slot among the fields, not even a cleared one, because next() relies on that. */
  #forgetField(key: number): void {
    const at = this.#find(key)
    if (at === undefined) return
    if (this.#values[at] !== undefined) this.#cleared++
    this.#values[at] = undefined
    this.#index?.delete(indexKey(key))
  }

  /** Fields that follow the list now become part of it. */
  #pullFields(): void {
    for (;;) {
      const key = this.list.length + 1
      const at = this.#find(key)
      const value = at === undefined ? undefined : this.#values[at]
      if (at === undefined || value === undefined) return
      this.#forgetField(key)
      this.list.push(value)
    }
  }

  #trim(): void {
    const { list } = this
    while (list.length > 0 && list[list.length - 1] === undefined) list.pop()
  }

  #setField(key: LuaValue, value: LuaValue): number {
    const at = this.#find(key)
    if (at !== undefined) {
      const before = this.#values[at]
      this.#values[at] = value
      if (before === undefined && value !== undefined) this.#cleared--
      else if (before !== undefined && value === undefined) this.#cleared++
      return NO_NEW_FIELD
    }
    if (value === undefined) return NO_NEW_FIELD
    if (this.#cleared > CLEARED_KEPT && this.#cleared * 2 > this.#keys.length) this.#compact()
    if (typeof key === 'number') this.#hasNumberFields = true
    if (typeof key === 'string' && key.length > HASHED_LENGTH_MAX) this.#longKeyBytes += key.length
    const isFirst = this.#keys === NONE
    if (isFirst) {
      this.#keys = []
      this.#values = []
    }
    const isScanned =
      typeof key === 'string' && key.length <= SCANNED_KEY_LENGTH && this.#keys.length < SCANNED_FIELDS
    if (this.#index === null && !isScanned) this.#index = indexOf(this.#keys)
    this.#index?.set(indexKey(key), this.#keys.length)
    this.#keys.push(key)
    this.#values.push(value)
    return INDEXED_FIELD_BYTES + (isFirst ? INDEX_BYTES : 0)
  }

  #compact(): void {
    const values = this.#values
    this.#keys = this.#keys.filter((_, at) => values[at] !== undefined)
    this.#values = values.filter((value) => value !== undefined)
    this.#index = indexOf(this.#keys)
    this.#cleared = 0
  }
}

function indexOf(keys: readonly LuaValue[]): Map<LuaValue, number> {
  const index = new Map<LuaValue, number>()
  for (let at = 0; at < keys.length; at++) index.set(indexKey(keys[at]), at)
  return index
}

/**
 * V8 hashes numbers, and strings that are array indexes, without a random seed, so a script could choose keys that all
 * collide. The index stores them as strings prefixed with a character that no Lua string contains.
 */
function indexKey(key: LuaValue): LuaValue {
  if (typeof key === 'number') return `\u0100${key}`
  return typeof key === 'string' && mayBeIndex(key) ? `\u0101${key}` : key
}

function mayBeIndex(key: string): boolean {
  if (key.length === 0 || key.length > INDEX_DIGITS) return false
  const first = key.charCodeAt(0)
  return first >= 0x30 && first <= 0x39
}

/**
 * Lossless JSON. A double cannot represent every number, nor how it was written. A literal that a double would change
 * (6000000000002181000001, 1.10, 1e400) is parsed as a JsonNumber and written back verbatim.
 */
import { atOnce, type LongWork } from './long-work.ts'

/** A number literal, exactly as it appeared in the text. */
export class JsonNumber {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }

  /** For messages only: JSON.stringify() cannot emit such a literal, so it becomes a string. */
  toJSON(): string {
    return this.text
  }
}

export type Json =
  null | boolean | number | string | JsonNumber | readonly Json[] | { readonly [name: string]: Json }

/** Matches literals that a double may change. A match inside a string only costs the slower parse. */
const UNUSUAL = /(?:^|[[,:\s])(-?\d+[.eE][\d.eE+-]*|-?\d{16,}|-0)/g
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const LITERALS: ReadonlyMap<string | undefined, boolean | null> = new Map([
  ['t', true],
  ['f', false],
  ['n', null],
])
/** No double needs more characters. */
const DOUBLE_CHARACTERS = 400
const INDEX = /^\d+$/
const HUGE_INDEX = 2 ** 30 - 1
const DECIMAL = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/

export interface JsonBounds {
  readonly depth: number
  /** An array, an object and a JsonNumber each count as `OBJECT_WEIGHT` values, because they take more memory. */
  readonly values: number
  /** Different member names. A new name costs the runtime several times as much as a value does. */
  readonly names: number
}

const OBJECT_WEIGHT = 4
/** The depth keeps recursive code safe. */
const OPEN_BOUNDS: JsonBounds = {
  depth: 1_024,
  values: Number.POSITIVE_INFINITY,
  names: Number.POSITIVE_INFINITY,
}
const STEP_CHARACTERS = 16 * 1024
const STEP_PARTS = 4 * 1024

export class JsonBoundExceeded extends Error {
  readonly bound: keyof JsonBounds

  constructor(bound: keyof JsonBounds, most: number) {
    super(
      bound === 'depth'
        ? `the JSON is nested more than ${most} levels deep`
        : `the JSON has more than ${most} ${bound === 'names' ? 'different member names' : 'values'}`,
    )
    this.bound = bound
  }
}

/** Throws a SyntaxError as JSON.parse() does, or JsonBoundExceeded. */
export function readJson(text: string): Json {
  return isPlain(text) ? (JSON.parse(text) as Json) : atOnce(readJsonInSteps(text, OPEN_BOUNDS))
}

/** Like readJson(). It throws JsonBoundExceeded without reading the rest of the text. */
export function readJsonInSteps(text: string, bounds: JsonBounds): LongWork<Json> {
  return new Reader(text, bounds).document()
}

/** The text of `value`, numbers as they were written. */
export function writeJson(value: Json): string {
  return holdsNumber(value) ? atOnce(writeJsonInSteps(value)) : JSON.stringify(value)
}

/** The double that is exactly this number, however it was written (5.0 is 5); null when there is none. */
export function exactNumber(value: unknown): number | null {
  if (typeof value === 'number') return value
  if (!(value instanceof JsonNumber) || value.text.length > DOUBLE_CHARACTERS) return null
  const number = Number(value.text)
  return decimalOf(String(number)) === decimalOf(value.text) ? number : null
}

export function isJsonObject(value: unknown): value is { readonly [name: string]: Json } {
  return (
    typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof JsonNumber)
  )
}

/** Whether JSON.parse() preserves every number in the text. */
function isPlain(text: string): boolean {
  UNUSUAL.lastIndex = 0
  for (let found = UNUSUAL.exec(text); found !== null; found = UNUSUAL.exec(text)) {
    const digits = found[1] as string
    if (String(Number(digits)) !== digits) return false
  }
  return true
}

/** A canonical form: the digits without leading or trailing zeros, followed by the exponent. */
function decimalOf(text: string): string {
  const match = DECIMAL.exec(text)
  if (match === null) return text
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = match
  const digits = `${whole}${fraction}`.replace(/^0+/, '')
  const significant = digits.replace(/0+$/, '')
  if (significant === '') return '0'
  return `${sign}${significant}e${Number(exponent) - fraction.length + digits.length - significant.length}`
}

function holdsNumber(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return false
  return value instanceof JsonNumber || Object.values(value).some(holdsNumber)
}

/** Like writeJson(). */
export function* writeJsonInSteps(root: Json): LongWork<string> {
  const steps: string[] = []
  const parts: string[] = []
  const open: { readonly outer: Json; readonly names: readonly string[] | null; at: number }[] = []
  for (let value = root; ;) {
    if (typeof value !== 'object' || value === null) parts.push(JSON.stringify(value))
    else if (value instanceof JsonNumber) parts.push(value.text)
    else {
      const names = Array.isArray(value) ? null : Object.keys(value)
      open.push({ outer: value, names, at: 0 })
      parts.push(names === null ? '[' : '{')
    }
    let inner = open.at(-1)
    while (inner !== undefined && inner.at === (inner.names ?? (inner.outer as Json[])).length) {
      parts.push(inner.names === null ? ']' : '}')
      open.pop()
      inner = open.at(-1)
    }
    if (inner === undefined) return steps.join('') + parts.join('')
    if (inner.at > 0) parts.push(',')
    const name = inner.names?.[inner.at]
    if (name !== undefined) parts.push(JSON.stringify(name), ':')
    value = (inner.outer as Record<string | number, Json>)[name ?? inner.at] as Json
    inner.at++
    if (parts.length < STEP_PARTS) continue
    steps.push(parts.splice(0).join(''))
    yield
  }
}

/** An array or an object whose end has not been read yet. `name` is that of the member whose value comes next. */
interface OpenJson {
  readonly value: Json[] | Record<string, Json>
  readonly end: string
  name: string
}

class Reader {
  readonly #text: string
  readonly #bounds: JsonBounds
  readonly #names = new Map<string, string>()
  #values = 0
  #at = 0

  constructor(text: string, bounds: JsonBounds) {
    this.#text = text
    this.#bounds = bounds
  }

  *document(): LongWork<Json> {
    const open: OpenJson[] = []
    for (let pauseAt = STEP_CHARACTERS; ;) {
      if (this.#at >= pauseAt) {
        pauseAt = this.#at + STEP_CHARACTERS
        yield
      }
      let inner = open.at(-1)
      if (inner?.end === '}') inner.name = this.#name()
      const first = this.#next()
      let value: Json
      if (first === '[' || first === '{') {
        this.#check('depth', open.length + 1)
        this.#count(OBJECT_WEIGHT)
        this.#at++
        const begun: OpenJson =
          first === '[' ? { value: [], end: ']', name: '' } : { value: {}, end: '}', name: '' }
        if (!this.#take(begun.end)) {
          open.push(begun)
          continue
        }
        value = begun.value
      } else value = this.#scalar(first)
      for (; inner !== undefined; inner = open.at(-1)) {
        if (Array.isArray(inner.value)) inner.value.push(value)
        else setMember(inner.value, inner.name, value)
        if (this.#take(',')) break
        if (!this.#take(inner.end)) throw this.#unexpected()
        // A growing array reserves room for at least 16 more elements.
        value = Array.isArray(inner.value) && inner.value.length < 64 ? inner.value.slice() : inner.value
        open.pop()
      }
      if (inner !== undefined) continue
      if (this.#next() !== undefined) throw this.#unexpected()
      return value
    }
  }

  #check(bound: keyof JsonBounds, count: number): void {
    if (count > this.#bounds[bound]) throw new JsonBoundExceeded(bound, this.#bounds[bound])
  }

  #count(weight: number): void {
    this.#values += weight
    if (this.#values > this.#bounds.values) throw new JsonBoundExceeded('values', this.#bounds.values)
  }

  #unexpected(): SyntaxError {
    const found = this.#text[this.#at]
    return new SyntaxError(
      found === undefined
        ? 'Unexpected end of JSON input'
        : `Unexpected character ${JSON.stringify(found)} in JSON at position ${this.#at}`,
    )
  }

  /** Skips whitespace and returns the next character. */
  #next(): string | undefined {
    const text = this.#text
    let at = this.#at
    for (let unit = text.charCodeAt(at); unit === 0x20 || unit === 0x0a || unit === 0x0d || unit === 0x09;)
      unit = text.charCodeAt(++at)
    this.#at = at
    return text[at]
  }

  #take(character: string): boolean {
    if (this.#next() !== character) return false
    this.#at++
    return true
  }

  /** Reads a member's name and the colon after it. */
  #name(): string {
    if (this.#next() !== '"') throw this.#unexpected()
    const quoted = this.#quoted()
    let name = this.#names.get(quoted)
    if (name === undefined) {
      name = this.#unquoted(quoted)
      this.#check('names', this.#names.set(quoted, name).size)
    }
    if (!this.#take(':')) throw this.#unexpected()
    return name
  }

  #scalar(first: string | undefined): Json {
    this.#count(1)
    if (first === '"') return this.#unquoted(this.#quoted())
    const literal = LITERALS.get(first)
    if (literal === undefined) return this.#number()
    if (!this.#text.startsWith(`${literal}`, this.#at)) throw this.#unexpected()
    this.#at += `${literal}`.length
    return literal
  }

  #number(): number | JsonNumber {
    NUMBER.lastIndex = this.#at
    if (!NUMBER.test(this.#text)) throw this.#unexpected()
    const digits = this.#text.slice(this.#at, NUMBER.lastIndex)
    this.#at = NUMBER.lastIndex
    const value = digits.length > DOUBLE_CHARACTERS ? Number.NaN : Number(digits)
    if (String(value) === digits) return value
    this.#count(OBJECT_WEIGHT - 1)
    return new JsonNumber(digits)
  }

  /** Returns the string at the cursor as it is written. */
  #quoted(): string {
    const text = this.#text
    const begin = this.#at
    let end = text.indexOf('"', begin + 1)
    if (text[end - 1] === '\\')
      for (end = begin + 1; end < text.length && text[end] !== '"';) end += text[end] === '\\' ? 2 : 1
    this.#at = end === -1 ? text.length : Math.min(end, text.length)
    if (!this.#take('"')) throw this.#unexpected()
    return text.slice(begin, this.#at)
  }

  /** JSON.parse() also copies the string, which would otherwise keep the whole text in memory. */
  #unquoted(quoted: string): string {
    try {
      return JSON.parse(quoted) as string
    } catch {
      const at = this.#at - quoted.length
      throw new SyntaxError(`Bad escape or control character in the string at position ${at}`)
    }
  }
}

/** The last of two members with one name wins, and __proto__ is an ordinary member. */
export function setMember(outer: Record<string, Json>, name: string, value: Json): void {
  // For the name "1000", V8 would allocate an array of that length, unless the object has had a huge index.
  if (INDEX.test(name) && !(HUGE_INDEX in outer)) {
    outer[HUGE_INDEX] = null
    delete outer[HUGE_INDEX]
  }
  if (name !== '__proto__') outer[name] = value
  else Object.defineProperty(outer, name, { value, enumerable: true, writable: true, configurable: true })
}

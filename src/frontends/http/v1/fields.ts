/**
 * Strict validation of a JSON object from a client. An unknown, missing or mistyped member is rejected with its path
 * and the expected value.
 */
import { exactNumber, isJsonObject, JsonNumber } from '../../../lib/exact-json.ts'
import { badRequest, ProblemError } from '../problem.ts'
import { parseDuration } from './query.ts'
import { fromBase64 } from './values.ts'

/** Formats a value for an error message. */
export function shown(value: unknown): string {
  if (typeof value === 'string') return value
  if (value instanceof JsonNumber) return value.text
  try {
    return JSON.stringify(value) ?? 'nothing'
  } catch {
    return 'nested too deeply to show'
  }
}

export class JsonFields {
  readonly #path: string
  readonly #members: Readonly<Record<string, unknown>>

  /** `path` names the object in messages, e.g. 'ops[3]'. */
  constructor(path: string, value: unknown, known: readonly string[]) {
    if (!isJsonObject(value)) throw badRequest(path, shown(value), 'an object')
    this.#path = path
    this.#members = value
    for (const name in value) {
      if (!known.includes(name))
        throw badRequest(`a field name in ${path}`, name, `one of ${known.join(', ')}`)
    }
  }

  has(name: string): boolean {
    return Object.hasOwn(this.#members, name)
  }

  /** Returns null if the member is absent or null. */
  text(name: string): string | null {
    const value = this.#members[name] ?? null
    if (value === null || typeof value === 'string') return value
    throw badRequest(this.#name(name), shown(value), 'a string')
  }

  choice<Choice extends string>(name: string, choices: readonly Choice[]): Choice {
    const value = this.#members[name]
    const found = choices.find((choice) => choice === value)
    if (found === undefined) throw badRequest(this.#name(name), shown(value), `one of ${choices.join(', ')}`)
    return found
  }

  flag(name: string): boolean {
    const value = this.#members[name] ?? false
    if (typeof value !== 'boolean') throw badRequest(this.#name(name), shown(value), 'true or false')
    return value
  }

  revision(name: string): number {
    return this.#wholeNumber(name, 'a revision')
  }

  /** A non-negative integer. Returns null if the member is absent or null. */
  count(name: string): number | null {
    return (this.#members[name] ?? null) === null ? null : this.#wholeNumber(name, 'a non-negative integer')
  }

  #wholeNumber(name: string, expected: string): number {
    const given = this.#members[name]
    const value = exactNumber(given) ?? Number.NaN
    if (Number.isSafeInteger(value) && value >= 0) return value
    throw badRequest(this.#name(name), shown(given), expected)
  }

  /** The elements of an array, at most `most`. An absent or null member counts as empty. */
  list(name: string, most: number): readonly unknown[] {
    const value = this.#members[name] ?? []
    if (!Array.isArray(value)) throw badRequest(this.#name(name), shown(value), 'an array')
    if (value.length > most) {
      throw new ProblemError(
        'TOO_LARGE',
        `${this.#name(name)} has ${value.length} elements; the limit is ${most}`,
      )
    }
    return value
  }

  /** `name` as text or `name_base64` as base64; exactly one of them. */
  bytes(name: string): Buffer {
    const bytes = this.optionalBytes(name)
    if (bytes !== null) return bytes
    throw new ProblemError('BAD_REQUEST', `${this.#path} must contain ${name} (a string) or ${name}_base64`)
  }

  optionalBytes(name: string): Buffer | null {
    const text = this.text(name)
    const encoded = this.text(`${name}_base64`)
    if (text !== null && encoded !== null) {
      throw new ProblemError('BAD_REQUEST', `${this.#path} cannot contain both ${name} and ${name}_base64`)
    }
    if (text !== null) return Buffer.from(text)
    if (encoded === null) return null
    const bytes = fromBase64(encoded)
    if (bytes === null) throw badRequest(this.#name(`${name}_base64`), encoded, 'base64')
    return bytes
  }

  /** A TTL in seconds or as text such as '90s'. Returns milliseconds, or null if it is absent. */
  duration(name: string): number | null {
    const value = this.#members[name] ?? null
    if (value === null) return null
    const seconds = exactNumber(value)
    const text = seconds === null ? shown(value) : `${Math.round(seconds * 1_000)}ms`
    return parseDuration(this.#name(name), text)
  }

  #name(name: string): string {
    return `${this.#path}.${name}`
  }
}

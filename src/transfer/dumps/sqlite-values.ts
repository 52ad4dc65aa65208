/**
 * The values of a SQLite dump, and the types for its columns. SQLite stores any value in any column, so a column gets
 * the first of its candidate types that holds all of its values.
 */
import { type DumpToken, listAt } from './dump-lexer.ts'

export type SqliteValue = null | {
  readonly kind: 'integer' | 'real' | 'text' | 'blob'
  readonly text: string
}
type PresentValue = NonNullable<SqliteValue>

const DAY = '(\\d{4}-\\d\\d-\\d\\d)'
const TIME = '(?:[01]\\d|2[0-3]):[0-5]\\d(?::[0-5]\\d(?:\\.\\d{1,6}0*)?)?'

function textLike(pattern: string): (value: PresentValue) => boolean {
  const form = new RegExp(`^${pattern}$`)
  return ({ kind, text }) => {
    const found = kind === 'text' ? form.exec(text) : null
    const day = found?.[1]
    return (
      found !== null &&
      (day === undefined || (day >= '0001' && new Date(day).toJSON()?.startsWith(day) === true))
    )
  }
}

const FITS = {
  boolean: ({ kind, text }) => kind === 'integer' && (text === '0' || text === '1'),
  bigint: ({ kind }) => kind === 'integer',
  'double precision': ({ kind, text }) =>
    kind === 'real' || (kind === 'integer' && Number.isSafeInteger(Number(text))),
  numeric: ({ kind, text }) => kind === 'integer' || (kind === 'real' && Number.isFinite(Number(text))),
  date: textLike(DAY),
  time: textLike(TIME),
  timestamp: textLike(`${DAY}(?:[ T]${TIME})?`),
  timestamptz: textLike(`${DAY}(?:[ T]${TIME}(?: ?(?:Z|[+-](?:0\\d|1[0-4]):[0-5]\\d))?)?`),
  uuid: textLike('[\\da-f]{8}(?:-[\\da-f]{4}){3}-[\\da-f]{12}'),
  text: ({ kind, text }) => kind !== 'blob' && !text.includes('\0'),
  bytea: () => true,
} as const satisfies Record<string, (value: PresentValue) => boolean>

export type SqliteColumnType = keyof typeof FITS

const NUMBERS = ['bigint', 'double precision', 'numeric'] as const
/** By the declared type. From INT on, these are SQLite's rules of affinity. */
const CANDIDATES: readonly (readonly [RegExp, readonly SqliteColumnType[]])[] = [
  [/^bool/, ['boolean', ...NUMBERS]],
  [/^datetime|^timestamp/, ['timestamp', 'timestamptz', ...NUMBERS]],
  [/^date$/, ['date', 'timestamp', 'timestamptz', ...NUMBERS]],
  [/^time$/, ['time', ...NUMBERS]],
  [/^uuid$/, ['uuid']],
  [/int/, NUMBERS],
  [/char|clob|text|json|string/, []],
  [/real|floa|doub/, ['double precision', 'numeric']],
  [/^(?:num|dec|money)/, ['numeric', 'double precision']],
]

export class SqliteColumnValues {
  /** The type that the declaration suggests, or null if only the values decide. */
  readonly declared: SqliteColumnType | null
  /** The line of the first value that does not fit that type, or the earlier values. 0 if there is none. */
  misfitLine = 0
  hasNull = false
  /** The kinds of its values, in which all numbers count as one. */
  readonly #kinds = new Set<string>()
  #candidates: readonly SqliteColumnType[]
  /** The type of a column without values, or null once it has some. */
  #whenEmpty: SqliteColumnType | null

  /** `declared` is in lower case. */
  constructor(declared: string, isReference: boolean) {
    const preferred = CANDIDATES.find(([pattern]) => pattern.test(declared))?.[1]
    const isBlob = preferred === undefined && /blob|binary/.test(declared)
    this.#candidates = isBlob ? ['bytea'] : [...(preferred ?? NUMBERS), 'text', 'bytea']
    this.declared = isBlob || preferred !== undefined ? (this.#candidates[0] ?? null) : null
    this.#whenEmpty = this.declared ?? (isReference ? 'bigint' : 'text')
  }

  get type(): SqliteColumnType {
    return this.#whenEmpty ?? this.#candidates[0] ?? 'bytea'
  }

  add(value: SqliteValue, line: number): void {
    if (value === null) this.hasNull = true
    else {
      this.#whenEmpty = null
      this.#candidates = this.#candidates.filter((type) => FITS[type](value))
      this.#kinds.add(value.kind === 'real' ? 'integer' : value.kind)
      if (this.declared === null ? this.#kinds.size > 1 : this.type !== this.declared)
        this.misfitLine ||= line
    }
  }
}

/** The text that PostgreSQL reads as this value of the type. */
export function inputText(value: SqliteValue, type: SqliteColumnType): string | null {
  if (value === null || type !== 'bytea') return value?.text ?? null
  return `\\x${value.kind === 'blob' ? value.text : Buffer.from(value.text).toString('hex')}`
}

export function unquoted({ kind, text }: DumpToken): string {
  if (kind !== 'name' && kind !== 'string') return text
  const quote = text.at(-1) as string
  return quote === ']'
    ? text.slice(1, -1)
    : text
        .slice(1, -1)
        .split(quote + quote)
        .join(quote)
}

/** Evaluates the constants that sqlite3 writes. Returns undefined for any other expression. */
export function sqliteValueOf(tokens: readonly DumpToken[], depth = 0): SqliteValue | undefined {
  const [first, second] = tokens
  if (first === undefined || depth > 4) return undefined
  if (tokens.length === 1) return constantOf(first, '')
  if (tokens.length === 2 && (first.word === '-' || first.word === '+') && second?.kind !== 'string')
    return constantOf(second as DumpToken, first.word === '-' ? '-' : '')
  const open = first.word === '(' ? 0 : 1
  const { items, end } = listAt(tokens, open)
  if (tokens[open]?.word !== '(' || end !== tokens.length) return undefined
  const values = items.map((item) => sqliteValueOf(item, depth + 1))
  if (open === 0) return values.length === 1 ? values[0] : undefined
  if (values.some((value) => value == null)) return undefined
  const text = called(
    first.word,
    (values as PresentValue[]).map((value) => value.text),
  )
  return text === undefined ? undefined : { kind: 'text', text }
}

function constantOf(token: DumpToken, sign: string): SqliteValue | undefined {
  const { kind, text, word } = token
  if (kind === 'string')
    return text[0] === "'"
      ? { kind: 'text', text: unquoted(token) }
      : { kind: 'blob', text: text.slice(2, -1) }
  if (word === 'null') return null
  if (word === 'true' || word === 'false') return { kind: 'integer', text: word === 'true' ? '1' : '0' }
  if (word === 'inf') return { kind: 'real', text: `${sign}Infinity` }
  if (kind !== 'number') return undefined
  if (/^\d+$/.test(text)) return { kind: 'integer', text: sign + text }
  // sqlite3 prints 0.1 as 0.10000000000000000555. The shortest text of the same double is what was stored.
  const number = Number(sign + text)
  if (/^0x/i.test(text)) return { kind: 'integer', text: sign + BigInt(text) }
  return { kind: 'real', text: Object.is(number, -0) ? '-0.0' : `${number}`.replace(/^-?\d+$/, '$&.0') }
}

/** The functions with which sqlite3 writes control characters. */
function called(name: string, args: readonly string[]): string | undefined {
  const [text = '', from = '', to = ''] = args
  if (name === 'replace' && args.length === 3) return from === '' ? text : text.split(from).join(to)
  if (name === 'char' && args.every((code) => /^\d{1,5}$/.test(code)))
    return String.fromCodePoint(...args.map(Number))
  if (name !== 'unistr') return undefined
  return text.replace(
    /\\(?:\\|u?([\da-fA-F]{4})|(?:\+|U00)(0[\da-fA-F]{5}|10[\da-fA-F]{4}))/g,
    (all, short, long) => (all === '\\\\' ? '\\' : String.fromCodePoint(Number.parseInt(short ?? long, 16))),
  )
}

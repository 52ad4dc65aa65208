/** SQL templates: values are sent as parameters and never become part of the text. */
import { mayBeMilliseconds } from '../../protocol/milliseconds.ts'
import { bytesIn, losslessJson } from '../keys/entry.ts'
import { toHex } from '../link/bytes.ts'

/** A block comment may contain others, but only one level deep. */
const COMMENT = /--[^\n\r]*|\/\*(?:(?!\/\*).|\/\*(?:(?!\*\/).)*\*\/)*?\*\//
const QUOTED = /e'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|(\$(?:[a-z_]\w*)?\$).*?\1/
/** Comments, quoted strings and names, and words, which include parameters. */
const TOKEN = new RegExp(`${COMMENT.source}|${QUOTED.source}|[\\w$]+`, 'gis')
/** `\_` or `\%`, whose backslash JavaScript drops. */
const LOST_ESCAPE = /(?<!\\)(?:\\\\)*\\[_%]/

/** Unlike instanceof, this also identifies a statement from another copy of the package, such as the CommonJS one. */
const TAG = 'KvorumStatement'

interface CheckedTemplate {
  readonly parts: readonly string[]
  /** For each value whose `$n` would not be a token of its own: whether it is in quotes, or only next to a word. */
  readonly misplaced: ReadonlyMap<number, boolean>
}

const checkedTemplates = new WeakMap<TemplateStringsArray, CheckedTemplate>()

/** SQL text with parameters, built by `sql`. A statement can be nested in another's template. */
export class Statement {
  /** The text between the values, so there is one more part than values. */
  readonly #parts: string[]
  /** The values of `$1`, `$2` and so on. */
  readonly params: readonly unknown[]

  /** @internal */
  constructor(parts: readonly string[], values: readonly unknown[]) {
    const params: unknown[] = []
    this.#parts = [parts[0] as string]
    for (const [at, value] of values.entries()) {
      const isNested = value instanceof Statement
      const [first, ...others] = isNested ? value.#parts : ['', '']
      this.#parts[this.#parts.length - 1] += first as string
      for (const part of others) this.#parts.push(part)
      for (const param of isNested ? value.params : [value]) params.push(param)
      this.#parts[this.#parts.length - 1] += parts[at + 1] as string
    }
    this.params = params
  }

  /** @internal */
  get [Symbol.toStringTag](): string {
    return TAG
  }

  /** The SQL text, with `$1`, `$2` and so on in place of the values. */
  get text(): string {
    return this.#parts.map((part, at) => (at === 0 ? part : `$${at}${part}`)).join('')
  }
}

/**
 * Builds a statement from a tagged template. `sql.identifier('shop', 'items')` quotes a name safely. `sql.list(values)`
 * joins values or statements with commas, for `IN (…)` and `VALUES`.
 */
export function sql(template: TemplateStringsArray, ...values: readonly unknown[]): Statement {
  // Calling sql() with a concatenated string would look safe but allow SQL injection.
  if (!Array.isArray(template?.raw))
    throw new TypeError('sql is a template tag and cannot be called as a function')
  const { parts, misplaced } = checkedTemplates.get(template) ?? checkTemplate(template)
  for (const [at, isQuoted] of misplaced) {
    const value = values[at]
    // A nested statement brings its own spaces, and may be part of a name.
    if (!(value instanceof Statement) || (isQuoted && value.params.length > 0))
      throw new TypeError(
        `Value ${at + 1} of the SQL template is inside quotes or touches a word, so it would be ignored`,
      )
  }
  return new Statement(parts, values)
}

function checkTemplate(template: TemplateStringsArray): CheckedTemplate {
  const parts = [...template]
  const written = template.raw.join('_').replace(TOKEN, (token) => (isComment(token) ? '' : token))
  // The part with an invalid escape is undefined.
  if (parts.some((part) => part === undefined) || LOST_ESCAPE.test(written))
    throw new TypeError('JavaScript would drop a backslash from this SQL template: write it twice')
  // With a letter in its place, each value is part of a token.
  const text = parts.join('_')
  const misplaced = new Map<number, boolean>()
  let index = 0
  let offset = (parts[0] as string).length
  for (const { 0: token, index: start } of text.matchAll(TOKEN)) {
    const end = start + token.length
    for (; index < parts.length - 1 && offset < end; offset += 1 + (parts[++index] as string).length) {
      const isQuoted = /[^\w$]/.test(token)
      const neighbors = `${parts[index]?.slice(-1)}${parts[index + 1]?.slice(0, 1)}`
      if (!isComment(token) && (isQuoted || /[\w$]/.test(neighbors))) misplaced.set(index, isQuoted)
    }
    // A comment at the end of a nested statement must not hide what follows it.
    if (end === text.length && token.startsWith('--')) parts[parts.length - 1] += '\n'
  }
  const checked = { parts, misplaced }
  checkedTemplates.set(template, checked)
  return checked
}

function isComment(token: string): boolean {
  return token.startsWith('--') || token.startsWith('/*')
}

sql.identifier = (...names: readonly string[]): Statement =>
  new Statement([names.map((name) => `"${name.replaceAll('"', '""')}"`).join('.')], [])

sql.list = (values: readonly unknown[]): Statement =>
  new Statement(['', ...values.map((_, at) => (at === values.length - 1 ? '' : ', '))], values)

/** A statement, or SQL text with optional parameters. */
export type Query = string | { readonly text: string; readonly params?: readonly unknown[] }

export interface QueryParts {
  readonly text: string
  /** A JSON array. */
  readonly params: string
  /** One of the parameters may be a time in milliseconds. */
  readonly hasMilliseconds?: boolean
}

export function partsOf(query: Query, dialect?: string): QueryParts {
  const { text, params = [] } = typeof query === 'string' ? { text: query } : query
  return {
    text,
    params: `[${Array.from(params, dialect === 'postgres' ? postgresJson : paramJson).join(',')}]`,
    // In `postgres`, no number is a timestamp.
    hasMilliseconds: dialect !== 'postgres' && params.some(mayBeMilliseconds),
  }
}

/** Replaces each `$n` outside of quotes and comments with the nth of `texts`. */
export function replaceParameters(text: string, texts: readonly string[]): string {
  return text.replace(TOKEN, (token) => (/^\$\d+$/.test(token) && texts[Number(token.slice(1)) - 1]) || token)
}

function paramJson(value: unknown): string {
  if (typeof value === 'string' || Number.isFinite(value)) return JSON.stringify(value)
  if (value === undefined) throw new TypeError('Cannot use undefined as a SQL parameter: use null for NULL')
  if (typeof value === 'number') return `"${value}"`
  if (value instanceof Float32Array) return losslessJson([...value])
  if (value instanceof Date) return `"${timestampText(value)}"`
  const bytes = bytesIn(value)
  return bytes === undefined ? itemJson(value) : `"\\\\x${toHex(bytes)}"`
}

/** An array may be a SQL array there, whose elements have the text form of parameters where JSON has none. */
function postgresJson(value: unknown): string {
  if (!Array.isArray(value)) return paramJson(value)
  return `[${Array.from(value, (item = null) => paramJson(item)).join(',')}]`
}

/** An array can be the list of `= ANY(…)`, so its items are checked like parameters. Undefined is null there. */
function itemJson(value: unknown = null): string {
  if (typeof value === 'bigint') return String(value)
  const tag = {}.toString.call(value).slice('[object '.length, -1)
  if (tag === TAG)
    throw new TypeError(
      'Cannot use a statement as a SQL parameter: put it in a template of the same copy of kvorum',
    )
  if (Array.isArray(value)) return `[${Array.from(value, itemJson).join(',')}]`
  const json = losslessJson(value)
  if (value instanceof Blob)
    throw new TypeError(
      'Cannot use a Blob here: only a single statement outside a transaction can upload a file',
    )
  // Iterators and the like have no properties for JSON to keep.
  if (json === '{}' && tag !== 'Object') throw new TypeError(`Cannot use a ${tag} as a SQL parameter`)
  return json
}

/** SQL has no signed years, and the year before 1 is 1 BC. */
function timestampText(date: Date): string {
  const year = date.getUTCFullYear()
  const rest = date.toISOString().slice(-'-01-01T00:00:00.000Z'.length)
  return `${String(year > 0 ? year : 1 - year).padStart(4, '0')}${rest}${year > 0 ? '' : ' BC'}`
}

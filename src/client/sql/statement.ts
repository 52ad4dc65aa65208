/** SQL templates: values are sent as parameters and never become part of the text. */
import { bytesIn, losslessJson } from '../keys/entry.ts'
import { toHex } from '../link/bytes.ts'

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
  return new Statement(template, values)
}

sql.identifier = (...names: readonly string[]): Statement =>
  new Statement([names.map((name) => `"${name.replaceAll('"', '""')}"`).join('.')], [])

sql.list = (values: readonly unknown[]): Statement =>
  new Statement(['', ...values.map((_, at) => (at === values.length - 1 ? '' : ', '))], values)

/** A statement, or SQL text with optional parameters. */
export type Query = string | { readonly text: string; readonly params?: readonly unknown[] }

/** Returns the query's text, and its parameters as a JSON array. */
export function partsOf(query: Query): { readonly text: string; readonly params: string } {
  const { text, params = [] } = typeof query === 'string' ? { text: query } : query
  return { text, params: `[${params.map(paramJson).join(',')}]` }
}

function paramJson(value: unknown): string {
  if (typeof value === 'bigint') return String(value)
  if (typeof value === 'number' && !Number.isFinite(value)) return `"${value}"`
  if (value instanceof Float32Array) return losslessJson([...value])
  if (value instanceof Date) return `"${value.toISOString()}"`
  if (value === undefined) throw new TypeError('Cannot use undefined as a SQL parameter: use null for NULL')
  const bytes = bytesIn(value)
  return bytes === undefined ? losslessJson(value) : `"\\\\x${toHex(bytes)}"`
}

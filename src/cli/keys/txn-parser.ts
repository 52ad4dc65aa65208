/**
 * Parser that turns `kvorum txn` input into the body of /v1/txn. The etcdctl syntax has three sections, each ended by
 * an empty line: compares, success requests and failure requests. Every error names its line.
 */
import { splitInline } from '../../frontends/resp/inline.ts'
import { type CliError, usageError } from '../../remote/cli-error.ts'
import { bytesJson } from '../output/json.ts'

export interface ParsedTransaction {
  readonly body: string
  /** True if neither branch writes. */
  readonly isRead: boolean
  /** The input line of each element, keyed by its path in a node's error messages, such as 'then[0]'. */
  readonly lines: ReadonlyMap<string, number>
}

const PARTS = ['compare', 'then', 'else'] as const
export type TxnSection = (typeof PARTS)[number]

/** etcdctl's names for compare targets. */
const TARGETS = new Map([
  ...['value', 'val'].map((name) => [name, 'value'] as const),
  ...['version', 'ver'].map((name) => [name, 'version'] as const),
  ...['mod', 'm'].map((name) => [name, 'revision'] as const),
  ...['create', 'c'].map((name) => [name, 'create_revision'] as const),
])
/** Matches raw bytes, so it avoids \s, which would take the second byte of 'à' for a space. */
const COMPARE = /^[ \t]*(\w+)\([ \t]*("(?:[^"\\]|\\.)*"|[^"() \t]+)[ \t]*\)[ \t]*(!=|==?|<|>)(.*)$/s
const JSON_TOKEN = /"(?:[^"\\]+|\\.)*"|[{}[\]\n]/g

/** Parses etcdctl syntax line by line. A rejected line has no effect and can be entered again. */
export class EtcdctlParser {
  readonly #parts: Record<TxnSection, object[]> = { compare: [], then: [], else: [] }
  readonly #lines = new Map<string, number>()
  #at = 0
  #line = 0

  /** The section that the next line belongs to, or null after the last one. */
  get part(): TxnSection | null {
    return PARTS[this.#at] ?? null
  }

  get text(): ParsedTransaction {
    return { body: JSON.stringify(this.#parts), isRead: onlyReads(this.#parts), lines: this.#lines }
  }

  add(line: Buffer): void {
    const { part } = this
    this.#line++
    if (line.toString().trim() === '') return void this.#at++
    if (part === null)
      throw this.#syntaxError('unexpected input after the third empty line, which ends the transaction')
    const element = part === 'compare' ? this.#compare(line) : this.#operation(line)
    this.#lines.set(`${part}[${this.#parts[part].push(element) - 1}]`, this.#line)
  }

  #compare(line: Buffer): object {
    const [, name = '', keyText = '', sign = '', rest = ''] = COMPARE.exec(line.toString('latin1')) ?? []
    const target = TARGETS.get(name)
    if (target === undefined) {
      const remedy = 'value("key") = "text"; end the comparisons with an empty line, even if there are none'
      throw this.#syntaxError('expected a comparison of value, version, mod or create', remedy)
    }
    const [key, expected, ...more] = this.#words(Buffer.from(`${keyText} ${rest}`, 'latin1'))
    if (key === undefined || expected === undefined || more.length > 0)
      throw this.#syntaxError(`expected one value after ${sign}`)
    const compare = { ...bytesJson('key', key), operator: sign === '==' ? '=' : sign }
    if (target === 'value') return { ...compare, ...bytesJson('value', expected) }
    if (!/^\d{1,15}$/.test(expected.toString()))
      throw this.#syntaxError(`${name} must be compared with an integer`)
    return { ...compare, [target]: Number(expected.toString()) }
  }

  #operation(line: Buffer): object {
    const [name, ...words] = this.#words(line)
    const operation = String(name).toLowerCase()
    const dashes = words.findIndex((word) => word.toString() === '--')
    const isOption = (word: Buffer, at: number): boolean =>
      (dashes < 0 || at <= dashes) && word.toString().startsWith('--')
    const options = words.filter((word, at) => isOption(word, at) && at !== dashes).map(String)
    const [key, value, ...more] = words.filter((word, at) => !isOption(word, at))
    const isPut = operation === 'put' || operation === 'set'
    const unknown = options.find((option) => !isPut || !option.startsWith('--ttl='))
    if (unknown !== undefined)
      throw this.#syntaxError(`unknown option ${unknown}; the only option is --ttl=SECONDS, for put`)
    if (key !== undefined && value !== undefined && isPut && more.length === 0) {
      const ttl = options.at(-1)?.slice('--ttl='.length)
      return { op: 'set', ...bytesJson('key', key), ...bytesJson('value', value), ttl }
    }
    if (key !== undefined && value === undefined && ['get', 'del', 'delete'].includes(operation))
      return { op: operation === 'get' ? 'get' : 'delete', ...bytesJson('key', key) }
    throw this.#syntaxError('expected get KEY, put KEY VALUE or del KEY')
  }

  #words(line: Buffer): Buffer[] {
    const words = splitInline(line)
    if (words === null) throw this.#syntaxError('unterminated quoted string')
    return words
  }

  #syntaxError(what: string, remedy = ''): CliError {
    return usageError(`line ${this.#line}: ${what}`, remedy)
  }
}

/** Parses the whole contents of a file or pipe, in either syntax. */
export function parseTransaction(input: Buffer): ParsedTransaction {
  const text = input.toString('latin1')
  if (text.trim() === '') throw usageError('There is no transaction on standard input', 'kvorum help txn')
  if (text.trimStart().startsWith('{')) return parseJson(input)
  const parser = new EtcdctlParser()
  for (const line of text.split(/\r?\n/)) parser.add(Buffer.from(line, 'latin1'))
  return parser.text
}

/** JSON is sent unchanged. The node validates its fields. */
function parseJson(input: Buffer): ParsedTransaction {
  const body = input.toString()
  if (!Buffer.from(body).equals(input))
    throw usageError('JSON must be UTF-8', 'use key_base64 and value_base64 for binary data')
  try {
    return { body, isRead: onlyReads(JSON.parse(body)), lines: linesOfElements(body) }
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    throw usageError(`line ${lineOfSyntaxError(body)}: invalid JSON`)
  }
}

/** JSON.parse() gives no position for some errors, so search for the fewest lines that are already invalid. */
function lineOfSyntaxError(text: string): number {
  const lines = text.trimEnd().split('\n')
  let [least, most] = [1, lines.length]
  while (least < most) {
    const middle = Math.floor((least + most) / 2)
    if (isJsonPrefix(`${lines.slice(0, middle).join('\n')}\n`)) least = middle + 1
    else most = middle
  }
  return least
}

function isJsonPrefix(prefix: string): boolean {
  try {
    JSON.parse(prefix)
    return true
  } catch (error) {
    const { message } = error as SyntaxError
    const position = /at position (\d+)( \(.*\))?$/.exec(message)?.[1]
    return position === undefined ? message.startsWith('Unexpected end') : Number(position) >= prefix.length
  }
}

function linesOfElements(json: string): Map<string, number> {
  const lines = new Map<string, number>()
  let [line, depth, index, part] = [1, 0, 0, '']
  for (const [token] of json.matchAll(JSON_TOKEN)) {
    if (token === '\n') line++
    else if (token === '}' || token === ']') depth--
    else if (token === '{' || token === '[') {
      if (depth++ === 2) lines.set(`${part}[${index++}]`, line)
    } else if (depth === 1) [part, index] = [token.slice(1, -1), 0]
  }
  return lines
}

function onlyReads(parts: Partial<Record<TxnSection, unknown>>): boolean {
  return [parts.then ?? [], parts.else ?? []]
    .flat()
    .every((one) => (one as { op?: unknown } | null)?.op === 'get')
}

/**
 * Grammar of the clauses of SQL/JSON (P30). The names of its functions are not reserved, so calls.ts reads their
 * arguments like any others, and asks this file for the keywords between and after them.
 */

import { TEXT } from './lexer.ts'
import type { ExpressionSyntax, JsonBehavior, JsonClauses, JsonTableColumn } from './query-syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { parseType } from './types.ts'

type Clauses = { -readonly [Name in keyof JsonClauses]: JsonClauses[Name] }
type Clause = (reader: TokenReader, clauses: Clauses, args: ExpressionSyntax[]) => void

function takeFormat(reader: TokenReader): boolean {
  if (!reader.takeAll('format json')) return false
  if (reader.take('encoding') && !reader.take('utf8')) reader.unsupported('a JSON encoding other than UTF8')
  return true
}

const argumentFormat: Clause = (reader, clauses, args) => {
  if (!takeFormat(reader)) return
  clauses.formatted ??= []
  ;(clauses.formatted as number[]).push(args.length - 1)
}

const onNull: Clause = (reader, clauses) => {
  for (const word of ['null', 'absent'] as const) {
    if (!reader.takeAll(`${word} on null`)) continue
    clauses.onNull = word
    return
  }
}

const uniqueKeys: Clause = (reader, clauses) => {
  if (!reader.takeAll('with unique') && !reader.takeAll('without unique')) return
  clauses.hasUniqueKeys = reader.peek(-2) === 'with'
  reader.take('keys')
}

const typeAndFormat: Clause = (reader, clauses) => {
  clauses.type = parseType(reader)
  if (takeFormat(reader)) clauses.isFormatted = true
}

const returning: Clause = (reader, clauses, args) => {
  if (reader.take('returning')) typeAndFormat(reader, clauses, args)
}

const passing: Clause = (reader, clauses, args) => {
  if (!reader.take('passing')) return
  const names: string[] = []
  do {
    args.push(reader.expression())
    argumentFormat(reader, clauses, args)
    reader.expect('as')
    names.push(reader.anyName('a variable name').text)
    reader.targets(names, 'PASSING clauses')
  } while (reader.take(','))
  clauses.passing = names
}

const wrapperAndQuotes: Clause = (reader, clauses) => {
  if (reader.take('without')) clauses.wrapper = 'none'
  else if (reader.take('with')) {
    clauses.wrapper = reader.take('conditional') ? 'conditional' : 'unconditional'
    if (clauses.wrapper === 'unconditional') reader.take('unconditional')
  }
  if (clauses.wrapper !== undefined) {
    reader.take('array')
    reader.expect('wrapper')
  }
  if (reader.peek() !== 'quotes') return
  clauses.quotes = reader.expectOne(['keep', 'omit']) as 'keep' | 'omit'
  if (clauses.quotes === 'omit' && (clauses.wrapper ?? 'none') !== 'none')
    reader.fail('SQL/JSON QUOTES behavior must not be specified when WITH WRAPPER is used')
  reader.advance()
  reader.takeAll('on scalar string')
}

function parseBehavior(reader: TokenReader): JsonBehavior | null {
  const { at, word } = reader
  if (reader.take('default')) return { action: 'default', value: reader.expression(), at }
  if (reader.takeAll('empty object')) return { action: 'empty object', at }
  if (reader.takeAll('empty array') || reader.take('empty')) return { action: 'empty array', at }
  const action = (['error', 'null', 'true', 'false', 'unknown'] as const).find((each) => each === word)
  if (action !== undefined) reader.advance()
  return action === undefined ? null : { action, at }
}

/** … ON EMPTY and … ON ERROR. `actions` are those that the function allows. */
function behaviors(actions: readonly JsonBehavior['action'][], events: readonly string[]): Clause {
  return (reader, clauses) => {
    for (let left = events; left.length > 0;) {
      const behavior = parseBehavior(reader)
      if (behavior === null) return
      reader.expect('on')
      if (!actions.includes(behavior.action))
        reader.fail(`only ${actions.join(', ').toUpperCase()} are allowed here`)
      const event = reader.expectOne(left)
      clauses[event === 'empty' ? 'onEmpty' : 'onError'] = behavior
      left = left.slice(left.indexOf(event) + 1)
    }
  }
}

const existsBehavior = behaviors(['error', 'true', 'false', 'unknown'], ['error'])
const valueBehaviors = behaviors(['error', 'null', 'default'], ['empty', 'error'])
const queryBehaviors = behaviors(
  ['error', 'null', 'empty array', 'empty object', 'default'],
  ['empty', 'error'],
)

const pathName: Clause = (reader, clauses) => {
  if (reader.take('as')) clauses.pathName = reader.name('a path name')
}

function parseColumns(reader: TokenReader): readonly JsonTableColumn[] {
  const columns: JsonTableColumn[] = []
  reader.enter()
  reader.expect('columns')
  reader.expect('(')
  do {
    columns.push(parseColumn(reader))
    reader.targets(columns, 'COLUMNS clauses')
  } while (reader.take(','))
  reader.expect(')')
  reader.leave()
  return columns
}

function parseColumn(reader: TokenReader): JsonTableColumn {
  const json: Clauses = {}
  if (reader.is('nested') && (reader.peek() === 'path' || reader.kindAt() === TEXT)) {
    reader.advance()
    reader.take('path')
    const path = reader.quoted('a JSON path')
    pathName(reader, json, [])
    return { form: 'nested', path, json: { ...json, tableColumns: parseColumns(reader) } }
  }
  const name = reader.name('a column name')
  if (reader.takeAll('for ordinality')) return { form: 'ordinality', name }
  typeAndFormat(reader, json, [])
  const form = !json.isFormatted && reader.take('exists') ? 'exists' : 'value'
  const path = reader.take('path') ? reader.quoted('a JSON path') : `$.${JSON.stringify(name.text)}`
  for (const clause of form === 'exists' ? [existsBehavior] : [wrapperAndQuotes, queryBehaviors])
    clause(reader, json, [])
  return { form, name, path, json }
}

const tableColumns: Clause = (reader, clauses, args) => {
  if (Object.keys(clauses).length === 0 && !reader.is('columns')) return
  clauses.tableColumns = parseColumns(reader)
  behaviors(['error', 'empty array'], ['error'])(reader, clauses, args)
}

/** What can follow the arguments of each function, in order. */
const LAST_CLAUSES: ReadonlyMap<string, readonly Clause[]> = new Map([
  ['json', [uniqueKeys]],
  ['json_array', [onNull, returning]],
  ['json_arrayagg', [onNull, returning]],
  ['json_exists', [passing, existsBehavior]],
  ['json_object', [onNull, uniqueKeys, returning]],
  ['json_objectagg', [onNull, uniqueKeys, returning]],
  ['json_query', [passing, returning, wrapperAndQuotes, queryBehaviors]],
  ['json_serialize', [returning]],
  ['json_table', [pathName, passing, tableColumns]],
  ['json_value', [passing, returning, valueBehaviors]],
])

/** Collects the clauses of one call. */
export class JsonCallReader {
  readonly #reader: TokenReader
  readonly #name: string
  readonly #clauses: Clauses = {}
  #pairs = 0

  private constructor(reader: TokenReader, name: string) {
    this.#reader = reader
    this.#name = name
  }

  /** Null unless the name that is next can begin an SQL/JSON function. */
  static at(reader: TokenReader, schema: string): JsonCallReader | null {
    const isJson = reader.dialect === 'postgres' && schema === '' && LAST_CLAUSES.has(reader.word)
    return isJson ? new JsonCallReader(reader, reader.word) : null
  }

  /** Returns the arguments of the forms that have no list, and otherwise null. */
  withoutList(): ExpressionSyntax[] | null {
    const reader = this.#reader
    const { at } = reader
    if (reader.is('returning')) return []
    if (
      this.#name !== 'json_array' ||
      !(
        reader.is('select') ||
        reader.is('with') ||
        reader.is('table') ||
        (reader.is('values') && reader.peek() === '(')
      )
    )
      return null
    this.#clauses.isQuery = true
    return [{ kind: 'array query', query: reader.grammar.query(reader), at }]
  }

  /** Follows each item of the list, which is the last of `args`. A key gets its value here. */
  afterItem(args: ExpressionSyntax[]): void {
    const reader = this.#reader
    if (this.#name.startsWith('json_object')) {
      if (!reader.take(':') && !reader.take('value')) return
      args.push(reader.expression())
      this.#pairs++
    }
    argumentFormat(reader, this.#clauses, args)
  }

  /** Reads up to the closing parenthesis. Returns null if the call has no keyword. */
  finish(
    given: readonly ExpressionSyntax[],
  ): { readonly args: readonly ExpressionSyntax[]; readonly json: JsonClauses } | null {
    const [reader, json, args] = [this.#reader, this.#clauses, [...given]]
    for (const clause of LAST_CLAUSES.get(this.#name) ?? []) clause(reader, json, args)
    if (this.#pairs === 0 && Object.keys(json).length === 0) return null
    if (this.#name.startsWith('json_object') && args.length !== 2 * this.#pairs)
      reader.fail('each key needs a colon or VALUE, and a value')
    return { args, json }
  }
}

/** Called after IS [NOT] JSON. */
export function parseJsonPredicate(reader: TokenReader): JsonClauses {
  const clauses: Clauses = {}
  const item = (['object', 'array', 'scalar'] as const).find((word) => reader.take(word))
  if (item === undefined) reader.take('value')
  else clauses.item = item
  uniqueKeys(reader, clauses, [])
  return clauses
}

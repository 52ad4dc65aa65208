/**
 * Grammar of CREATE SCHEMA with elements. It becomes a DO block that runs each element as a statement, with the new
 * schema first on the search path. Each is thus authorized and audited as usual, and all commit together.
 */

import { SqlFailure } from '../errors/failure.ts'
import { printName } from '../names/print-name.ts'
import { END } from './lexer.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** The order in which PostgreSQL runs them. */
const KINDS = ['sequence', 'table', 'view', 'index', 'trigger', 'grant']
const RELATIONS = KINDS.slice(0, 3)
const MODIFIERS = ['or', 'replace', 'unique', 'unlogged', 'recursive', 'constraint']
/** After these, CREATE and GRANT start no element. */
const CONTINUING = ['with', 'grant', 'as', ',', '.']

export function isElementNext(reader: TokenReader): boolean {
  return reader.is('create') || reader.is('grant')
}

/** The statement starts at `at`. `owner` is the text after AUTHORIZATION, or ''. */
export function parseSchemaElements(
  reader: TokenReader,
  schema: string,
  owner: string,
  at: number,
): StatementSyntax {
  const create = reader.between(at, reader.at - 1)
  const elements: { readonly order: number; readonly texts: readonly string[] }[] = []
  while (isElementNext(reader)) {
    elements.push(parseElement(reader, schema, owner))
    reader.targets(elements, 'CREATE SCHEMA')
  }
  const run = (text: string): string => `EXECUTE ${stringOf(text)};`
  const body = [
    "DECLARE path text := pg_catalog.current_setting('search_path'); BEGIN",
    run(create),
    `PERFORM pg_catalog.set_config('search_path', pg_catalog.concat_ws(', ', ${stringOf(printName(schema))}, nullif(path, '')), true);`,
    ...elements.sort((a, b) => a.order - b.order).flatMap(({ texts }) => texts.map(run)),
    "PERFORM pg_catalog.set_config('search_path', path, true); END",
  ]
  return { kind: 'do', body: body.join('\n'), tag: 'CREATE SCHEMA', at }
}

function parseElement(
  reader: TokenReader,
  schema: string,
  owner: string,
): { readonly order: number; readonly texts: readonly string[] } {
  const first = reader.at
  const isCreate = reader.take('create')
  while (isCreate && MODIFIERS.includes(reader.word)) reader.advance()
  const kind = reader.expectOne(isCreate ? KINDS.slice(0, -1) : ['grant'])
  const after: string[] = []
  let previous = kind
  if (RELATIONS.includes(kind)) {
    reader.takeAll('if not exists')
    const { namespace, name, at } = reader.qualified()
    if (namespace !== '' && namespace !== schema)
      throw new SqlFailure('ELEMENT_OF_OTHER_SCHEMA', [namespace, schema], at)
    if (owner !== '') after.push(`ALTER ${kind} ${printName(schema)}.${printName(name)} OWNER TO ${owner}`)
  }
  for (; reader.kind !== END && !reader.isEnd(); reader.advance()) {
    if (isElementNext(reader) && !CONTINUING.includes(previous)) break
    previous = reader.word
  }
  return { order: KINDS.indexOf(kind), texts: [reader.between(first, reader.at - 1), ...after] }
}

function stringOf(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

/** DumpCaveats: how a restored dump of PostgreSQL would behave differently, although all its statements succeed. */
import { POSTGRES_VERSIONS } from '../../protocol/postgres-versions.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { callableNames } from '../../sql/functions/function-table.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { ExpressionSyntax } from '../../sql/parser/query-syntax.ts'
import type { CreateRoutineSyntax } from '../../sql/parser/routine-syntax.ts'
import { typesNamedIn, walkSyntax } from '../../sql/parser/walk.ts'
import { parseProgram } from '../../sql/plpgsql/parse-program.ts'
import { dialectOf } from '../../sql/printer/object-ddl.ts'
import { catalogName } from '../../sql/types/postgres/type-names.ts'
import type { ClusterLink } from '../cluster-link.ts'
import { runSql } from '../tables/sql-requests.ts'
import type { TransferTask } from '../task.ts'
import type { DumpStatement } from './dump-records.ts'
import { DUMPED_NAME } from './postgres-survey.ts'

const SOURCE_VERSION = /^-- Dumped from database version (\d+)/
const CREATE_DATABASE = new RegExp(`^CREATE DATABASE (${DUMPED_NAME})`)
const TEXT_COLUMN = /^CREATE (?:UNLOGGED )?TABLE .*\s"?(?:text|character|public\.citext)\b/s
const QUOTED_ROUTINE = /^CREATE (?:OR REPLACE )?(?:FUNCTION|PROCEDURE) .*\bAS [$']/s
const BYTE_ORDER = /^(?:C|POSIX|C\.utf-?8)$/i
const OBJECT_NAMES = `SELECT proname::text FROM pg_proc UNION SELECT typname::text FROM pg_type`

export class DumpCaveats {
  #version = 0
  /** The databases that get tables, each with whether one has a column of text. */
  readonly #databases = new Map<string, boolean>()
  /** The names of those that the dump creates, as SQL text. */
  readonly #created = new Set<string>()
  readonly #routines: DumpStatement[] = []

  /** `destination` is the name that the database of a dump made with --create gets instead of its own. */
  constructor(destination: string | undefined) {
    if (destination !== undefined) this.#created.add(quoteName(destination))
  }

  noteComment(line: string): void {
    this.#version = Number(SOURCE_VERSION.exec(line)?.[1] ?? this.#version)
  }

  note(statement: DumpStatement): void {
    const { text, context } = statement
    const created = CREATE_DATABASE.exec(text)?.[1]
    if (created !== undefined) this.#created.add(created)
    if (/^CREATE (?:UNLOGGED )?TABLE /.test(text))
      this.#databases.set(context.database, this.#databases.get(context.database) || TEXT_COLUMN.test(text))
    if (QUOTED_ROUTINE.test(text)) this.#routines.push(statement)
  }

  /** Says at once what the user may want to change before the tables exist. */
  async announce({ link, listener }: TransferTask): Promise<void> {
    const [usual] = POSTGRES_VERSIONS
    const nearest = POSTGRES_VERSIONS.findLast((version) => version <= this.#version) ?? usual
    for (const [database, hasText] of this.#databases) {
      const name = quoteName(database)
      // The default database has no settings of its own.
      const owner = database === DEFAULT_DATABASE ? 'ROLE ALL' : `DATABASE ${name}`
      if (nearest > usual)
        listener.note(
          `warning: The source is PostgreSQL ${this.#version}, but Kvorum reports version ${usual} by default. ` +
            `After the import, run: ALTER ${owner} SET postgres_version = ${nearest}`,
        )
      if (!hasText || this.#created.has(name) || this.#created.has(`"${database}"`)) continue
      const [locale = ''] = await namesIn(link, database, "SELECT current_setting('lc_collate')")
      const emptied =
        database === DEFAULT_DATABASE
          ? `, or while ${name} is empty, run ALTER DATABASE ${name} LOCALE 'en_US.UTF-8'`
          : ''
      if (BYTE_ORDER.test(locale))
        listener.note(
          `warning: The dump does not record its locale, and the database ${name} sorts text by bytes, ` +
            `so "Zoe" precedes "apple". To keep the source's order, dump it with pg_dump --create${emptied}`,
        )
    }
  }

  /**
   * Warns of the routines that use what the restored database lacks, such as the functions of an extension that was
   * left out. A quoted body is resolved only when it runs, so creating it shows nothing.
   */
  async checkRoutines({ link, tally }: TransferTask): Promise<void> {
    for (const [database, routines] of Map.groupBy(this.#routines, ({ context }) => context.database)) {
      const existing = await namesIn(link, database, OBJECT_NAMES)
      const known = new Set([...existing, ...callableNames('postgres')])
      for (const { line, text } of routines) {
        const { name, used } = usesOf(text)
        const missing = [...used].filter((one) => !known.has(one)).sort()
        // The omission of a routine itself has been reported.
        if (missing.length > 0 && existing.includes(name))
          tally.warn(
            `Line ${line}: the routine ${name} will fail where it uses ${missing.join(', ')}, which Kvorum lacks or the import has left out`,
          )
      }
    }
  }
}

/** Returns no names if the query fails, as it does in a database that does not exist. */
async function namesIn(link: ClusterLink, database: string, sql: string): Promise<string[]> {
  const { results } = await runSql(link, { sql, ...dialectOf({ dialect: 'postgres', database }) }, 'read')
  return (results[0]?.rows ?? []).map(([name]) => `${name}`)
}

/** The name of the routine that a statement creates, and those of the functions and types in its body. */
function usesOf(text: string): { readonly name: string; readonly used: ReadonlySet<string> } {
  const used = new Set<string>()
  try {
    const routine = parse(text, 'postgres')[0]?.statement
    if (routine?.kind !== 'create routine') return { name: '', used }
    const body = bodyOf(routine)
    walkSyntax(body, null, (node) => {
      const call = node as ExpressionSyntax
      if (call.kind === 'call' && call.schema !== undefined && call.schema !== 'pg_temp') used.add(call.name)
      return null
    })
    for (const type of typesNamedIn(body)) if (!type.name.includes('serial')) used.add(catalogName(type))
    return { name: routine.name.name, used }
  } catch (error) {
    // The restore has reported unsupported syntax.
    if (error instanceof SqlFailure) return { name: '', used }
    throw error
  }
}

function bodyOf({ name, word, language, body, parameters, result, returnsSet }: CreateRoutineSyntax): object {
  if (language === 'sql') return parse(body, 'postgres')
  const type = result === null ? 'void' : 'name' in result ? result.name : ''
  const plain = type === 'trigger' || type === 'void' || type === 'record' ? type : 'value'
  const steps = parseProgram(body, {
    name: name.name,
    parameters: parameters.map((parameter) => ({ name: parameter.name, mayHaveFields: true })),
    returns: parameters.some(({ mode }) => /out|table/.test(mode ?? '')) ? 'outputs' : plain,
    returnsSet,
    isProcedure: word === 'procedure',
    hasPolymorphicResult: type.startsWith('any'),
  })
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value
}

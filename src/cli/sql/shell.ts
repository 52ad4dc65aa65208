/**
 * The interactive SQL shell: multi-line statements, history and completion. Ctrl-C cancels the query, not the shell.
 */
import { homedir } from 'node:os'
import { join } from 'node:path'
import { createInterface, type Interface } from 'node:readline'
import type { SqlApiResponse } from '../../remote/sql/response.ts'
import { StatementReader } from '../../remote/sql/statements.ts'
import { visibleText } from '../../remote/text-width.ts'
import { note, printError } from '../exit.ts'
import { promptedLines } from '../prompted-lines.ts'
import { loadHistory, saveHistory } from '../shell-history.ts'
import type { SqlConsole } from './console.ts'
import { metaNames } from './meta-commands.ts'
import type { SqlSession } from './session.ts'

const HISTORY_LINES = 500
/** Statements that contain passwords or storage credentials. */
const SECRET = /\b(?:password|credentials)\b/i
/** A line that cannot be joined with the next: it has a comment or an unterminated string. */
const OPEN_LINE = /--|^[^']*(?:'[^']*'[^']*)*'[^']*$/

export async function runSqlShell(console: SqlConsole): Promise<void> {
  await new SqlShell(console).interact()
}

class SqlShell {
  readonly #console: SqlConsole
  readonly #reader = new StatementReader()
  readonly #completion = new Completion()

  constructor(console: SqlConsole) {
    this.#console = console
  }

  async interact(): Promise<void> {
    const { session } = this.#console
    await this.#completion.reload(session)
    this.#console.onDone = (sql) => this.#completion.afterStatement(session, sql)
    this.#console.refresh = () => this.#completion.reload(session)
    const historyFile = join(homedir(), '.kvorum_sql_history')
    const history = loadHistory(historyFile)
    this.#console.history = history
    const lines = createInterface({
      input: process.stdin,
      output: process.stdout,
      history: [...history],
      historySize: HISTORY_LINES,
      removeHistoryDuplicates: true,
      completer: (line: string) => this.#completion.complete(line),
    })
    lines.on('history', (history) => {
      if (!this.#reader.isEmpty) joinNewest(history)
      this.#console.history = [...history]
      saveHistory(historyFile, history, SECRET)
    })
    lines.on('SIGINT', () => this.#interrupt(lines))
    note('End each statement with a semicolon. Type \\? for help.')
    for await (const line of promptedLines(lines, () => this.#prompt())) {
      if (await this.#take(line)) break
    }
  }

  #prompt(): string {
    const { host, dialect, schema, transaction } = this.#console.session
    const head = `${host} (${dialect}) ${visibleText(schema)}`
    // As in psql.
    const mark = transaction === null ? '' : transaction.status === 'open' ? '*' : '!'
    return this.#reader.isEmpty ? `${head}=${mark}> ` : `${' '.repeat(head.length)}-${mark}> `
  }

  /** Cancels the running query, or else discards the input. */
  #interrupt(lines: Interface): void {
    if (this.#console.session.cancel()) return
    this.#reader.clear()
    process.stdout.write('^C\n')
    // Clear the line and show the prompt again.
    lines.write(null, { ctrl: true, name: 'e' })
    lines.write(null, { ctrl: true, name: 'u' })
    lines.setPrompt(this.#prompt())
    lines.prompt()
  }

  /** Returns true to leave the shell. */
  async #take(line: string): Promise<boolean> {
    try {
      const outcome = await this.#console.takeLine(this.#reader, `${line}\n`)
      await this.#console.openTransaction(this.#reader)
      if (this.#reader.isEmpty) this.#reader.clear()
      return outcome === 'quit'
    } catch (error) {
      this.#reader.clear()
      printError(error)
      return false
    }
  }
}

/** Joins a multi-line statement into one history entry. `history` is ordered newest first. */
function joinNewest(history: string[]): void {
  const [line, before] = history
  if (line !== undefined && before !== undefined && !OPEN_LINE.test(before))
    history.splice(0, 2, `${before} ${line}`)
}

const KEYWORDS =
  'ADD ALL ALTER ANALYZE AND AS ASC AVG BEGIN BETWEEN BIGINT BOOLEAN BY CASE CAST CHECK COLUMN COMMIT CONFLICT ' +
  'COUNT CREATE CROSS CUBE DATE DECIMAL DEFAULT DELETE DESC DESCRIBE DISTINCT DO DOUBLE DROP ELSE END EXCEPT ' +
  'EXISTS EXPLAIN FALSE FILTER FLUSH FOLLOWING FROM FULL GROUP GROUPING HAVING IF ILIKE IN INDEX INNER INSERT ' +
  'INT INTERSECT INTERVAL INTO IS JOIN JSON KEY LATERAL LEFT LIKE LIMIT MAX MIN NAMESPACE NATURAL NOT NOTHING ' +
  'NULL OFFSET ON OR ORDER OUTER OVER PARTITION PRECEDING PRIMARY RECURSIVE RENAME RETURNING RIGHT ROLLBACK ' +
  'ROLLUP ROWS SELECT SET SETS SHARED SHOW STORAGE SUM TABLE TABLES TEXT THEN TIMESTAMP TO TRUE TRUNCATE ' +
  'UNBOUNDED UNION UNIQUE UPDATE USE USING UUID VALUES WHEN WHERE WINDOW WITH'
const NAMES =
  'SELECT table_schema, table_name, column_name FROM information_schema.columns ORDER BY table_schema, table_name'
/** Statements that may change the schema. */
const SCHEMA_CHANGE = /^\s*(?:create|drop|alter|use|begin|commit|end)\b/i
/** The last word of a line, including a namespace qualifier. */
const LAST_WORD = /[\w.\\?]*$/

/** Tab completion: keywords, and schema names as of the last reload. */
class Completion {
  readonly #keywords = KEYWORDS.split(' ')
  #names: readonly string[] = []

  /** Errors are ignored, because the next statement will report them. */
  async reload(session: SqlSession): Promise<void> {
    try {
      this.#names = namesIn((await session.ask(NAMES)).answer, session.schema)
    } catch {
      this.#names = []
    }
  }

  async afterStatement(session: SqlSession, statement: string): Promise<void> {
    // The query would become part of an open transaction.
    if (SCHEMA_CHANGE.test(statement) && session.transaction === null) await this.reload(session)
  }

  /** A readline completer: returns the candidates for the last word, and that word. */
  complete(line: string): [string[], string] {
    const word = LAST_WORD.exec(line)?.[0] ?? ''
    if (word.startsWith('\\')) return [metaNames.filter((name) => name.startsWith(word)), word]
    if (word === '') return [[], word]
    const isLower = word !== word.toUpperCase()
    const keywords = this.#keywords.map((keyword) => (isLower ? keyword.toLowerCase() : keyword))
    const lowerWord = word.toLowerCase()
    const names = this.#names.filter((name) => name.toLowerCase().startsWith(lowerWord))
    return [[...keywords.filter((keyword) => keyword.startsWith(word)), ...names], word]
  }
}

/** Qualified table names, bare names for the current namespace, and column names. */
function namesIn({ results }: SqlApiResponse, namespace: string): readonly string[] {
  const names = new Set<string>()
  for (const row of results[0]?.rows ?? []) {
    const [space = '', table = '', column = ''] = row.map(String)
    if (space === namespace) names.add(table)
    names.add(`${space}.${table}`).add(column)
  }
  return [...names].filter((name) => /^[\w.]+$/.test(name)).sort()
}

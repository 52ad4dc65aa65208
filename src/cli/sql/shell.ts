/**
 * The interactive SQL shell: multi-line statements, history and completion. Ctrl-C cancels the query, not the shell.
 */
import { homedir } from 'node:os'
import { join } from 'node:path'
import { createInterface, type Interface } from 'node:readline'
import { note, printError } from '../exit.ts'
import { promptedLines } from '../prompted-lines.ts'
import { loadHistory, saveHistory } from '../shell-history.ts'
import { Completion } from './completion.ts'
import type { SqlConsole } from './console.ts'
import { StatementReader } from './statements.ts'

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
    note('SQL ends with a semicolon; \\? lists what else there is.')
    for await (const line of promptedLines(lines, () => this.#prompt())) {
      if (await this.#take(line)) break
    }
  }

  #prompt(): string {
    const { host, namespace } = this.#console.session
    return this.#reader.isEmpty
      ? `${host} ${namespace}=> `
      : `${' '.repeat(host.length + namespace.length)} -> `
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

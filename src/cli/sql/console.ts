/** The SQL console: reads lines from a terminal, a file or an argument, runs complete statements and prints results. */

import { createReadStream, fstatSync, statSync } from 'node:fs'
import { readFailure } from '../../lib/text-file.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { exitStatusOf, outcomeOf } from '../../remote/sql/response.ts'
import { type SqlChunk, StatementReader } from '../../remote/sql/statements.ts'
import { note } from '../exit.ts'
import { type MetaHost, type MetaOutcome, runMeta } from './meta-commands.ts'
import type { ResultPrinter } from './output.ts'
import type { RequestProgress } from './progress.ts'
import type { SqlSession } from './session.ts'
import { TextLines } from './text-lines.ts'

/** A pipe that is silent for this long in a transaction may be waiting for the results so far. */
const PAUSE_MS = 1_000
const CREATES_SCHEMA = /(?:^|;)\s*create\s+schema\b/i
const SCHEMA_HINT =
  "HINT: This is the classic dialect. For PostgreSQL's types and results, use \\dialect postgres or --dialect postgres."

export class SqlConsole implements MetaHost {
  readonly session: SqlSession
  readonly output: ResultPrinter
  readonly #progress: RequestProgress
  /** Called after each successful request. */
  onDone: (sql: string) => Promise<void> = async () => {}
  /** Set by the interactive shell, if there is one. */
  history: readonly string[] = []
  refresh: () => Promise<void> = async () => {}

  constructor(session: SqlSession, output: ResultPrinter, progress: RequestProgress) {
    this.session = session
    this.output = output
    this.#progress = progress
  }

  /** Returns the exit status. */
  run(sql: string, columns: readonly string[] = []): Promise<number> {
    return this.#run({ text: sql, line: 1 }, '', columns)
  }

  /** One request, or a backslash command. */
  async runCommand(text: string): Promise<number> {
    if (!text.trim().startsWith('\\')) return this.run(text)
    const outcome = await runMeta(this, text)
    return outcome === 'quit' ? exitCodes.ok : outcome
  }

  /** Stops at the first failed request. '-' is standard input. Throws CliError if the file cannot be read. */
  async runFile(path: string): Promise<number> {
    const input = path === '-' ? process.stdin : createReadStream(path)
    const text = new TextLines()
    input.pipe(text.stream)
    const failed = new Promise<never>((_resolve, reject) => input.once('error', reject))
    // The race below handles the error, unless the input has been read by then.
    failed.catch(() => {})
    try {
      return await Promise.race([this.#runLines(text, isFile(path)), failed])
    } catch (error) {
      if (error instanceof CliError) throw error
      throw usageError(`Cannot read ${path}: ${readFailure(error)}`)
    } finally {
      input.unpipe(text.stream).pause()
      text.stream.destroy()
    }
  }

  /** A transaction is sent as one request if possible, because that takes no locks and is retried after conflicts. */
  async #runLines(text: TextLines, isComplete: boolean): Promise<number> {
    const reader = new StatementReader()
    let done = 0
    const lines = text.lines()[Symbol.asyncIterator]()
    for (;;) {
      const next = lines.next()
      if (!isComplete && reader.isInTransaction && (await isPaused(next))) {
        const status = await this.openTransaction(reader)
        if (status !== exitCodes.ok) return status
      }
      const { done: isOver, value: line } = await next
      if (isOver) break
      const outcome = await this.takeLine(reader, line, () => `${done++} completed, `)
      if (outcome === 'quit') return exitCodes.ok
      if (outcome !== exitCodes.ok) return outcome
    }
    if (text.problem !== null) throw text.problem
    const rest = reader.rest()
    return rest === null ? exitCodes.ok : this.#run(rest)
  }

  /** Adds a line, including its terminator, and runs the requests that it completes until one fails. */
  async takeLine(reader: StatementReader, line: string, before = () => ''): Promise<MetaOutcome> {
    if (/^\s*(?:\\|(?:quit|exit)\b)/i.test(line)) {
      const status = await this.openTransaction(reader)
      if (status !== exitCodes.ok) return status
    }
    if (reader.isEmpty) {
      if (/^\s*(?:quit|exit)\s*;?\s*$/i.test(line)) return 'quit'
      if (/^\s*help\s*;?\s*$/i.test(line)) return runMeta(this, '\\help')
      if (line.trim().startsWith('\\')) return runMeta(this, line)
    }
    return this.#runAll(reader.add(line), before)
  }

  /** Runs the unfinished transaction that `reader` has, if any, and keeps it open. Returns the exit status. */
  async openTransaction(reader: StatementReader): Promise<number> {
    return reader.isInTransaction ? this.#runAll(reader.split(), () => '') : exitCodes.ok
  }

  async #runAll(chunks: readonly SqlChunk[], before: () => string): Promise<number> {
    for (const chunk of chunks) {
      const status = await this.#run(chunk, before())
      if (status !== exitCodes.ok) return status
    }
    return exitCodes.ok
  }

  async #run(chunk: SqlChunk, before = '', columns: readonly string[] = []): Promise<number> {
    const response = await this.#progress.during(before, this.session.ask(chunk.text, chunk.isOpening))
    if (!this.output.show(response, chunk, columns))
      return exitStatusOf(response.status, outcomeOf(response.answer.error, chunk.text))
    if (process.stderr.isTTY && this.session.dialect === 'classic' && CREATES_SCHEMA.test(chunk.text))
      note(SCHEMA_HINT)
    await this.onDone(chunk.text)
    return exitCodes.ok
  }
}

function isFile(path: string): boolean {
  return (path === '-' ? fstatSync(process.stdin.fd) : statSync(path)).isFile()
}

function isPaused(next: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(true), PAUSE_MS)
    const onInput = (): void => {
      clearTimeout(timer)
      resolve(false)
    }
    next.then(onInput, onInput)
  })
}

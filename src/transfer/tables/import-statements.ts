/** The import of a SQL file. Each statement is applied once, and consecutive INSERTs share a commit. */

import { limits } from '../../protocol/limits.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { BadInput, type RecordBatches } from '../bad-input.ts'
import { onScratchCopy, type PlannedStatement } from '../dry-run/scratch-copy.ts'
import { type InputLine, linesOf, textOf } from '../files/text.ts'
import type { ImportSink, Loader, SendResult } from '../loader.ts'
import type { ImportOptions } from '../options.ts'
import { amount } from '../summary.ts'
import type { TransferTask } from '../task.ts'
import { HAS_NUL } from './cell-reader.ts'
import { dialectOfFile } from './file-dialect.ts'
import { runSql, type SqlRefusal } from './sql-requests.ts'
import { StatementDryRun, valueRows } from './statement-dry-run.ts'
import {
  BYPASSED_POLICIES,
  type FileStatement,
  ROW_SECURITY,
  requestContext,
  statementsIn,
  withLine,
} from './statement-file.ts'
import { useStoredTimeZone } from './time-settings.ts'

const SHARED_STATEMENTS = 200
const SHARED_ROWS = 1_000
const SHARED_LENGTH = 128 * 1024

/** It calls `chunks` once more for a dry run, and once more if no flag names the dialect. */
export async function importStatements(
  task: TransferTask,
  loader: Loader,
  chunks: () => AsyncGenerator<Buffer>,
  options: ImportOptions,
): Promise<void> {
  const lines = (): RecordBatches<InputLine> => linesOf(textOf(chunks(), options.encoding))
  const timeZone = await useStoredTimeZone(task.link, DEFAULT_DATABASE)
  const dialect = options.dialect ?? (await dialectOfFile(lines(), timeZone, task.stop))
  if (options.dialect === undefined && dialect === 'postgres')
    task.listener.note('Reading the file as with --dialect postgres')
  const read = (): RecordBatches<FileStatement> => statementsIn(lines(), dialect)
  async function* statements(): AsyncGenerator<PlannedStatement> {
    for await (const batch of read())
      for (const one of batch)
        if (!(one instanceof BadInput))
          yield { ...one, kinds: one.parsed.map(({ statement }) => statement.kind) }
  }
  const unchecked = 'foreign keys, or duplicates between statements'
  return onScratchCopy(task, { statements, unchecked }, (own) => loadStatements(own, loader, read()))
}

async function loadStatements(
  task: TransferTask,
  loader: Loader,
  statements: RecordBatches<FileStatement>,
): Promise<void> {
  const sink = new StatementSink(task)
  try {
    await loader.load(statements, sink, task.stop)
  } catch (error) {
    const { line, count } = sink.last
    if (line === loader.next && !task.isDryRun && !task.isScratch) {
      task.tally.warn(
        `The import stopped within line ${line}, after running ${amount(count, 'statement')} on that line: remove what already ran before you resume`,
      )
    }
    throw error
  }
}

class StatementSink implements ImportSink<FileStatement> {
  readonly recordsMax = SHARED_STATEMENTS
  readonly #task: TransferTask
  readonly #dryRun: StatementDryRun
  /** The last line on which statements ran, and how many did. */
  last = { line: -1, count: 0 }

  constructor(task: TransferTask) {
    this.#task = task
    this.#dryRun = new StatementDryRun(task)
  }

  fitting(statements: readonly FileStatement[]): number {
    if (this.#task.isDryRun) return 1
    let [rows, length] = [0, 0]
    const end = statements.findIndex(({ parsed, params, text, context }) => {
      rows += (parsed.length === 1 && valueRows(parsed[0])?.length) || limits.sqlChangedRows
      length += text.length
      return (
        rows > SHARED_ROWS ||
        length > SHARED_LENGTH ||
        params.length > 0 ||
        context !== statements[0]?.context
      )
    })
    return end < 0 ? statements.length : Math.max(1, end)
  }

  async send(statements: readonly FileStatement[]): Promise<SendResult> {
    const first = statements[0] as FileStatement
    const refusal = await (this.#task.isDryRun ? this.#dryRun.refusalOf(first) : this.#run(statements))
    if (refusal === null) {
      this.#task.tally.written += statements.length
      for (const { position, text, params } of statements) {
        if ([text, ...params].some((part) => part?.includes('\0')))
          this.#task.tally.warn(`The file ${HAS_NUL}`, `line ${position}`)
        if (ROW_SECURITY.test(text)) this.#task.tally.warn(BYPASSED_POLICIES, `line ${position}`)
        this.last = { line: position, count: position === this.last.line ? this.last.count + 1 : 1 }
      }
      return { done: statements.length, refusal: null }
    }
    const message = withLine(refusal.message, first.position, refusal.line)
    return { done: 0, refusal: { message, remedy: refusal.hint }, of: 'any' }
  }

  async #run(statements: readonly FileStatement[]): Promise<SqlRefusal | null> {
    const { link, tally } = this.#task
    const { text, params, context, parsed, position } = statements[0] as FileStatement
    if (parsed[0]?.statement.kind === 'set') {
      tally.warn('SET has no effect on later statements', `line ${position}`)
    }
    const sql =
      statements.length === 1 ? text : `BEGIN; ${statements.map((one) => one.text).join('\n')}\n;COMMIT`
    const retryMode = valueRows(parsed[0]) === null ? 'once, slowly' : 'once'
    return (await runSql(link, { sql, params, ...requestContext(context) }, retryMode)).refusal
  }
}

/** The console UI of import and export: progress, errors as they occur, Ctrl-C handling and the summary. */

import { bytesText } from '../../lib/bytes-text.ts'
import { CliError } from '../../remote/cli-error.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { visibleLines, visibleText } from '../../remote/text-width.ts'
import type { BadInput } from '../../transfer/bad-input.ts'
import { runExport } from '../../transfer/export.ts'
import { runImport } from '../../transfer/import.ts'
import { checkFlags, type ExportOptions, type ImportOptions, transferKindOf } from '../../transfer/options.ts'
import { isPostgresUrl } from '../../transfer/postgres/source-url.ts'
import { exportText, importText } from '../../transfer/summary.ts'
import type { TransferContext, TransferReporter } from '../../transfer/task.ts'
import { note, print, printError } from '../exit.ts'
import { ProgressBar } from '../progress.ts'
import { continueMigration } from './postgres-commands.ts'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const
/** If stopping takes this long after Ctrl-C, a note explains why. */
const SLOW_END_MS = 1_000
/** npx and timeout forward a signal that this process has already received, so repeats are ignored. */
const ECHO_MS = 250

export async function importCommand(
  source: string,
  options: ImportOptions,
  target: TargetOptions,
): Promise<void> {
  const isJson = options.json === true
  if (isPostgresUrl(source) && (options.compare === true || options.cutOver === true)) {
    checkFlags(transferKindOf('postgres', options.table !== undefined), options)
    const result = await withConsole(isJson, (context) => continueMigration(source, options, target, context))
    process.exitCode = result.exitStatus
    return print(isJson ? JSON.stringify(result.json) : visibleLines(result.text))
  }
  const summary = await withConsole(isJson, (context) => runImport(source, options, target, context))
  process.exitCode = summary.exit_status
  if (isJson) return print(JSON.stringify(summary))
  const { stopped, errors, error_count } = summary
  if (error_count > errors.length) note(`${error_count - errors.length} more errors are not shown.`)
  // Input errors were already printed as they occurred.
  if (stopped?.reason.startsWith('Stopped') === true)
    note(`${[stopped.reason, stopped.remedy].filter(Boolean).join(': ')}.`)
  else if (stopped !== null) reportError(stopped.reason, stopped.remedy)
  reportWarnings((summary.left_out ?? []).map(({ line, message }) => `${summary.source}:${line}: ${message}`))
  reportWarnings(summary.warnings)
  print(importText(summary))
}

export async function exportCommand(
  path: string,
  options: ExportOptions,
  target: TargetOptions,
): Promise<void> {
  const isJson = options.json === true
  const isOnScreen = path === '-' && process.stdout.isTTY
  const summary = await withConsole(isJson, (context) => {
    // A progress bar would be mixed into the data.
    if (isOnScreen) context.listener.progress = () => {}
    return runExport(path, options, target, context)
  })
  const output = path === '-' && !summary.dry_run ? note : print
  if (isJson) return output(JSON.stringify(summary))
  reportWarnings(summary.warnings)
  output(visibleText(exportText(summary)))
}

async function withConsole<T>(isJson: boolean, run: (context: TransferContext) => Promise<T>): Promise<T> {
  const [stop, abort] = [new AbortController(), new AbortController()]
  const listener = new ConsoleReporter(isJson)
  let timer: NodeJS.Timeout | undefined
  let lastMs = Number.NEGATIVE_INFINITY
  const interrupt = (): void => {
    if (performance.now() - lastMs < ECHO_MS) return
    lastMs = performance.now()
    // A third signal then kills the process unconditionally.
    if (stop.signal.aborted) removeHandlers()
    else
      timer = setTimeout(
        () =>
          listener.note(
            'Waiting for the work in progress to finish. Press Ctrl-C again to stop immediately.',
          ),
        SLOW_END_MS,
      )
    ;(stop.signal.aborted ? abort : stop).abort()
  }
  const removeHandlers = (): void => {
    clearTimeout(timer)
    for (const signal of SIGNALS) process.off(signal, interrupt)
  }
  for (const signal of SIGNALS) process.on(signal, interrupt)
  try {
    return await run({ stop: stop.signal, abort: abort.signal, listener })
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    throw new CliError(error.exitCode, visibleLines(error.message), visibleLines(error.remedy))
  } finally {
    removeHandlers()
    listener.clear()
  }
}

class ConsoleReporter implements TransferReporter {
  readonly #isJson: boolean
  #bar: ProgressBar | null = null
  #label = ''
  #textOf = bytesText

  constructor(isJson: boolean) {
    this.#isJson = isJson
  }

  progress(label: string, done: number, total: number, textOf = bytesText): void {
    this.#textOf = textOf
    if (label !== this.#label) {
      this.clear()
      this.#label = label
      this.#bar = new ProgressBar(label, process.stderr, (amount) => this.#textOf(amount))
    }
    this.#bar?.show(done, total)
  }

  note(text: string): void {
    this.clear()
    note(visibleText(text))
  }

  error(where: string, { message, remedy }: BadInput): void {
    if (this.#isJson) return
    this.clear()
    reportError(`${where}: ${message}`, remedy)
  }

  clear(): void {
    this.#bar?.clear()
  }
}

function reportError(message: string, remedy: string): void {
  printError(new CliError(1, visibleText(message), visibleText(remedy)))
}

function reportWarnings(warnings: readonly string[]): void {
  for (const warning of warnings) note(`warning: ${visibleText(warning)}`)
}

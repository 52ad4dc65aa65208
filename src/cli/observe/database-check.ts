/** Implementation of `kvorum check`: runs CHECK DATABASE on one node, and shows its progress and the problems. */
import { setTimeout as sleep } from 'node:timers/promises'
import { counted } from '../../lib/counted.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { exitStatusOf } from '../../remote/sql/response.ts'
import { sqlServers } from '../../remote/sql/servers.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { visibleText } from '../../remote/text-width.ts'
import { printResult } from '../exit.ts'
import { ProgressBar } from '../progress.ts'
import { SqlSession } from '../sql/session.ts'

const PROGRESS_MS = 500

/** `target.timeout` limits the whole check; 0 means no limit. */
export async function runDatabaseCheck({ timeout = 0, ...target }: TargetOptions): Promise<void> {
  const servers = await sqlServers(target, target.user === undefined ? {} : { user: target.user })
  const open = (): SqlSession =>
    new SqlSession(servers, { answerMs: timeout, connectMs: 0, silenceMs: 0 }, () => {})
  const session = open()
  const stopProgress = process.stderr.isTTY ? showProgress(open()) : () => {}
  const { status, answer } = await session
    .ask('CHECK DATABASE')
    .catch(throwUnfinished)
    .finally(() => {
      stopProgress()
      session.close()
    })
  if (answer.error) throw new CliError(exitStatusOf(status, 'none'), answer.error.message)
  const rows = answer.results[0]?.rows ?? []
  const problems = rows.map(([kind, object, problem, remedy]) => ({ kind, object, problem, remedy }))
  const lines = problems.flatMap(({ object, problem, remedy }) => [
    `${object}: ${problem}`,
    `  fix: ${remedy}`,
  ])
  const ok = problems.length === 0
  printResult({ ok, problems }, ...(ok ? [`No problems found on ${session.host}`] : lines.map(visibleText)))
  if (!ok)
    throw new CliError(exitCodes.failed, `Found ${counted(problems.length, 'problem')} on ${session.host}`)
}

/** The check writes nothing, so its outcome is never unknown. */
function throwUnfinished(error: unknown): never {
  if (!(error instanceof CliError) || error.exitCode !== exitCodes.unknownOutcome) throw error
  throw new CliError(
    exitCodes.unreachable,
    'The check did not finish: the connection was lost, or --timeout has passed',
  )
}

/** Returns a function that removes the progress bar and closes the session. */
function showProgress(session: SqlSession): () => void {
  const bar = new ProgressBar('Checking', process.stderr, (rows) => counted(Math.round(rows), 'row'))
  const stopped = new AbortController()
  const poll = async (): Promise<void> => {
    for (;;) {
      await sleep(PROGRESS_MS, null, { signal: stopped.signal })
      const { answer } = await session.ask('SELECT checked_rows, total_rows FROM system.check_progress')
      const row = answer.results[0]?.rows?.at(-1)
      if (row !== undefined) bar.show(Number(row[0]), Number(row[1]))
    }
  }
  // If the node fails, the check itself reports that.
  poll().catch(() => {})
  return () => {
    stopped.abort()
    session.cancel()
    session.close()
    bar.clear()
  }
}

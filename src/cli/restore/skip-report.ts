/** Messages of `kvorum recover` and `kvorum restore` about skipped commands and entries that crash the replay. */

import { errorCode } from '../../lib/coded-error.ts'
import { ReplayCrash } from '../../node/restore/replay.ts'
import type { SkippedCommand } from '../../node/restore/skipped-commands.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { visibleText } from '../../remote/text-width.ts'
import { type ApplyFailure, entryText, type LogPosition, positionText } from '../../replica/apply-trace.ts'
import { note } from '../exit.ts'
import { exactTime } from '../timestamp.ts'

export function skippedText(heading: string, skipped: readonly SkippedCommand[]): string {
  const lines = skipped.map((command) => {
    const { description, database, user, bytes, timeMs } = command
    const facts = `database ${database}, ${user === '' ? 'root' : `user ${user}`}, ${bytes} bytes, ${exactTime(timeMs)}`
    return visibleText(`  ${positionText(command)}  ${description} (${facts})`)
  })
  return [heading, ...lines].join('\n')
}

export function skippedJson(skipped: readonly SkippedCommand[]): object[] {
  return skipped.map(({ index, timeMs, ...rest }) => ({ entry: index, ...rest, time: exactTime(timeMs) }))
}

export function noteSkipped(skipped: readonly SkippedCommand[]): void {
  if (skipped.length > 0) note(skippedText('Skipped commands:', skipped))
}

export function warnOfFailure(failure: ApplyFailure): void {
  const times = failure.count === 1 ? 'once' : `${failure.count} times`
  note(`warning: applying ${entryText(failure)} has failed ${times}. If it fails again, ${skipHint(failure)}`)
}

/** Null for errors that have nothing to do with skipping. */
export function skipError(error: Error): CliError | null {
  if (errorCode(error) === 'NO_COMMAND') return usageError(error.message.replace('NO_COMMAND: ', ''))
  if (!(error instanceof ReplayCrash)) return null
  return new CliError(exitCodes.failed, visibleText(error.message), skipHint(error.position))
}

function skipHint(position: LogPosition): string {
  if (position.command === 0) return 'run the same command again to find out which command of the entry fails'
  return `run the same command again with --skip ${positionText(position)} added`
}

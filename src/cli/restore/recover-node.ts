/**
 * Implementation of `kvorum recover`: describes the member's data directory, asks for confirmation, runs the unsafe
 * recovery, and explains how to add the other nodes back.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorCode } from '../../lib/coded-error.ts'
import type { RecoverySurvey, SurveyedRole } from '../../node/restore/survey.ts'
import { type UnsafeRecoveryResult, unsafeRecover } from '../../node/restore/unsafe-recovery.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { directoryFailure } from '../../server/start-failure.ts'
import { confirm } from '../confirm.ts'
import { CliError, exitCodes, narrate, note, printResult, usageError } from '../exit.ts'
import { entriesText, ProgressBar } from '../progress.ts'
import { shellQuote } from '../shell-quote.ts'
import { visibleText } from '../sql/text-width.ts'
import { exactTime } from '../timestamp.ts'
import { requireOwner } from './directory-owner.ts'
import { withOfflineSeams } from './offline-seams.ts'
import { noteSkipped, skipError, skippedJson, skippedText, warnOfFailure } from './skip-report.ts'

const ROLES: Readonly<Record<SurveyedRole, string>> = {
  voter: 'is a member',
  learner: 'had just joined, and may lack much of what was written,',
  former: 'was removed, and has nothing of what was written since,',
}
const DAMAGE_SHOWN = 5
const SKIP_WARNING =
  'These commands will be lost, even if their clients got a reply. All later commands are applied without them:'

export async function recoverNode(
  folder: string,
  isSure: boolean,
  skips: readonly LogPosition[],
): Promise<void> {
  requireOwner(existsSync(join(folder, 'IDENTITY')) ? join(folder, 'IDENTITY') : folder, 'recover')
  const bar = new ProgressBar('Replaying the log', process.stderr, entriesText)
  let others: readonly string[] = []
  let refusal: Error | null = null
  const ask = (text: string, answer: (isConfirmed: boolean) => void): void => {
    note(text)
    if (isSure) return answer(true)
    confirm('Go on? [y/N] ').then(answer, (error: Error) => {
      refusal = error
      answer(false)
    })
  }
  try {
    const recovered = await withOfflineSeams<UnsafeRecoveryResult>((seams, done) =>
      unsafeRecover(
        {
          folder,
          seams,
          confirm(survey, answer) {
            others = survey.others.map(({ name }) => name)
            ask(surveyText(survey, skips.length > 0), answer)
          },
          skips,
          confirmSkips: (commands, answer) => ask(skippedText(SKIP_WARNING, commands), answer),
          onEarlierFailure: warnOfFailure,
          onProgress: (applied, total) => bar.show(applied, total),
        },
        done,
      ),
    )
    bar.clear()
    printRecovered(recovered, folder, others)
  } catch (error) {
    bar.clear()
    throw toCliError(refusal ?? (error as Error), folder)
  }
}

function surveyText(survey: RecoverySurvey, isSkipping: boolean): string {
  const { node, clusterId, role, others, lastIndex, lastTerm, lastMs, commitIndex } = survey
  const names = others.map(({ name }) => visibleText(name)).join(' and ')
  return [
    `${node} ${ROLES[role]} of cluster ${clusterId}, with ${names}.`,
    `Its last entry is ${lastIndex} of term ${lastTerm}, from ${exactTime(lastMs)}.`,
    `It knew that all up to ${commitIndex} are on a majority.`,
    'Of several members that are left take the one whose last entry has the highest term, then the highest number.',
    `All entries are kept${isSkipping ? ', except what --skip names' : ''}. ` +
      'What only the others had is lost, though clients may have been told that it was written.',
    `Do this only when ${names} cannot come back: with most of them the old cluster goes on, and this one beside it.`,
  ].join('\n')
}

function printRecovered(
  { self, clusterId, index, revision, filesIn, damage, skipped }: UnsafeRecoveryResult,
  folder: string,
  others: readonly string[],
): void {
  const other = visibleText(others[0] ?? 'NAME')
  const json = { node: self.name, cluster_id: clusterId, folder, entry: index, revision, others, damage }
  noteSkipped(skipped)
  printResult(
    { ...json, skipped: skippedJson(skipped) },
    `${self.name} is the new cluster ${clusterId}, with all up to entry ${index} (revision ${revision}).`,
  )
  if (filesIn !== '')
    narrate(`Files of flushed tables are in ${visibleText(filesIn)}; FLUSH TABLE writes new ones.`)
  for (const location of damage.slice(0, DAMAGE_SHOWN)) note(`warning: damaged: ${visibleText(location)}`)
  if (damage.length > 0) note(`warning: kvorum inspect ${shellQuote(folder)} says what that means`)
  narrate('Start it:           kvorum start, with the flags as before')
  narrate('Never start the others again with their old folders. Empty these, then for each:')
  narrate(`Bring in the other: start it, then kvorum node add ${other} HOST:PORT`)
}

/** Turns a recovery error into a message with a suggested fix. */
function toCliError(error: Error, folder: string): Error {
  if (error instanceof CliError) return error
  const skipFailure = skipError(error)
  if (skipFailure !== null) return skipFailure
  const code = errorCode(error)
  const shown = visibleText(folder)
  const text = visibleText(error.message.replace(`${code}: `, ''))
  const start = `kvorum start --data ${shellQuote(folder)}`
  const others = `another member's folder, or the newest backup: kvorum restore`
  switch (code) {
    case 'DECLINED':
      return new CliError(exitCodes.failed, 'Nothing was changed')
    case 'NO_NODE':
      return usageError(text, `kvorum inspect ${shellQuote(folder)}`)
    case 'NO_DATA':
    case 'ALONE':
      return usageError(text, start)
    case 'CORRUPT':
    case 'INCOMPLETE':
      return new CliError(exitCodes.failed, text, `kvorum inspect ${shellQuote(folder)}\n${others}`)
    case 'EACCES':
    case 'EPERM':
    case 'EROFS':
      return usageError(directoryFailure(shown, code, text))
    default:
      return new CliError(exitCodes.failed, `Cannot recover ${shown}: ${text}`)
  }
}

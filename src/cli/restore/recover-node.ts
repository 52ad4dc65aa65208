/**
 * Implementation of `kvorum recover`: describes the member's data directory, asks for confirmation, runs the unsafe
 * recovery, and explains how to add the other nodes back.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorCode } from '../../lib/coded-error.ts'
import { counted } from '../../lib/counted.ts'
import type { RestoreSeams } from '../../node/restore/offline-state.ts'
import { recoverSingleShard } from '../../node/restore/single-shard-recovery.ts'
import type { RecoverySurvey, SurveyedRole, SurveyedShard } from '../../node/restore/survey.ts'
import { type UnsafeRecoveryResult, unsafeRecover } from '../../node/restore/unsafe-recovery.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { visibleText } from '../../remote/text-width.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { directoryFailure } from '../../server/start-failure.ts'
import type { Callback } from '../../storage/disk.ts'
import { confirm } from '../confirm.ts'
import { narrate, note, printResult } from '../exit.ts'
import { entriesText, ProgressBar } from '../progress.ts'
import { shellQuote } from '../shell-quote.ts'
import { exactTime } from '../timestamp.ts'
import { requireOwner } from './directory-owner.ts'
import { withOfflineSeams } from './offline-seams.ts'
import { noteSkipped, skipError, skippedJson, skippedText, warnOfFailure } from './skip-report.ts'

const ROLES: Readonly<Record<SurveyedRole, string>> = {
  voter: 'is a voting member',
  learner: 'was still joining and may lack much of the data',
  former: 'was removed and lacks all later writes',
}
const DAMAGE_SHOWN = 5
const SKIP_WARNING =
  'These commands will be lost, even if they were acknowledged. All later commands are applied without them:'

interface RecoveryTerminal {
  readonly seams: RestoreSeams
  readonly bar: ProgressBar
  readonly ask: (text: string, answer: (isConfirmed: boolean) => void) => void
}

async function runRecovery<Result>(
  folders: readonly [string, ...string[]],
  isSure: boolean,
  run: (terminal: RecoveryTerminal, done: Callback<Result>) => void,
): Promise<Result> {
  for (const folder of folders)
    requireOwner(existsSync(join(folder, 'IDENTITY')) ? join(folder, 'IDENTITY') : folder, 'recover')
  const bar = new ProgressBar('Replaying the log', process.stderr, entriesText)
  let refusal: Error | null = null
  const ask = (text: string, answer: (isConfirmed: boolean) => void): void => {
    bar.clear()
    note(text)
    if (isSure) return answer(true)
    confirm('Continue? [y/N] ').then(answer, (error: Error) => {
      refusal = error
      answer(false)
    })
  }
  try {
    return await withOfflineSeams<Result>((seams, done) => run({ seams, bar, ask }, done))
  } catch (error) {
    const failure = refusal ?? (error as Error)
    const named = folders.find((folder) =>
      ['/', ' ', "'"].some((end) => failure.message.includes(folder + end)),
    )
    throw toCliError(failure, named ?? folders[0])
  } finally {
    bar.clear()
  }
}

export async function recoverNode(
  folder: string,
  otherFolders: readonly string[],
  isSure: boolean,
  skips: readonly LogPosition[],
): Promise<void> {
  let others: readonly string[] = []
  const recovered = await runRecovery<UnsafeRecoveryResult>(
    [folder, ...otherFolders],
    isSure,
    ({ seams, bar, ask }, done) =>
      unsafeRecover(
        {
          folder,
          others: otherFolders,
          seams,
          confirm(survey, answer) {
            others = survey.others.map(({ name }) => name)
            ask(surveyText(survey, skips.length > 0), answer)
          },
          skips,
          confirmSkips: (commands, answer) => ask(skippedText(SKIP_WARNING, commands), answer),
          confirmCuts: (shards, answer) => ask(shards.flatMap(shardLines).join('\n'), answer),
          onEarlierFailure: warnOfFailure,
          onProgress: (applied, total) => bar.show(applied, total),
        },
        done,
      ),
  )
  printRecovered(recovered, folder, others)
}

export async function recoverShard(folder: string, shard: number, isSure: boolean): Promise<void> {
  const { source, lastIndex } = await runRecovery<SurveyedShard>([folder], isSure, ({ seams, ask }, done) =>
    recoverSingleShard(
      {
        folder,
        shard,
        seams,
        confirm: (survey, others, answer) => ask(singleShardText(survey, others), answer),
      },
      done,
    ),
  )
  printResult(
    { node: source, folder, shard, entry: lastIndex },
    `Recovered shard ${shard} up to entry ${lastIndex}, with ${source} as its only voter.`,
  )
  narrate(
    'Next: start this node with the same flags as before. The cluster then copies the shard to other nodes.',
  )
}

function singleShardText(survey: SurveyedShard, others: readonly string[]): string {
  return [
    ...shardLines(survey),
    'Writes that reached only other replicas are lost, even if they were acknowledged.',
    ...others.map(
      (name) => `The replica on ${name} will be discarded. Do not recover it too, and keep ${name} running.`,
    ),
    'Never start the removed nodes with their old data directories.',
  ].join('\n')
}

function surveyText(survey: RecoverySurvey, isSkipping: boolean): string {
  const { node, clusterId, role, others, lastIndex, lastTerm, lastMs, commitIndex, shards } = survey
  const ofGroup = shards.length === 0 ? '' : ' of the meta group'
  const isCut = shards.some(({ cutIndex }) => cutIndex > 0)
  const names = new Intl.ListFormat('en').format(others.map(({ name }) => visibleText(name)))
  return [
    `${node} ${shards.length > 0 && role === 'learner' ? 'has no vote in the meta group' : ROLES[role]}. The cluster is ${clusterId}, and its other members are ${names}.`,
    `The last log entry${ofGroup} on ${survey.source} is ${lastIndex} of term ${lastTerm}, ` +
      `written at ${exactTime(lastMs)}.`,
    `Entries up to ${commitIndex} are known to be committed.`,
    ...shards.flatMap(shardLines),
    shards.length > 0
      ? 'If more members survive, give each of their data directories with --data.'
      : 'If several members survive, recover the one whose last entry has the highest term, then the highest number.',
    `All ${isCut ? 'other ' : ''}entries ${shards.length > 0 ? 'of these replicas' : 'on this node'} are kept` +
      `${isSkipping ? ', except the commands given with --skip' : ''}. ` +
      'Writes that reached only the other members are lost, even if they were acknowledged.',
    `Continue only if ${names} cannot be restarted with their data. If a majority of the old members starts again, you will have two separate clusters.`,
  ].join('\n')
}

function shardLines(survey: SurveyedShard): string[] {
  const { shard, lastIndex, lastTerm, lastMs, commitIndex, cutIndex, missingRecords, lostItems } = survey
  const lines = [
    `Shard ${shard}: the last entry is ${lastIndex} of term ${lastTerm} on ${survey.source}, ` +
      `and those up to ${commitIndex} are known to be committed. Its data is kept as of ${exactTime(lastMs)}.`,
  ]
  if (cutIndex > 0)
    lines.push(
      `  Its writes from entry ${cutIndex} on are lost, because they follow a catalog change that the meta group lacks.`,
    )
  if (missingRecords > 0)
    lines.push(`  It gets ${counted(missingRecords, 'catalog change')} from the meta group.`)
  if (lostItems > 0)
    lines.push(
      `  The meta group has lost ${counted(lostItems, 'message')} from it, such as those for topics.`,
    )
  return lines
}

function printRecovered(
  { self, clusterId, index, revision, shards, filesIn, damage, skipped }: UnsafeRecoveryResult,
  folder: string,
  others: readonly string[],
): void {
  const other = visibleText(others[0] ?? 'NAME')
  const json = { node: self.name, cluster_id: clusterId, folder, entry: index, revision, others, damage }
  const kept =
    shards === 0
      ? `all data up to entry ${index}`
      : `${counted(shards, 'shard')} and the meta group up to entry ${index}`
  noteSkipped(skipped)
  printResult(
    { ...json, shards, skipped: skippedJson(skipped) },
    `Recovered ${self.name} as the new cluster ${clusterId}, with ${kept} (revision ${revision}).`,
  )
  if (filesIn !== '')
    narrate(
      `The Parquet files of flushed tables were moved to ${visibleText(filesIn)}. FLUSH TABLE writes new ones.`,
    )
  for (const location of damage.slice(0, DAMAGE_SHOWN)) note(`warning: damaged: ${visibleText(location)}`)
  if (damage.length > 0) note(`warning: for details, run kvorum inspect ${shellQuote(folder)}`)
  narrate('Next: start this node with kvorum start and the same flags as before.')
  narrate('Never start the other nodes with their old data directories.')
  narrate(
    `To add each one back, start it with an empty data directory and run: kvorum node add ${other} HOST:PORT`,
  )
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
  const others = 'or recover from another member, or restore the newest backup with kvorum restore'
  switch (code) {
    case 'DECLINED':
      return new CliError(exitCodes.failed, 'Nothing was changed')
    case 'NO_NODE':
      return usageError(text, `kvorum inspect ${shellQuote(folder)}`)
    case 'NO_DATA':
    case 'ALONE':
      return usageError(text, start)
    case 'HAS_QUORUM':
      return new CliError(
        exitCodes.failed,
        `Cannot recover ${shown}: ${text}. Nothing was changed`,
        'start this node, remove each lost node with kvorum node remove NAME --allow-quorum-loss, and try again',
      )
    case 'SHARD_MISSING':
      return new CliError(
        exitCodes.failed,
        `Cannot recover ${shown}: ${text}. Nothing was changed`,
        'add --data DIR for each other survivor, or restore the newest backup with kvorum restore',
      )
    case 'SHARD_UNFIT':
      return new CliError(
        exitCodes.failed,
        `Cannot recover ${shown}: ${text}. Nothing was changed`,
        'recover from another member, or restore the newest backup with kvorum restore',
      )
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

/**
 * The judgement of scheduled backups, from the reports of the nodes. They are healthy only if the leader has just said
 * so. The ages match those of deploy/prometheus/alerts.yml. Times are log times in ms.
 */
import { counted } from '../lib/counted.ts'
import type { BackupProblem, BackupStatus } from '../protocol/backup-status.ts'

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const ARCHIVE_AGE_MS = 10 * MINUTE_MS
/** The backups of a shorter schedule would be overdue whenever one is slow. */
const OVERDUE_MIN_MS = 10_000
/** A call that takes longer is no failure yet, but nothing says that the destination works. */
const SILENT_MS = 10_000
/** For this long after the last backup, a schedule that no node has any more is taken for a mistake. */
const STOPPED_MS = 7 * DAY_MS
const UNITS = [
  ['day', DAY_MS],
  ['hour', 60 * MINUTE_MS],
  ['minute', MINUTE_MS],
] as const

/** What a new leader cannot find out by itself, at least while its destination is down. */
export interface BackupHistory {
  /** The start of the last successful backup; 0 if none is known. */
  readonly lastMs: number
  /** The last attempt to remove old backups, which follows each backup. */
  readonly retention: { readonly atMs: number; readonly error: string | null } | null
}

/** The work of a leader that has a schedule. */
export interface BackupWork {
  /** How long it has run this schedule as leader. */
  readonly ledMs: number
  /** The start of the newest backup at the destination; 0 if there is none, and null until it has listed them. */
  readonly newestMs: number | null
  /** How many more backups the destination has than retention keeps. */
  readonly surplus: number
  /** All writes up to this time are in the log archive; 0 if unknown. */
  readonly archivedMs: number
  readonly hasGap: boolean
  readonly isRunning: boolean
  /** How long it has waited for the call to the destination that is in progress. */
  readonly silentMs: number
  readonly damaged: number
  /** The errors of the last attempts. */
  readonly backupError: string | null
  readonly archiveError: string | null
}

export interface BackupReport {
  /** 0 if the node has no schedule. */
  readonly everyMs: number
  readonly hasArchive: boolean
  readonly work: BackupWork | null
  readonly history: BackupHistory
}

/** The report of a node without a schedule. */
export const NO_REPORT: BackupReport = {
  everyMs: 0,
  hasArchive: false,
  work: null,
  history: { lastMs: 0, retention: null },
}

export interface ReportingNode {
  readonly name: string
  readonly isLeader: boolean
  readonly isVoter: boolean
  /** Its last report, however old; null if it has sent none. */
  readonly report: BackupReport | null
  readonly isFresh: boolean
}

export interface BackupEvidence {
  readonly nodes: readonly ReportingNode[]
  readonly history: BackupHistory
  readonly nowMs: number
  readonly toWall: (logMs: number) => number
}

/** What the reports say together. */
interface Facts extends BackupEvidence {
  readonly leader: ReportingNode | undefined
  /** The leader's report, if it is fresh. */
  readonly report: BackupReport | null
  readonly work: BackupWork | null
  readonly everyMs: number
  readonly hasArchive: boolean
  readonly lastMs: number
}

export function judgeBackups(evidence: BackupEvidence): BackupStatus {
  const { nodes, history, nowMs, toWall } = evidence
  const leader = nodes.find(({ isLeader }) => isLeader)
  const report = leader?.isFresh ? leader.report : null
  const work = report?.work ?? null
  const everyMs = report?.everyMs || Math.max(0, ...nodes.map((node) => node.report?.everyMs ?? 0))
  const hasArchive = nodes.some((node) => node.report?.hasArchive)
  const lastMs = work?.newestMs ?? history.lastMs
  const facts = { ...evidence, leader, report, work, everyMs, hasArchive, lastMs }
  const problems = [...scheduleProblems(facts), ...workProblems(facts)]
  return {
    ...(problems.length > 0 ? { state: 'failing', summary: 'Backups need attention' } : verdictOf(facts)),
    ...{ problems, everyMs, nowMs: toWall(nowMs), lastMs: toWall(lastMs) },
    archivedMs: hasArchive ? toWall(work?.archivedMs ?? 0) : null,
    isRunning: work?.isRunning === true,
  }
}

function* scheduleProblems(facts: Facts): Generator<BackupProblem> {
  const { nodes, history, nowMs, report, work, everyMs, hasArchive, lastMs } = facts
  if (everyMs === 0) {
    const text = `Scheduled backups have stopped, because no node runs with --backup-to. ${lastText(facts)}`
    if (report !== null && lastMs > 0 && nowMs - lastMs < STOPPED_MS) yield { kind: 'stopped', text }
    return
  }
  for (const { name, isLeader, isVoter, report: own } of nodes) {
    if (!isVoter || own === null || (own.everyMs > 0 && own.hasArchive === hasArchive)) continue
    const [what, flag] =
      own.everyMs === 0 ? ['Scheduled backups', '--backup-to'] : ['Writes to the log archive', '--backup-log']
    yield isLeader
      ? { kind: 'stopped', text: `${what} have stopped, because the leader ${name} runs without ${flag}` }
      : {
          kind: 'unconfigured',
          text: `${what} will stop if ${name} becomes the leader, because it runs without ${flag}`,
        }
  }
  // A leader that does not report, such as one of an older release, may have made the history obsolete.
  if (report === null) return
  if (isOverdue(facts)) {
    const now = silenceOf(facts) ?? (work?.isRunning ? 'One is still running' : null)
    const sentences = ['A backup is overdue', lastText(facts), now]
    yield { kind: 'overdue', text: sentences.filter(Boolean).join('. ') }
  }
  const cause = history.retention?.error ?? null
  if (cause !== null) yield { kind: 'retention', text: 'Old backups could not be removed', cause }
}

function* workProblems(facts: Facts): Generator<BackupProblem> {
  const { work, nowMs, lastMs, everyMs } = facts
  if (work === null) return
  const { backupError, archiveError, archivedMs, damaged } = work
  if (backupError !== null) {
    const text = nowMs - lastMs < everyMs ? 'The backup destination cannot be used' : 'The last backup failed'
    yield { kind: 'backup', text, cause: backupError }
  }
  if (archiveError !== null)
    yield { kind: 'archive', text: 'The log could not be archived', cause: archiveError }
  if (work.hasGap)
    yield { kind: 'archive behind', text: 'The log archive has a gap, and continues after the next backup' }
  else if (isArchiveOld(facts) && work.ledMs > MINUTE_MS) {
    const when =
      archivedMs > 0 ? `was last archived ${ageText(nowMs - archivedMs)} ago` : 'has not been archived yet'
    yield { kind: 'archive behind', text: `The log ${when}` }
  }
  if (damaged > 0) yield { kind: 'damaged', text: `The backups have ${counted(damaged, 'damaged file')}` }
}

/** For backups that have no known problem. */
function verdictOf(facts: Facts): Pick<BackupStatus, 'state' | 'summary'> {
  const { leader, report, work, everyMs, lastMs, history } = facts
  const unknown = (summary: string) => ({ state: 'unknown', summary }) as const
  const silence = silenceOf(facts)
  if (leader === undefined) return unknown('The state of backups is unknown without a leader')
  if (report === null) return unknown(`The leader ${leader.name} has not reported the state of backups`)
  if (everyMs === 0) return { state: 'off', summary: 'No backups are scheduled' }
  if (silence !== null) return unknown(silence)
  if (work?.newestMs == null) return unknown('The leader has not read the backup destination yet')
  if (lastMs === 0) return unknown('The first backup has not finished yet')
  if (isArchiveOld(facts)) return unknown('The leader has not archived the log yet')
  // A restart of all nodes has erased the outcome of retention, which may have failed.
  if (history.retention === null && work.surplus > 0) return unknown('Old backups have not been removed yet')
  return { state: 'healthy', summary: lastText(facts) }
}

function isOverdue({ work, nowMs, lastMs, everyMs }: Facts): boolean {
  // A new leader may yet find a newer backup than any node knows of.
  if (work?.newestMs === null && work.ledMs < SILENT_MS) return false
  return (lastMs > 0 ? nowMs - lastMs : (work?.ledMs ?? 0)) > Math.max(2 * everyMs, OVERDUE_MIN_MS)
}

function isArchiveOld({ report, work, nowMs }: Facts): boolean {
  return report?.hasArchive === true && nowMs - (work?.archivedMs ?? 0) > ARCHIVE_AGE_MS
}

function lastText({ lastMs, nowMs }: Facts): string {
  return lastMs === 0
    ? 'No successful backup is known'
    : `The last successful backup started ${ageText(nowMs - lastMs)} ago`
}

function silenceOf({ work }: Facts): string | null {
  const silentMs = work?.silentMs ?? 0
  return silentMs > SILENT_MS ? `The backup destination has not responded for ${ageText(silentMs)}` : null
}

function ageText(ms: number): string {
  const [name, unitMs] = UNITS.find(([, one]) => ms >= 2 * one) ?? ['second', 1_000]
  return counted(Math.max(0, Math.floor(ms / unitMs)), name)
}

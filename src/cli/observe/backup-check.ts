/** The backup check of `kvorum doctor`. The nodes judge their backups, as they do for the console; it adds remedies. */
import { type BackupProblem, problemLine, UNKNOWN_BACKUPS } from '../../protocol/backup-status.ts'
import { type DoctorCheck, pass, unchecked, warn } from './findings.ts'
import { leaderOf } from './observer.ts'

const BACK_UP_NOW = 'To back up now, run kvorum backup --to DESTINATION'
const CONFIGURE = `Start every node with the same --backup-to DESTINATION and --backup-log. ${BACK_UP_NOW}`
const REPAIR = "Fix the cause, which the leader's log has too"

const ADVICE: Readonly<Record<BackupProblem['kind'], readonly [remedy: string, runbook: string]>> = {
  stopped: [CONFIGURE, 'KvorumBackupOld'],
  unconfigured: [CONFIGURE, 'KvorumBackupOld'],
  overdue: [`Check the backup destination. ${BACK_UP_NOW}`, 'KvorumBackupOld'],
  backup: [`${REPAIR}. ${BACK_UP_NOW}`, 'KvorumBackupOld'],
  retention: [`${REPAIR}. Old backups are removed after the next one`, 'KvorumBackupOld'],
  archive: [REPAIR, 'KvorumBackupLogOld'],
  'archive behind': ["Look for the cause in the leader's log", 'KvorumBackupLogOld'],
  damaged: ['Run kvorum backup verify DESTINATION', 'KvorumBackupDamaged'],
}

export const backupCheck: DoctorCheck = ({ nodes }) => {
  const judges = nodes.filter(({ status }) => status?.backups !== undefined)
  const informed = judges.filter(({ status }) => status?.quorum)
  const judge = leaderOf(informed) ?? informed[0] ?? judges[0]
  const { state, summary, problems } = judge?.status?.backups ?? UNKNOWN_BACKUPS
  if (state === 'failing')
    return problems.map((problem) => warn(uncapitalized(problemLine(problem)), ...ADVICE[problem.kind]))
  const message = uncapitalized(summary)
  if (state === 'off') return [warn(`${message} (this check does not see manual backups)`, ...ADVICE.stopped)]
  return [state === 'healthy' ? pass(message) : unchecked(message)]
}

function uncapitalized(sentence: string): string {
  return sentence.charAt(0).toLowerCase() + sentence.slice(1)
}

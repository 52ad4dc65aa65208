/** The status of scheduled backups, as far as an account may see it. */
import type { Principal } from '../api/execute.ts'
import type { BackupStatus } from '../protocol/backup-status.ts'
import type { FrontendContext } from './context.ts'
import { authorizeCommand } from './gate/authorization.ts'

/** Bypasses the gate, which would log a denial. */
export function mayRun({ commands }: FrontendContext, principal: Principal, command: string): boolean {
  const spec = commands.find(command)?.spec
  return spec !== undefined && authorizeCommand(principal, spec, []) === null
}

/** The cause of a failure may quote the destination and its responses, so it requires KVORUM BACKUP. */
export function backupStatusFor(
  frontend: FrontendContext,
  principal: Principal,
  status: BackupStatus,
): BackupStatus {
  if (mayRun(frontend, principal, 'kvorum|backup')) return status
  return { ...status, problems: status.problems.map(({ kind, text }) => ({ kind, text })) }
}

/** The status of scheduled backups, as a node judges it for the console and for `kvorum doctor`. */

export type BackupTask = 'backup' | 'archive' | 'retention'

export interface BackupProblem {
  /** With the name of a task, its last attempt has failed. */
  readonly kind: BackupTask | 'stopped' | 'unconfigured' | 'overdue' | 'archive behind' | 'damaged'
  /** Does not name the destination. */
  readonly text: string
  /** The error. It may quote the destination, so only accounts that may run KVORUM BACKUP get it. */
  readonly cause?: string
}

/** Times are wall-clock times in ms. */
export interface BackupStatus {
  /** It is 'failing' exactly if there are problems. */
  readonly state: 'healthy' | 'failing' | 'unknown' | 'off'
  /** One sentence without its period. */
  readonly summary: string
  readonly problems: readonly BackupProblem[]
  /** The cluster's time at the judgement. */
  readonly nowMs: number
  /** The start of the last successful backup; 0 if none is known. */
  readonly lastMs: number
  /** All writes up to this time are in the log archive. 0 if unknown; null if no node archives the log. */
  readonly archivedMs: number | null
  /** 0 if no node has a schedule. */
  readonly everyMs: number
  readonly isRunning: boolean
}

export const UNKNOWN_BACKUPS: BackupStatus = {
  ...{ state: 'unknown', summary: 'The node does not report the state of backups', problems: [] },
  ...{ nowMs: 0, lastMs: 0, archivedMs: null, everyMs: 0, isRunning: false },
}

export function problemLine({ text, cause }: BackupProblem): string {
  return cause === undefined ? text : `${text}: ${cause}`
}

/** What a node tells of the backups that it makes by itself. */

/** What this node knows of them. Times are those of people's clocks, in ms. */
export interface BackupFigures {
  /** 0: none are made. */
  readonly everyMs: number
  readonly isRunning: boolean
  /** The last attempt failed. */
  readonly isFailing: boolean
  /** When the newest one was begun that this node knows of; 0: it knows of none. */
  readonly lastMs: number
  /** How long the last one took that this node made. */
  readonly durationMs: number
  /** Attempts that failed, to make one or to archive log. */
  readonly failures: number
  /** Files in the place that were found damaged, while this node leads. */
  readonly damaged: number
  /** All writes up to then are in the archive of the log; 0: none is known to be. Null: there is to be none. */
  readonly logMs: number | null
}

export const NO_BACKUPS: BackupFigures = {
  everyMs: 0,
  isRunning: false,
  isFailing: false,
  lastMs: 0,
  durationMs: 0,
  failures: 0,
  damaged: 0,
  logMs: null,
}

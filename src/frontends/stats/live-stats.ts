/** Live query statistics, for every transport. */
import { ErrorStats } from './command-stats.ts'

export class LiveStats {
  /** Open WebSockets. */
  sockets = 0
  /** The changes sent, by kind. */
  readonly changes = { insert: 0, update: 0, delete: 0 }
  /** The errors with which the node rejected or ended queries. */
  readonly errors = new ErrorStats()
}

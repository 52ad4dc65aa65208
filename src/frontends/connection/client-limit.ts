/**
 * Connection limit: the configured maximum, lowered to fit the limit on open files. Beyond that limit the system
 * silently drops accepted connections, and the store cannot open its SSTables.
 */
import { limits } from '../../protocol/limits.ts'
import type { LogFunction } from '../settings/config.ts'
import { countOpenFiles, openFilesLimit } from '../stats/runtime-monitor.ts'

/** Descriptors reserved for files and peers that appear before the next check, and for rejecting clients. */
const SPARE = 64
/** The part of the reserve for peers that connect through a client port. */
const SPARE_FOR_NODES = 32
/** How many more files may be opened before the limit is lowered again. */
const SLACK = 32

export class ClientLimit {
  readonly #log: LogFunction
  readonly #filesMax = openFilesLimit()
  #configured: number
  /** Descriptors not used by clients when the limit was last set; -Infinity before the first check. */
  #others = Number.NEGATIVE_INFINITY

  constructor(configured: number, log: LogFunction) {
    this.#configured = configured
    this.#log = log
  }

  get clients(): number {
    return Math.min(this.#configured, this.#room)
  }

  /** How many peer connections are accepted beyond the client limit. */
  get forNodes(): number {
    return this.#room < this.#configured ? SPARE_FOR_NODES : limits.peerConnections
  }

  configure(clients: number): void {
    this.#configured = clients
    this.#warnIfLowered()
  }

  /** Counts the open files and adjusts the limit. `clients` holds the open client sockets. */
  async refresh(clients: ReadonlySet<unknown>): Promise<void> {
    const before = clients.size
    const open = await countOpenFiles()
    // Sockets opened or closed during the count are attributed to clients.
    const others = (open ?? 0) - Math.max(before, clients.size)
    if (others <= this.#others + SLACK) return
    this.#others = others
    this.#warnIfLowered()
  }

  /** Unlimited if the system reports no limit. */
  get #room(): number {
    const room = this.#filesMax - this.#others - SPARE
    return Number.isNaN(room) ? Number.POSITIVE_INFINITY : Math.max(1, room)
  }

  #warnIfLowered(): void {
    if (this.#room >= this.#configured) return
    this.#log(
      'warn',
      'The open file limit is too low for --max-clients, so fewer clients are accepted; raise it with ulimit -n',
      {
        event: 'max_clients_lowered',
        maxClients: this.clients,
        wanted: this.#configured,
        openFilesMax: this.#filesMax,
      },
    )
  }
}

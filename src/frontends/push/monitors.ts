/**
 * MONITOR: the connections that see every command arriving at this node, in arrival order, and the commands that its
 * scripts called, once applied. Without monitors, a command costs one read of `size`. A monitor that does not read is
 * closed by its output limit (output-limits.ts).
 */
import type { Executor } from '../../api/executor.ts'
import { commandTable } from '../../engine/commands/command-table.ts'
import type { Clock } from '../../lib/clock.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import type { RedisClient } from '../connection/client.ts'
import { maySeeCommand } from '../gate/authorization.ts'
import { redactCommand } from '../security/redaction.ts'
import { KeyspaceListeners } from './keyspace-listeners.ts'

const ESCAPES: Readonly<Record<number, string>> = {
  7: '\\a',
  8: '\\b',
  9: '\\t',
  10: '\\n',
  13: '\\r',
  34: '\\"',
  92: '\\\\',
}
/** Lookup table: the escaped form of each byte in a four-byte slot, and its length. */
const SHOWN_SIZE = 4
const shown = Buffer.alloc(256 * SHOWN_SIZE)
const shownSizes = Uint8Array.from({ length: 256 }, (_, byte) =>
  shown.write(escaped(byte), SHOWN_SIZE * byte),
)

export class Monitors {
  readonly #clock: Clock
  readonly #clients = new Set<RedisClient>()
  readonly #listeners: KeyspaceListeners

  constructor(executor: Executor, clock: Clock) {
    this.#clock = clock
    this.#listeners = new KeyspaceListeners(executor, (shard) => ({
      effects: () => {},
      reset: () => {},
      scriptCalled: (database, words) => {
        const [spec, args] = calledBy(words)
        this.#push(shard, `${database} lua`, words, spec, args)
      },
    }))
  }

  get size(): number {
    return this.#clients.size
  }

  has(client: RedisClient): boolean {
    return this.#clients.has(client)
  }

  add(client: RedisClient): void {
    this.#clients.add(client)
    client.review()
    this.#listeners.start()
  }

  delete(client: RedisClient): void {
    if (!this.#clients.delete(client)) return
    client.review()
    if (this.#clients.size === 0) this.#listeners.stop()
  }

  /** Administrative commands are not shown, as in Redis. */
  show(client: RedisClient, spec: CommandSpec, args: readonly Buffer[]): void {
    if (spec.flags.includes('admin')) return
    this.#push(
      client.session.shard,
      `${client.database} ${client.peer}`,
      redactCommand(spec.name, args),
      spec,
      args,
    )
  }

  /** A monitor sees only the commands in its own keyspace that its account may run. */
  #push(
    shard: number | undefined,
    origin: string,
    words: readonly Buffer[],
    spec: CommandSpec | null,
    args: readonly Buffer[],
  ): void {
    const time = (this.#clock.wallMs() / 1000).toFixed(6)
    const line = Buffer.from(`+${time} [${origin}] ${words.map(quoted).join(' ')}\r\n`, 'latin1')
    for (const monitor of this.#clients) {
      if (monitor.session.shard !== shard) continue
      if (spec === null || maySeeCommand(monitor.principal, spec, args)) monitor.push(line)
    }
  }
}

/** Resolves a script's call. Null stands for a command that the script handles itself (engine/scripts/call.ts). */
function calledBy(words: readonly Buffer[]): [CommandSpec | null, readonly Buffer[]] {
  const [name = '', sub = ''] = words.slice(0, 2).map((word) => word.toString('latin1').toLowerCase())
  const whole = commandTable.get(name)
  return [whole ?? commandTable.get(`${name}|${sub}`) ?? null, words.slice(whole === undefined ? 2 : 1)]
}

function escaped(byte: number): string {
  const isPrintable = byte >= 0x20 && byte <= 0x7e
  return (
    ESCAPES[byte] ?? (isPrintable ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`)
  )
}

/**
 * Quotes bytes as Redis does, escaping all but printable ASCII. It uses a table because it blocks the event loop:
 * appending single characters takes seconds for a few megabytes.
 */
function quoted(word: Buffer): string {
  const out = Buffer.allocUnsafe(SHOWN_SIZE * word.length)
  let at = 0
  for (let i = 0; i < word.length; i++) {
    const byte = word[i] as number
    const from = SHOWN_SIZE * byte
    // The next byte overwrites any excess.
    for (let j = 0; j < SHOWN_SIZE; j++) out[at + j] = shown[from + j] as number
    at += shownSizes[byte] as number
  }
  return `"${out.toString('latin1', 0, at)}"`
}

/**
 * Implementation of `kvorum node add` and `node replace`: polls until the learner has caught up, across lost
 * connections and leader changes, and shows progress on a terminal.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { type Argument, type Connection, ConnectionError } from '../client/connection.ts'
import { type Reply, ReplyError, replyText } from '../client/reply.ts'
import { CliError, exitCodes } from '../remote/cli-error.ts'
import type { TargetOptions } from '../remote/target.ts'
import { withConnection } from '../remote/target.ts'
import { note } from './exit.ts'
import { ProgressBar, type Terminal } from './progress.ts'

/** How often the server reports progress. */
const PROGRESS_INTERVAL_MS = 1_000
/** A server replies within 80 s, even if the new node or the leader is lost. */
const REPLY_TIMEOUT_MS = 100_000
/** Once catch-up has started, the cluster may be unreachable for this long. */
const OUTAGE_MAX_MS = 30_000
const RETRY_MS = 500
/** A "waiting" message is printed after this long. */
const WAIT_NOTICE_MS = 3_000

export interface NewMember {
  readonly name: string
  readonly address: string
}

/** `words` are the arguments after KVORUM. A timeout in `target` applies to the whole operation. */
export async function untilJoined(
  target: TargetOptions,
  words: readonly Argument[],
  member: NewMember,
  terminal: Terminal = process.stderr,
): Promise<void> {
  const endMs = performance.now() + (target.timeout || Number.POSITIVE_INFINITY)
  const display = new CatchUpDisplay(member, terminal)
  let isLearning = false
  let lostMs = Number.POSITIVE_INFINITY
  const onProgress = (progress: readonly Reply[]): void => {
    isLearning = true
    lostMs = Number.POSITIVE_INFINITY
    if (performance.now() > endMs) throw new CliError(exitCodes.unknownOutcome, display.timeoutMessage)
    display.show(progress)
  }
  try {
    for (;;) {
      const timeout = Math.max(1, Math.min(REPLY_TIMEOUT_MS, endMs - performance.now()))
      try {
        return await withConnection({ ...target, timeout }, (connection) =>
          pollJoin(connection, words, onProgress),
        )
      } catch (error) {
        const nowMs = performance.now()
        lostMs = Math.min(lostMs, nowMs)
        const isOver = nowMs >= endMs || nowMs - lostMs > OUTAGE_MAX_MS
        if (!(error instanceof ConnectionError) || !isLearning || isOver) throw error
      }
      await sleep(RETRY_MS)
    }
  } finally {
    display.end()
  }
}

async function pollJoin(
  connection: Connection,
  words: readonly Argument[],
  onProgress: (progress: readonly Reply[]) => void,
): Promise<void> {
  for (;;) {
    const reply = await connection.send(['KVORUM', ...words, 'WAIT', PROGRESS_INTERVAL_MS])
    if (reply.kind === 'error') throw new ReplyError(reply.text)
    if (reply.kind !== 'array') return
    onProgress(reply.items)
  }
}

class CatchUpDisplay {
  readonly #member: NewMember
  readonly #terminal: Terminal
  readonly #timer: NodeJS.Timeout
  #unit = ''
  #bar: ProgressBar | null = null

  constructor(member: NewMember, terminal: Terminal) {
    this.#member = member
    this.#terminal = terminal
    const { name, address } = member
    const text = `waiting for ${name} at ${address} to start and catch up`
    this.#timer = setTimeout(() => note(text), WAIT_NOTICE_MS)
  }

  get timeoutMessage(): string {
    const { name } = this.#member
    return (
      `${name} is still catching up and will become a voter automatically. ` +
      'Run the same command again to keep waiting'
    )
  }

  /** `progress` holds the unit ('bytes', 'entries' or 'shards'), the amount done and the total. */
  show(progress: readonly Reply[]): void {
    const [unit = '', done = '', total = ''] = progress.map((item) => replyText(item) ?? '')
    // The bar is visible only on a terminal. Elsewhere the "waiting" message is still needed.
    if (this.#terminal.isTTY === true) clearTimeout(this.#timer)
    if (unit !== this.#unit || this.#bar === null) {
      this.#bar?.clear()
      this.#unit = unit
      this.#bar =
        unit === 'bytes'
          ? new ProgressBar('Copying', this.#terminal)
          : new ProgressBar('Catching up', this.#terminal, (count) => `${Math.round(count)} ${unit}`)
    }
    this.#bar.show(Number(done), Number(total))
  }

  end(): void {
    clearTimeout(this.#timer)
    this.#bar?.clear()
  }
}

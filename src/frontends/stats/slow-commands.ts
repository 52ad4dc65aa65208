/**
 * Slow command reporting: execution time goes to the slow log, and the client's total wait to the latency monitor. Two
 * thresholds keep fast commands away from all of this.
 */

import type { StatementEntry } from '../../api/statement-statistics.ts'
import type { Clock } from '../../lib/clock.ts'
import type { LogFields } from '../../lib/logger.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import { isUnrecorded } from '../../protocol/console-queries.ts'
import { redactSql } from '../../sql/parser/redact.ts'
import { LatencyMonitor } from './latency.ts'
import { SlowLog } from './slow-log.ts'

/** Redis' default of slowlog-log-slower-than, in microseconds. */
const SLOW_MICROS = 10_000

/** What is known of the client of a slow command. */
export interface SlowClient {
  readonly peer: string
  readonly name: string
  readonly user: string
  readonly shard?: number | undefined
  /** Returns and resets the milliseconds that the engine spent on the command being answered. */
  takeWorkMs(): number
}

export class SlowCommands {
  readonly log = new SlowLog()
  readonly latency = new LatencyMonitor()
  readonly #clock: Clock
  #slowMicros = SLOW_MICROS
  /** The threshold on execution time. */
  workFromMs = SLOW_MICROS / 1000
  /** The threshold on the client's total wait. */
  waitFromMs = Number.POSITIVE_INFINITY

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** slowlog-log-slower-than: microseconds, 0 = every command, -1 = none. */
  get slowMicros(): number {
    return this.#slowMicros
  }

  set slowMicros(micros: number) {
    this.#slowMicros = micros
    this.#updateThresholds()
  }

  /** latency-monitor-threshold: milliseconds, 0 = off. */
  get latencyMs(): number {
    return this.latency.thresholdMs
  }

  set latencyMs(ms: number) {
    this.latency.thresholdMs = ms
    this.#updateThresholds()
  }

  /** Records a command that reached either threshold. Blocking commands are ignored. */
  note(
    spec: CommandSpec,
    client: SlowClient,
    args: readonly Buffer[],
    times: { workMs: number; waitMs: number },
  ): void {
    if (spec.flags.includes('blocking')) return
    const atSeconds = Math.floor(this.#clock.wallMs() / 1000)
    if (times.workMs >= this.workFromMs) {
      const micros = Math.round(times.workMs * 1000)
      const { peer, user, shard, name: clientName } = client
      this.log.add(spec, args, { atSeconds, micros, peer, clientName, user, shard })
    }
    this.latency.note(spec.flags.includes('fast') ? 'fast-command' : 'command', times.waitMs, atSeconds)
  }

  /** Records a SQL request on which this node spent `workMs` in total, including its waits for locks. */
  noteSql(text: string, { peer, user }: Pick<SlowClient, 'peer' | 'user'>, workMs: number): void {
    if (workMs < this.workFromMs || isUnrecorded(text, workMs)) return
    const atSeconds = Math.floor(this.#clock.wallMs() / 1000)
    const facts = { atSeconds, micros: Math.round(workMs * 1000), peer, clientName: '', user }
    this.log.addSql(redactSql(text), facts)
  }

  /** Records that the frontends' timer ran `ms` late. */
  loopWasLate(ms: number): void {
    this.latency.note('event-loop', ms, Math.floor(this.#clock.wallMs() / 1000))
  }

  #updateThresholds(): void {
    this.workFromMs = this.#slowMicros < 0 ? Number.POSITIVE_INFINITY : this.#slowMicros / 1000
    this.waitFromMs = this.latencyMs === 0 ? Number.POSITIVE_INFINITY : this.latencyMs
  }
}

/** The log line of a statement that has reached log_min_duration_statement. */
export function slowStatementFields({ identity, counters }: StatementEntry, processId: number): LogFields {
  const { query, queryId, user, database } = identity
  return {
    event: 'slow_statement',
    durationMs: Number(counters.totalMs.toFixed(3)),
    lockWaitMs: Number(counters.lockWaitMs.toFixed(3)),
    rows: counters.rows,
    ...(counters.interrupted > 0 && { interrupted: true }),
    ...{ user, database, processId, queryId, query },
  }
}

/** Gateway times (Q7): statement_timestamp() and clock_timestamp() on the gateway node, and for its writes. */

import { isRecentTick, nextTick } from '../lib/clock-ticks.ts'
import { RELEASE_19_LEVEL } from '../protocol/cluster-versions.ts'
import type { GatewayTimes } from '../sql/write-format/codec.ts'
import type { QueryHost } from './host.ts'
import type { SessionState } from './session/session-state.ts'

/** How far reads may take the node's ticks ahead of its clock. The rest of the lead is left for writes. */
const READ_LEAD_MICROS = 10_000

type SessionTimes = Pick<SessionState, 'statementMs' | 'transactionMs'>

/** Undefined outside a transaction, where it equals NOW(). */
export function statementMicrosOf(
  { hosts }: QueryHost,
  session: SessionTimes | undefined,
): number | undefined {
  if (session === undefined || session.statementMs === null || session.transactionMs === null)
    return undefined
  return hosts.meta.group.state.wallTime.toWall(Math.floor(session.statementMs)) * 1000
}

/**
 * A clock_timestamp() that follows those of this node, and those of the writes that it has applied. `readMicros` is the
 * time of the call if its statement can store nothing.
 */
export function takeTick({ hosts, group }: QueryHost, clockMicros: number, readMicros?: number): number {
  let tick = nextTick(hosts.lastTick, clockMicros)
  tick = Math.max(tick, nextTick(group.state.tables.lastTick, clockMicros))
  if (readMicros === undefined || tick <= readMicros + READ_LEAD_MICROS) hosts.lastTick = tick
  return tick
}

/** For the header of a write. Undefined if the time of its entry is enough. */
export function gatewayTimesOf(host: QueryHost, session?: SessionTimes): GatewayTimes | undefined {
  const { group, hosts } = host
  const statementMicros = statementMicrosOf(host, session) ?? 0
  if ((hosts.lastTick === 0 && statementMicros === 0) || group.state.engineLevel < RELEASE_19_LEVEL)
    return undefined
  if (!isRecentTick(hosts.lastTick, 1000 * group.state.wallTime.toWall(group.logTimeMs()))) hosts.lastTick = 0
  return { lastTick: hosts.lastTick, statementMicros }
}

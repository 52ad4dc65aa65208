/** Client for benchmarks: runs pgbench against PostgreSQL or Kvorum, and parses its report. */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { PortTarget } from '../../testing/load/port-targets.ts'
import { connectionArgs } from '../../testing/postgres/postgres-server.ts'

interface PgbenchTarget extends Pick<PortTarget, 'port' | 'user' | 'cpuUs'> {
  readonly database?: string
  /** Variables of libpq, such as PGPASSWORD. */
  readonly environment?: Readonly<Record<string, string>>
}

export interface PgbenchReport {
  readonly committed: number
  /** The transactions that ended in a serialization failure or a deadlock. */
  readonly failed: number
  readonly perSecond: number
  /** The latency of a transaction. */
  readonly meanMs: number
  /** The CPU time of all servers for each transaction. */
  readonly serverCpuUs: number
}

/** Creates and fills pgbench's tables. */
export async function initializePgbench(target: PgbenchTarget, scale: number): Promise<void> {
  await outputOf(target, ['-i', '-q', '-s', `${scale}`])
}

/** Runs `script`, or else a built-in one. It rejects after any error that `failed` does not count. */
export async function runPgbench(
  target: PgbenchTarget,
  args: readonly string[],
  script: string | null = null,
): Promise<PgbenchReport> {
  const before = target.cpuUs()
  // With -n, pgbench neither vacuums nor empties its history.
  const output = await outputOf(target, ['-n', ...args, ...(script === null ? [] : ['-f', '-'])], script)
  const numberAfter = (label: string): number => {
    const found = new RegExp(`${label} ([\\d.]+)`).exec(output)
    assert.ok(found !== null, `pgbench did not print "${label}": ${output}`)
    return Number(found[1])
  }
  const committed = numberAfter('actually processed:')
  return {
    committed,
    failed: numberAfter('number of failed transactions:'),
    perSecond: Math.round(numberAfter('tps =')),
    meanMs: numberAfter('latency average ='),
    serverCpuUs: Math.round((target.cpuUs() - before) / committed),
  }
}

async function outputOf(
  { port, user, database = 'postgres', environment }: PgbenchTarget,
  args: readonly string[],
  input: string | null = null,
): Promise<string> {
  const running = promisify(execFile)('pgbench', [...connectionArgs(port, user), ...args, database], {
    env: { ...process.env, ...environment },
  })
  running.child.stdin?.end(input ?? undefined)
  return (await running).stdout
}

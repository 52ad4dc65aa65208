/**
 * Implementation of `kvorum bench`: writes the keys, runs the clients, reports the results and always removes the keys.
 */
import { randomBytes } from 'node:crypto'
import type { Connection } from '../../client/connection.ts'
import { bytesText } from '../../lib/bytes-text.ts'
import { counted } from '../../lib/counted.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { fetchStatus } from '../../remote/probe.ts'
import {
  candidateOf,
  candidates,
  connectTarget,
  resolveAdvertised,
  type ServerCandidate,
  type TargetOptions,
} from '../../remote/target.ts'
import { note, printResult } from '../exit.ts'
import { interruptSignal } from '../interrupted.ts'
import { isJsonOutput } from '../output/json.ts'
import { ProgressBar } from '../progress.ts'
import { type ConnectionRoute, RawConnection, routeTo } from '../redis/raw-connection.ts'
import { shellQuote } from '../shell-quote.ts'
import { formatTable } from '../table.ts'
import { BenchKeys } from './bench-keys.ts'
import { type BenchLoad, type BenchRequest, runClient } from './load.ts'
import { BenchRecorder } from './recorder.ts'

export interface BenchOptions {
  readonly clients: number
  readonly pipeline: number
  readonly valueSize: number
  /** In percent. */
  readonly reads: number
  readonly keys: number
  /** In seconds. Ignored when `requests` is set. */
  readonly duration: number
  readonly requests?: number
  readonly prefix: string
}

/** Limit on the value bytes that all clients together have in flight. */
const IN_FLIGHT_BYTES_MAX = 1024 * 1024 * 1024
const PROGRESS_MS = 200

export async function runBench(target: TargetOptions, options: BenchOptions): Promise<void> {
  if (options.clients * options.pipeline * options.valueSize > IN_FLIGHT_BYTES_MAX)
    throw usageError(
      `--clients, --pipeline and --value-size would put more than ${bytesText(IN_FLIGHT_BYTES_MAX)} in flight`,
      'use fewer --clients, a shorter --pipeline or a smaller --value-size',
    )
  const connection = await connectTarget(target)
  const nodes = await failoverNodes(connection, target)
  const keys = new BenchKeys(options.prefix, options.keys)
  const value = randomBytes(options.valueSize)
  const recorder = new BenchRecorder()
  const interrupted = interruptSignal()
  if (!isJsonOutput()) note(`Benchmark keys start with ${keys.prefix} and are deleted at the end`)
  let seconds: number | undefined
  try {
    await keys.requireRemovable(connection)
    if (options.reads > 0) await keys.fill(connection, value, interrupted)
    const routes = nodes.map((node) => routeTo(node, target, { protocol: 2 }))
    seconds = await measure({ routes, value, tally: recorder, timeoutMs: target.timeout ?? 0 }, options, {
      keys,
      interrupted,
    })
  } finally {
    connection.close()
    // Report only after the cleanup, because printing to a closed pipe ends the process.
    await keys
      .remove(nodes, target)
      .finally(() => seconds !== undefined && report(options, recorder, seconds))
  }
  if (interrupted.aborted) process.exitCode = exitCodes.interrupted
  else if (recorder.errors > 0)
    throw new CliError(
      exitCodes.failed,
      `${recorder.errors} of ${recorder.ended} requests failed`,
      `a write that got no reply may have been applied after the cleanup; look for leftover keys with kvorum scan ${shellQuote(keys.prefix)}`,
    )
}

/** Returns the node under test, followed by the other members as fallbacks. */
async function failoverNodes(
  connection: Connection,
  target: TargetOptions,
): Promise<readonly ServerCandidate[]> {
  const first = candidateOf(connection, target)
  const status = await fetchStatus(connection).catch(() => null)
  // A user who may not list members gets only the named nodes: other local ports may be another cluster's.
  if (status === null) return target.url === undefined ? [first] : [first, ...candidates(target)]
  const others = status.peers.filter(({ member, voter }) => voter && member.name !== status.name)
  const addresses = others.flatMap(({ redisAddress }) => resolveAdvertised(redisAddress, first.server) ?? [])
  return [first, ...addresses.map((address) => ({ ...first, server: { ...first.server, ...address } }))]
}

/** Returns the elapsed time in seconds. All clients connect before the timing starts. */
async function measure(
  load: Omit<BenchLoad, 'next'>,
  { clients, pipeline, reads, duration, requests }: BenchOptions,
  { keys, interrupted }: { readonly keys: BenchKeys; readonly interrupted: AbortSignal },
): Promise<number> {
  const wires = await openConnections(load.routes[0] as ConnectionRoute, clients)
  const sinceMs = performance.now()
  const seconds = (): number => (performance.now() - sinceMs) / 1000
  let left = requests ?? Number.POSITIVE_INFINITY
  const next = (): readonly BenchRequest[] => {
    const isOver = interrupted.aborted || (requests === undefined && seconds() >= duration)
    const length = isOver ? 0 : Math.min(pipeline, left)
    left -= length
    return Array.from({ length }, () => ({ isRead: Math.random() * 100 < reads, key: keys.any() }))
  }
  const bar = new ProgressBar('Measuring', process.stderr, (count) => `${Math.round(count)} requests`)
  const expected = (): number => requests ?? (load.tally.ended * duration) / seconds()
  const timer = setInterval(() => bar.show(load.tally.ended, expected()), PROGRESS_MS)
  await Promise.all(wires.map((wire) => runClient(wire, { ...load, next })))
  clearInterval(timer)
  bar.clear()
  return seconds()
}

async function openConnections(route: ConnectionRoute, count: number): Promise<readonly RawConnection[]> {
  const wires: RawConnection[] = []
  try {
    while (wires.length < count) wires.push(await RawConnection.open(route))
    return wires
  } catch (error) {
    for (const wire of wires) wire.socket.destroy()
    throw error
  }
}

function report(
  { clients, pipeline, valueSize, keys }: BenchOptions,
  recorder: BenchRecorder,
  seconds: number,
): void {
  const stats = recorder.stats(seconds)
  const reasons = [...recorder.reasons].map(([message, count]) => ({ message, count }))
  const rows = Object.entries(stats).map(([name, { requests, per_second, p50_ms, p99_ms, max_ms }]) => [
    name,
    ...[requests, per_second].map(String),
    ...[p50_ms, p99_ms, max_ms].map((ms) => ms?.toFixed(2) ?? '-'),
  ])
  const run = { clients, pipeline, value_bytes: valueSize, keys, seconds: Number(seconds.toFixed(3)) }
  printResult(
    { ...run, ...stats, errors: recorder.errors, error_messages: reasons },
    `${counted(clients, 'client')}, pipeline ${pipeline}, ${counted(keys, 'key')} of ${bytesText(valueSize)}, ${seconds.toFixed(1)} s`,
    formatTable(['', 'REQUESTS', 'PER SECOND', 'P50 MS', 'P99 MS', 'MAX MS'], rows),
    counted(recorder.errors, 'error'),
    ...reasons.map(({ message, count }) => `  ${count}: ${message}`),
  )
}

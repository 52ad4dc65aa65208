/** CLI runner: runs `kvorum` until it exits or the test kills it. */
import assert from 'node:assert/strict'
import { type RunningProcess, type RunResult, runOrThrow, startExecutable } from './executables.ts'
import { ENTRY, type NodeProcess } from './node-process.ts'
import { until } from './wait.ts'

export type KvorumResult = RunResult

export function runKvorum(args: readonly string[]): Promise<KvorumResult> {
  return startKvorum(args).result
}

export function startKvorum(args: readonly string[]): RunningProcess {
  return startExecutable(process.execPath, [ENTRY, ...args])
}

/** Runs `kvorum`, and throws unless it succeeds. */
export function runKvorumOrThrow(...args: string[]): Promise<string> {
  return runOrThrow(process.execPath, [ENTRY, ...args])
}

/** For `-u`. */
export function urlOf({ options: { host, redisPort } }: NodeProcess): string {
  return `redis://${host}:${redisPort}`
}

/** For `node add`. */
export function peerAddress({ options: { host, peerPort } }: NodeProcess): string {
  return `${host}:${peerPort}`
}

/**
 * Runs a CLI command against a node, asserts success and returns its output. It retries if the CLI says to, which
 * happens when the leader changes.
 */
export async function askKvorum(node: NodeProcess, ...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await until(`an answer to kvorum ${words.join(' ')}`, async () => {
    const result = await runKvorum(['-u', urlOf(node), ...words])
    return /(try|ask) again/.test(result.stderr) ? null : result
  })
  assert.equal(status, 0, `kvorum ${words.join(' ')}: ${stdout}${stderr}`)
  return stdout
}

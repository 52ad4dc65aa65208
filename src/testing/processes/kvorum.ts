/** CLI runner: runs `kvorum` until it exits or the test kills it. */
import assert from 'node:assert/strict'
import { type ExecFileException, execFile } from 'node:child_process'
import { ENTRY, type NodeProcess } from './node-process.ts'
import { until } from './wait.ts'

const LIMIT_MS = 300_000

export interface KvorumResult {
  /** 1 when a signal ended it. */
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

export interface RunningKvorum {
  readonly result: Promise<KvorumResult>
  /** Sends SIGKILL and waits for the exit. */
  kill(): Promise<void>
}

export function runKvorum(args: readonly string[]): Promise<KvorumResult> {
  return startKvorum(args).result
}

export function startKvorum(args: readonly string[]): RunningKvorum {
  return startProgram(process.execPath, [ENTRY, ...args])
}

/** Runs any executable to completion. */
export function runProgram(program: string, args: readonly string[]): Promise<KvorumResult> {
  return startProgram(program, args).result
}

function startProgram(program: string, args: readonly string[]): RunningKvorum {
  let end: (result: KvorumResult) => void = () => {}
  const result = new Promise<KvorumResult>((resolve) => {
    end = resolve
  })
  const child = execFile(program, args, { timeout: LIMIT_MS }, (error, stdout, stderr) => {
    end({ status: statusOf(error), stdout, stderr })
  })
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await result
  }
  return { result, kill }
}

function statusOf(error: ExecFileException | null): number {
  if (error === null) return 0
  return typeof error.code === 'number' ? error.code : 1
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

/**
 * External executables from Debian packages that some tests use: locating them, running them to completion with input,
 * and running them in the background.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'

const DIRECTORIES = ['/usr/bin', '/usr/sbin', '/usr/local/bin', '/bin', '/sbin']
const LIMIT_MS = 300_000
const KEPT_OUTPUT = 64 * 1024

export interface ProcessResult {
  readonly status: number
  /** stdout and stderr, in order of arrival. */
  readonly output: string
}

/** The path of the executable, or null if it is not installed. */
export function findExecutable(name: string): string | null {
  return DIRECTORIES.map((folder) => `${folder}/${name}`).find((path) => existsSync(path)) ?? null
}

/** The skip reason for a test that needs these executables, or null. In CI a missing one is a failure. */
export function lacksExecutables(...names: readonly string[]): string | null {
  const missing = names.filter((name) => findExecutable(name) === null)
  return missing.length === 0 || process.env.CI !== undefined ? null : `${missing.join(', ')}: not installed`
}

/** Runs an executable to completion with `input` on stdin. The status is 1 if a signal ended it. */
export function runWithInput(name: string, args: readonly string[], input = ''): Promise<ProcessResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(findExecutable(name) ?? name, args, { timeout: LIMIT_MS })
    let output = ''
    const keep = (chunk: Buffer): void => {
      output += chunk.toString()
    }
    child.stdout.on('data', keep)
    child.stderr.on('data', keep)
    child.on('error', reject)
    child.on('close', (status) => resolve({ status: status ?? 1, output }))
    child.stdin.on('error', () => {})
    child.stdin.end(input)
  })
}

/** A background process. Its most recent output is kept, to be shown when a test fails. */
export class BackgroundProcess {
  readonly #child: ChildProcess
  readonly #ended: Promise<void>
  output = ''

  constructor(name: string, args: readonly string[]) {
    const child = spawn(findExecutable(name) ?? name, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    const keep = (chunk: Buffer): void => {
      this.output = (this.output + chunk.toString()).slice(-KEPT_OUTPUT)
    }
    child.stdout.on('data', keep)
    child.stderr.on('data', keep)
    child.on('error', (error) => keep(Buffer.from(`${error.message}\n`)))
    this.#child = child
    this.#ended = new Promise((resolve) => child.once('close', () => resolve()))
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#ended
  }
}

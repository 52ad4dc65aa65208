/**
 * Child processes for tests: locating executables from Debian packages, running them to completion, and running them in
 * the background.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'

const DIRECTORIES = ['/usr/bin', '/usr/sbin', '/usr/local/bin', '/bin', '/sbin']
const LIMIT_MS = 300_000
const OUTPUT_BYTES = 16 * 1024 * 1024
const KEPT_OUTPUT = 64 * 1024

export interface RunOptions {
  /** Milliseconds after which the process is killed. */
  readonly limitMs?: number
  readonly cwd?: string
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>>
}

export interface RunResult {
  /** 1 if a signal ended the process or it could not be started. */
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

export interface RunningProcess {
  readonly child: ChildProcess
  readonly result: Promise<RunResult>
}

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

/** Starts an executable and collects its output. Its stdin stays open. */
export function startExecutable(
  name: string,
  args: readonly string[],
  { limitMs = LIMIT_MS, cwd, env }: RunOptions = {},
): RunningProcess {
  let end: (result: RunResult) => void = () => {}
  const result = new Promise<RunResult>((resolve) => {
    end = resolve
  })
  const options = { cwd, env: { ...process.env, ...env }, timeout: limitMs, maxBuffer: OUTPUT_BYTES }
  const child = execFile(name, args, options, (error, stdout, stderr) => {
    if (error === null || typeof error.code === 'number')
      end({ status: Number(error?.code ?? 0), stdout, stderr })
    else end({ status: 1, stdout, stderr: error.code ? `${stderr}${error.message}\n` : stderr })
  })
  child.stdin?.on('error', () => {})
  return { child, result }
}

export function runExecutable(
  name: string,
  args: readonly string[],
  options?: RunOptions,
): Promise<RunResult> {
  return startExecutable(name, args, options).result
}

/** Returns stdout. On a nonzero exit status it throws with all of the output. */
export async function runOrThrow(
  name: string,
  args: readonly string[],
  options?: RunOptions,
): Promise<string> {
  const { status, stdout, stderr } = await runExecutable(name, args, options)
  if (status !== 0)
    throw new Error(`${[name, ...args].join(' ')} ended with status ${status}:\n${stdout}${stderr}`)
  return stdout
}

/** Runs an executable to completion with `input` on stdin. */
export async function runWithInput(
  name: string,
  args: readonly string[],
  input = '',
): Promise<ProcessResult> {
  const { child, result } = startExecutable(findExecutable(name) ?? name, args)
  // Rejects if the process cannot be started.
  await once(child, 'spawn')
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (text: string) => {
      output += text
    })
  }
  child.stdin?.end(input)
  return { status: (await result).status, output }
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

  get pid(): number {
    return this.#child.pid ?? 0
  }

  /** Stops the process once `use` has ended. If `use` fails, it prints the output first. */
  async during<T>(use: () => Promise<T>): Promise<T> {
    try {
      return await use()
    } catch (error) {
      process.stderr.write(`--- ${this.#child.spawnfile}\n${this.output}\n`)
      throw error
    } finally {
      await this.stop()
    }
  }

  async stop(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#ended
  }
}

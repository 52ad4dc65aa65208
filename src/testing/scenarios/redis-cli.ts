/**
 * Runner for the tests of redis-cli against a real node: every mode that needs no replication, Lua or cluster, and the
 * errors of the others. Each run has a timeout, which also stops modes that never end.
 */
import { spawn } from 'node:child_process'

const LIMIT_MS = 120_000

export interface RedisCliRun {
  readonly status: number | null
  /** Standard output, then standard error. */
  readonly text: string
}

export interface RedisCliOptions {
  readonly input?: string | Buffer
  /** The input is typed once the output matches this, because a terminal drops earlier input. */
  readonly prompt?: RegExp
  /** The process is killed as soon as its output matches this. */
  readonly enough?: RegExp
}

/** Runs an executable until it exits, matches `enough` or times out. */
export function runTool(
  executable: string,
  args: readonly string[],
  options: RedisCliOptions = {},
): Promise<RedisCliRun> {
  return new Promise((resolve, reject) => {
    // A process that never exits must not keep its output in a buffer.
    const words =
      options.enough === undefined ? [executable, ...args] : ['stdbuf', '-oL', executable, ...args]
    const child = spawn(words[0] as string, words.slice(1), { stdio: ['pipe', 'pipe', 'pipe'] })
    const [out, err] = [collect(child.stdout), collect(child.stderr)]
    const limit = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS)
    let isTyped = false
    child.stdout.on('data', () => {
      if (!isTyped && options.prompt?.test(out()) === true) {
        isTyped = true
        child.stdin.write(options.input ?? '')
      }
      if (options.enough?.test(out()) === true) child.kill('SIGKILL')
    })
    child.stdin.on('error', () => {})
    child.once('error', reject)
    child.once('close', (status) => {
      clearTimeout(limit)
      resolve({ status, text: out() + err() })
    })
    if (options.enough === undefined) child.stdin.end(options.input ?? '')
  })
}

function collect(stream: NodeJS.ReadableStream): () => string {
  let text = ''
  stream.on('data', (chunk: Buffer) => {
    text += chunk.toString()
  })
  return () => text
}

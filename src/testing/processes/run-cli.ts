/** Test helper that runs the CLI in a separate process. */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { buffer } from 'node:stream/consumers'

export interface CliResult {
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

export interface CliOptions {
  readonly cwd: string
  readonly env?: NodeJS.ProcessEnv
  readonly input?: string
  /** The name under which the binary is invoked. */
  readonly program?: 'kvorum' | 'kalam-cli'
}

const PROGRAM = new URL('../../../dist/program/main.js', import.meta.url).href
/** Not an ES module, because worker threads would inherit --input-type and reject it. */
const ENTRY = `import('${PROGRAM}').then(({ runCli }) => runCli(process.argv))`

/** Starts `kvorum` with the arguments; its standard streams are pipes. */
export function startCli(args: readonly string[], options: CliOptions): ChildProcessWithoutNullStreams {
  const env = { ...withoutSettings(process.env), ...options.env }
  return spawn(process.execPath, ['-e', ENTRY, options.program ?? 'kvorum', ...args], {
    cwd: options.cwd,
    env,
  })
}

/** Runs `kvorum` until it exits. */
export async function runCli(args: readonly string[], options: CliOptions): Promise<CliResult> {
  const child = startCli(args, options)
  child.stdin.on('error', () => {}).end(options.input ?? '')
  const [stdout, stderr] = await Promise.all([
    buffer(child.stdout),
    buffer(child.stderr),
    once(child, 'close'),
  ])
  return { status: child.exitCode, stdout: stdout.toString(), stderr: stderr.toString() }
}

/** A developer's own KVORUM_* variables must not reach a test. */
function withoutSettings(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('KVORUM_')))
}

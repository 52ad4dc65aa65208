/** Docker CLI wrapper for the container tests: commands have a timeout, and failures include their output. */
import { fileURLToPath } from 'node:url'
import { type RunOptions, runOrThrow } from '../../testing/processes/executables.ts'

const LIMIT_MS = 600_000

/** The root of the repository, as the build context. */
export const ROOT = fileURLToPath(new URL('../../../', import.meta.url))

/** Runs an executable in the repository's root by default, with enough time to build an image. */
export function run(name: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  return runOrThrow(name, args, { cwd: ROOT, limitMs: LIMIT_MS, ...options })
}

export function docker(...args: string[]): Promise<string> {
  return run('docker', args)
}

/** Why the container tests cannot run here, or null. */
export async function whyNoDocker(): Promise<string | null> {
  try {
    await run('docker', ['version', '--format', '{{.Server.Version}}'], { limitMs: 15_000 })
  } catch {
    return 'no Docker engine answers (docker version)'
  }
  try {
    await run('docker', ['compose', 'version'], { limitMs: 15_000 })
  } catch {
    return 'Docker Compose is not installed (docker compose version)'
  }
  return null
}

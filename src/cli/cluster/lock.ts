/** Lock file for a local cluster. Without it, two concurrent starts would each start every node. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { processIdentity } from '../../server/process-identity.ts'

/** Runs `work` while holding the directory's lock. A lock whose holder has exited is taken over. */
export async function withLock<T>(directory: string, work: () => Promise<T>): Promise<T> {
  mkdirSync(directory, { recursive: true })
  const path = join(directory, 'lock')
  if (!tryLock(path)) {
    const holder = liveHolder(path)
    if (holder !== null) {
      throw new CliError(
        exitCodes.failed,
        `Another command is changing the cluster in ${directory} (process ${holder})`,
      )
    }
    rmSync(path, { force: true })
    if (!tryLock(path))
      throw new CliError(exitCodes.failed, `Cannot lock ${path}: another command has just locked it`)
  }
  try {
    return await work()
  } finally {
    rmSync(path, { force: true })
  }
}

function tryLock(path: string): boolean {
  try {
    writeFileSync(path, `${process.pid} ${processIdentity(process.pid) ?? ''}`, { flag: 'wx' })
    return true
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false
    throw error
  }
}

function liveHolder(path: string): number | null {
  try {
    const text = readFileSync(path, 'utf8')
    const pid = Number.parseInt(text, 10)
    return processIdentity(pid) === text.slice(String(pid).length + 1) ? pid : null
  } catch {
    return null
  }
}

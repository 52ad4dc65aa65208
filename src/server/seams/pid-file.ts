/**
 * The PID file LOCK-<pid>: how versions without the socket lock (directory-lock.ts) mark a data directory as in use. We
 * write one for them and respect theirs. PIDs are reused and differ between containers, so a file from the current boot
 * only means that there may be a node; the process's open files decide.
 */
import { readFileSync } from 'node:fs'
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { mayOpenLog, processUsingDirectory } from '../process-identity.ts'

const NAME = /^LOCK-(\d+)$/
/** A starting node opens its directory within this time. */
const STARTING_MS = 1_000
const RETRY_MS = 20

/** Writes our PID file, then checks for others. Returns its remover. Errors: LOCKED, system errors. */
export async function writePidFile(folder: string): Promise<() => Promise<void>> {
  const own = `LOCK-${process.pid}`
  const path = join(folder, own)
  const end = (): Promise<void> => rm(path, { force: true })
  // A file with this process's own PID belongs to a dead process, or to one in another container.
  const isNumberTaken = await isOfThisBoot(folder, own)
  try {
    await writeFile(`${path}.tmp`, `${process.pid} ${machineBootId()}\n`, { mode: 0o600 })
    await rename(`${path}.tmp`, path)
    const others = (await readdir(folder)).filter((name) => NAME.test(name) && name !== own)
    const pids: number[] = []
    for (const name of others) if (await isOfThisBoot(folder, name)) pids.push(pidOf(name))
    if (isNumberTaken || pids.length > 0) await refuseUser(folder, pids)
    for (const name of others) await rm(join(folder, name), { force: true })
  } catch (error) {
    await end().catch(() => {})
    throw error
  }
  return end
}

function pidOf(name: string): number {
  return Number(NAME.exec(name)?.[1])
}

async function isOfThisBoot(folder: string, name: string): Promise<boolean> {
  try {
    return (await readFile(join(folder, name), 'utf8')) === `${pidOf(name)} ${machineBootId()}\n`
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return false
    throw error
  }
}

/** Throws if a node is using this directory, or if a claimant has not yet shown which one it uses. */
async function refuseUser(folder: string, claimants: readonly number[]): Promise<void> {
  const deadlineMs = performance.now() + STARTING_MS
  for (;;) {
    const user = processUsingDirectory(folder)
    const starting = claimants.find((pid) => mayOpenLog(pid, folder))
    if (user === 0 && starting === undefined) return
    if (user !== 0 || performance.now() > deadlineMs) throw inUse(folder, `process ${user || starting}`)
    await pause(RETRY_MS)
  }
}

export function inUse(folder: string, who: string): Error {
  const what = `data directory ${folder} is in use by ${who}; stop that node, or choose another directory with --data`
  return codedError('LOCKED', what)
}

/** PIDs restart with each boot. Returns '' if the system has no boot id. */
function machineBootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return ''
  }
}

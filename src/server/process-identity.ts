/**
 * Process identity. PIDs are reused, so a process is the one that we started only if it has the same start time and
 * boot. Likewise it owns a data directory only if it still has files of it open. This uses /proc on Linux, and ps
 * elsewhere.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { join } from 'node:path'

const SEGMENT = /\.seg( \(deleted\))?$/

/** Returns a string unique among processes with this PID, or null if the process is gone or a zombie. */
export function processIdentity(pid: number): string | null {
  return process.platform === 'linux' ? fromProc(pid) : fromPs(pid)
}

/** Returns the PID of another node with one of the directory's log segments open; 0 if none is visible. */
export function processUsingDirectory(folder: string): number {
  const own = new Set(filesIn(join(folder, 'log')))
  if (own.size === 0) return 0
  // Other readers of the log, such as a backup, do not count as using the directory.
  const others = namesIn('/proc').filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
  const isUser = (pid: string): boolean =>
    isNode(Number(pid)) && openSegments(pid).some((one) => own.has(one))
  return Number(others.find(isUser) ?? 0)
}

/**
 * Whether the process is a node that may be about to open the log in `folder`: it has no log open yet, and no other
 * directory. A node keeps its directory open from before it locks it (server/seams/directory-lock.ts).
 */
export function mayOpenLog(pid: number, folder: string): boolean {
  if (processIdentity(pid) === null || !isNode(pid) || openSegments(String(pid)).length > 0) return false
  const folders = openFiles(String(pid)).filter(
    (path) => attempt(() => statSync(path).isDirectory()) === true,
  )
  return folders.length === 0 || folders.flatMap(fileAt).includes(fileAt(folder)[0] ?? '')
}

/** Identifies files by device and inode. Empty if the system does not expose them. */
function openSegments(pid: string): string[] {
  return openFiles(pid)
    .filter((path) => SEGMENT.test(attempt(() => readlinkSync(path)) ?? ''))
    .flatMap(fileAt)
}

function openFiles(pid: string): string[] {
  const folder = `/proc/${pid}/fd`
  return namesIn(folder).map((fd) => `${folder}/${fd}`)
}

function filesIn(folder: string): string[] {
  return namesIn(folder).flatMap((name) => fileAt(join(folder, name)))
}

function fileAt(path: string): string[] {
  const stats = attempt(() => statSync(path))
  return stats === null ? [] : [`${stats.dev}:${stats.ino}`]
}

function namesIn(folder: string): string[] {
  return attempt(() => readdirSync(folder)) ?? []
}

/** Checks the process title, which a node sets before anything else. */
function isNode(pid: number): boolean {
  const title =
    process.platform === 'linux'
      ? attempt(() => readFileSync(`/proc/${pid}/cmdline`, 'latin1'))
      : spawnSync('ps', ['-o', 'command=', '-p', String(pid)], { encoding: 'utf8' }).stdout
  return /^kvorum\b/.test(title ?? '')
}

function fromProc(pid: number): string | null {
  return attempt(() => {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    // Field 2 is the command name in parentheses and may hold anything. State is field 3, start time 22.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    if (fields[0] === 'Z' || fields[0] === 'X') return null
    return `${readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim()}/${fields[19]}`
  })
}

function fromPs(pid: number): string | null {
  const result = spawnSync('ps', ['-o', 'stat=,lstart=', '-p', String(pid)], { encoding: 'utf8' })
  const line = result.status === 0 ? result.stdout.trim() : ''
  if (line === '' || line.startsWith('Z')) return null
  return line.replace(/^\S+\s+/, '')
}

/** Returns null on failure: the process or file is gone, or belongs to another user. */
function attempt<T>(look: () => T): T | null {
  try {
    return look()
  } catch {
    return null
  }
}

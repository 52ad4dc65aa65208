/**
 * A temporary directory that is removed however the command ends. If the process is killed, the next run removes it.
 */

import { accessSync, constants, rmSync } from 'node:fs'
import { mkdtemp, readdir, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { errorCode } from '../../lib/coded-error.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { directoryUser } from '../../server/seams/directory-lock.ts'
import { RealDisk } from '../../server/seams/real-disk.ts'
import type { DirectoryLock } from '../../storage/disk.ts'
import { fromCallback } from '../from-callback.ts'
import { exitInterrupted, INTERRUPT_SIGNALS } from '../interrupted.ts'

const PREFIX = 'kvorum-missing-'
/** This is on disk. On many systems /tmp uses memory, which a node on the same machine needs. */
const DISK_TMP = '/var/tmp'
/** A directory younger than this may not be locked yet. */
const SETTLED_MS = 60_000

export interface TemporaryDirectory {
  readonly path: string
  remove(): void
}

export async function temporaryDirectory(): Promise<TemporaryDirectory> {
  const { TMPDIR = '' } = process.env
  const parent = TMPDIR === '' && isWritable(DISK_TMP) ? DISK_TMP : tmpdir()
  await removeAbandoned(parent)
  let path: string
  try {
    path = await mkdtemp(join(parent, PREFIX))
  } catch (error) {
    throw new CliError(exitCodes.failed, (error as Error).message, 'TMPDIR=/another/disk kvorum restore …')
  }
  const end = (): void => exitInterrupted()
  const remove = (): void => {
    process.off('exit', remove)
    for (const signal of INTERRUPT_SIGNALS) process.off(signal, end)
    removeAll(path)
  }
  process.once('exit', remove)
  for (const signal of INTERRUPT_SIGNALS) process.once(signal, end)
  // The lock is held until the process exits and the directory is removed.
  await fromCallback<DirectoryLock>((done) => new RealDisk().lock(path, done))
  return { path, remove }
}

/** In a container, many directories are read-only. */
function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}

/** Retries, because worker threads may still be writing into the directory. */
function removeAll(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 })
}

async function removeAbandoned(parent: string): Promise<void> {
  const names = (await readdir(parent)).filter((name) => name.startsWith(PREFIX))
  for (const path of names.map((name) => join(parent, name))) {
    try {
      const { uid, mtimeMs } = await stat(path)
      const isOld = uid === process.getuid?.() && Date.now() - mtimeMs > SETTLED_MS
      if (isOld && (await directoryUser(path)) === '') removeAll(path)
    } catch (error) {
      // It was removed in the meantime.
      if (errorCode(error) !== 'ENOENT') throw error
    }
  }
}

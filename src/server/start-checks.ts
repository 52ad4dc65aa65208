/** Preflight checks of a node's certificates and data directory. They open no ports and create nothing. */
import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { errorCode } from '../lib/coded-error.ts'
import { type LogFields, silentLogger } from '../lib/logger.ts'
import type { NodeConfig } from './config.ts'
import { lostPasswordProblem } from './password-marker.ts'
import { isS3Url, s3Settings } from './s3/s3-settings.ts'
import { RealClock } from './seams/real-clock.ts'
import { directoryFailure } from './start-failure.ts'
import { NodeTls } from './tls/node-tls.ts'

export interface StartProblems {
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
}

/** Any of the `problems` would keep the node from starting. */
export function startProblems(config: NodeConfig): StartProblems {
  const problems: string[] = []
  const warnings: string[] = []
  const warn = (message: string, { event: _event, ...fields }: LogFields): void => {
    warnings.push([message, ...Object.values(fields)].join(', '))
  }
  try {
    if (config.tlsCert !== '') new NodeTls(config, new RealClock(), { ...silentLogger, warn, error: warn })
  } catch (error) {
    problems.push((error as Error).message)
  }
  try {
    if (config.storageS3 !== '') s3Settings(config.storageS3, process.env, 'Parquet exports')
  } catch (error) {
    problems.push((error as Error).message)
  }
  warnings.push(...backupWarnings(config))
  const ofFolder = [folderProblem(config.data), lostPasswordProblem(config)]
  return { problems: [...problems, ...ofFolder.filter((problem) => problem !== null)], warnings }
}

/** These are only warnings: the node still runs, and keeps retrying its backups. */
function backupWarnings({ backupTo, backupRoot, backupKeyFile }: NodeConfig): string[] {
  if (backupTo === '' && backupRoot === '') return []
  const found: string[] = []
  const check = (probe: () => void): void => {
    try {
      probe()
    } catch (error) {
      found.push(`Backups will fail: ${(error as Error).message}`)
    }
  }
  if (backupKeyFile !== '') check(() => accessSync(backupKeyFile, constants.R_OK))
  if (isS3Url(backupTo)) check(() => s3Settings(backupTo, process.env))
  else if (backupTo !== '') check(() => checkBackupDirectory(resolve(backupTo)))
  if (backupRoot !== '') check(() => checkBackupDirectory(resolve(backupRoot)))
  return found
}

/** The node does not create it: if a disk were not mounted, the backups would land on another disk. */
function checkBackupDirectory(folder: string): void {
  if (!existsSync(folder)) throw new Error(`the directory ${folder} does not exist; create it first`)
  accessSync(folder, constants.W_OK)
}

/** Checks the directory, or its nearest ancestor that exists. */
function folderProblem(folder: string): string | null {
  for (let at = resolve(folder); ; at = dirname(at)) {
    try {
      if (!statSync(at).isDirectory()) return directoryFailure(folder, 'ENOTDIR', at)
      accessSync(at, constants.R_OK | constants.W_OK | constants.X_OK)
      return null
    } catch (error) {
      if (errorCode(error) !== 'ENOENT')
        return directoryFailure(folder, errorCode(error), (error as Error).message)
    }
  }
}

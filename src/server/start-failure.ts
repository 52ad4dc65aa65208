/**
 * Startup error messages: names the setting behind a system error, and says what to do. Other errors keep their own
 * message.
 */

import { errorCode } from '../lib/coded-error.ts'
import { bracketed } from '../lib/host-port.ts'
import { SHARDS_MAX } from '../protocol/shards.ts'
import type { NodeConfig } from './config.ts'

type PortConfig = Pick<
  NodeConfig,
  'host' | 'redisPort' | 'httpPort' | 'peerPort' | 'onePort' | 'hasPeerPort'
> &
  Partial<Pick<NodeConfig, 'postgresPort' | 'sentinelPort' | 'redisClusterPort'>>
export type FailingConfig = PortConfig & Pick<NodeConfig, 'data'>

/** The fields that Node.js adds to the error of a failed system call. */
interface SystemError extends Error {
  readonly syscall?: string
  readonly path?: string
  readonly port?: number
}

const LISTEN_REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use by another process; stop that process, or choose another port',
  EACCES: 'permission denied; choose a port above 1023',
  EADDRNOTAVAIL: 'the address does not belong to this machine',
}

export const DIRECTORY_REASONS: Readonly<Record<string, string>> = {
  EEXIST: 'the path is not a directory',
  ENOTDIR: 'the path is not a directory',
  ENOENT: 'it does not exist and cannot be created',
  EACCES: 'this user has no read and write permission for it',
  EPERM: 'the operating system does not permit this user to write to it',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
}

/** 'Cannot listen on HOST:PORT (--flag): ...', 'Cannot use FOLDER (--data): ...', or the error's own message. */
export function startFailure(error: Error, config: FailingConfig): string {
  const { syscall = '', path, port } = error as SystemError
  const code = errorCode(error)
  if (syscall === 'getaddrinfo')
    return `Cannot listen on ${config.host} (--host): the name cannot be resolved (${code})`
  if (syscall === 'listen' && LISTEN_REASONS[code] !== undefined) {
    const flag = code === 'EADDRNOTAVAIL' ? '--host' : flagOfPort(port, config)
    const where = port === undefined ? config.host : `${bracketed(config.host)}:${port}`
    return `Cannot listen on ${where} (${flag}): ${LISTEN_REASONS[code]} (${code})`
  }
  const isInFolder = path !== undefined && (path.startsWith(config.data) || config.data.startsWith(path))
  if (isInFolder && DIRECTORY_REASONS[code] !== undefined)
    return directoryFailure(config.data, code, error.message)
  return error.message
}

/** Explains the system error `code` for the data directory. */
export function directoryFailure(folder: string, code: string, detail: string): string {
  return `Cannot use ${folder} (--data): ${DIRECTORY_REASONS[code] ?? code} (${detail})`
}

function flagOfPort(port: number | undefined, config: PortConfig): string {
  if (config.hasPeerPort && port === config.peerPort) return '--peer-port'
  if (port !== undefined && port === config.postgresPort) return '--postgres-port'
  if (port !== undefined && port === config.sentinelPort) return '--sentinel-port'
  const first = config.redisClusterPort ?? Number.NaN
  const isOfShard = port !== undefined && port >= first && port < first + SHARDS_MAX
  if (isOfShard && port !== config.httpPort && port !== config.redisPort) return '--redis-cluster-port'
  if (config.onePort) return '--addr'
  return port === config.httpPort ? '--http-port' : '--redis-port'
}

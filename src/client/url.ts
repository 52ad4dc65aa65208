/**
 * Server URLs: redis://user:password@host:port/database, or host:port. The default port is 6379, and rediss:// is the
 * same over TLS.
 */
import { bracketed } from '../lib/host-port.ts'

export interface ServerUrl {
  readonly host: string
  readonly port: number
  /** '' if none was given. */
  readonly user: string
  readonly password: string
  readonly database: number
  /** Whether to connect over TLS. */
  readonly tls?: boolean
}

const DEFAULT_PORT = 6379

/** Parses a server URL. Throws a TypeError that shows the expected form. */
export function parseServerUrl(text: string): ServerUrl {
  const full = text.includes('://') ? text : `redis://${text}`
  const form = 'redis[s]://[[user]:password@]host[:port][/database]'
  const message = `Invalid server address '${withoutPassword(text)}': expected ${form}`
  let url: URL
  try {
    url = new URL(full)
  } catch {
    throw new TypeError(message)
  }
  const isTls = url.protocol === 'rediss:'
  if ((url.protocol !== 'redis:' && !isTls) || url.hostname === '') throw new TypeError(message)
  const database = url.pathname.replace(/^\//, '')
  if (!/^\d{0,4}$/.test(database)) throw new TypeError(message)
  return {
    host: url.hostname.replace(/^\[|\]$/g, ''),
    port: url.port === '' ? DEFAULT_PORT : Number(url.port),
    user: decodeURIComponent(url.username),
    password: decodeURIComponent(url.password),
    database: Number(database),
    ...(isTls ? { tls: true } : {}),
  }
}

/** Formats the URL without its password, for messages. */
export function formatServerUrl(url: ServerUrl): string {
  const scheme = url.tls === true ? 'rediss' : 'redis'
  return `${scheme}://${bracketed(url.host)}:${url.port}${url.database === 0 ? '' : `/${url.database}`}`
}

function withoutPassword(text: string): string {
  return text.replace(/:(?!\/\/).*@/s, ':***@')
}

/**
 * Server discovery for SQL. http:// addresses are used as given. For any other target (a Redis URL, a node of the local
 * cluster, or none), the node is asked for the HTTP addresses.
 */

import type { Connection } from '../../client/connection.ts'
import { ReplyError } from '../../client/reply.ts'
import type { TlsOptions } from '../../client/socket.ts'
import { formatHostPort, type HostPort, isLoopbackHost } from '../../lib/host-port.ts'
import { CliError, exitCodes, usageError } from '../cli-error.ts'
import { fetchOver } from '../http-exchange.ts'
import { fetchStatus, type StatusReport } from '../probe.ts'
import {
  candidateOf,
  candidates,
  clientPassword,
  connectTarget,
  resolveAdvertised,
  type TargetOptions,
  tlsOptions,
} from '../target.ts'

export interface SqlCredentials {
  readonly user?: string
  readonly password?: string
  readonly token?: string
}

export interface SqlServer {
  readonly url: URL
  readonly tls: TlsOptions
  /** '' = no credentials. */
  readonly authorization: string
}

/** Throws if the addresses reported by the node at `reporter` must not be trusted. */
type AddressValidator = (status: StatusReport, reporter: HostPort) => void

/** Any of the returned servers can serve every request. */
export async function sqlServers(
  target: TargetOptions,
  account: SqlCredentials,
  validate?: AddressValidator,
): Promise<readonly SqlServer[]> {
  const given = target.url ?? (target.node === undefined ? [process.env.KVORUM_URL ?? ''] : [])
  const urls = given.flatMap((text) => text.split(',')).filter((text) => /^\s*https?:/i.test(text))
  if (urls.length > 0) return urls.map((text) => serverAt(httpUrl(text), target, account))
  const { password } = account
  const connection = await connectTarget(
    discoveryTarget(target, account),
    password === undefined ? {} : { password },
  )
  try {
    const { server, caFile } = candidateOf(connection, target)
    const scheme = server.tls === true ? 'https' : 'http'
    const at = (address: string): SqlServer => {
      const url = new URL(`${scheme}://${address}`)
      url.username = encodeURIComponent(server.user)
      url.password = encodeURIComponent(server.password)
      return serverAt(url, target, account, caFile)
    }
    const addresses = await httpAddresses(connection, validate).catch((error: unknown) => {
      if (!(error instanceof ReplyError && error.code === 'NOPERM')) throw error
      return publicAddresses(at(formatHostPort(server.host, server.port)))
    })
    const fromHere = addresses.map((address) => {
      const resolved = resolveAdvertised(address, server)
      return resolved === null ? address : formatHostPort(resolved.host, resolved.port)
    })
    return [...new Set(fromHere)].map(at)
  } finally {
    connection.close()
  }
}

/** Discovery runs as --user only with that user's own password: a URL may carry someone else's. */
function discoveryTarget(target: TargetOptions, { password, token }: SqlCredentials): TargetOptions {
  const { user, ...withoutUser } = target
  const isInUrl = candidates(target).some(({ server }) => server.password !== '')
  const isOwnPassword = password === undefined ? isInUrl || clientPassword() !== '' : !isInUrl
  return isOwnPassword && token === undefined ? target : withoutUser
}

/** The address of the queried node comes first. */
async function httpAddresses(
  connection: Connection,
  validate?: AddressValidator,
): Promise<readonly string[]> {
  const status = await fetchStatus(connection)
  // Inside the node's own container, the advertised address has the published port, which is not reachable.
  const { KVORUM_ADVERTISE_HTTP: advertised, KVORUM_HTTP_PORT: port = `${DEFAULT_PORT}` } = process.env
  if (
    advertised === status.httpAddress &&
    isLoopbackHost(connection.url.host) &&
    /^[1-9]\d{0,4}$/.test(port)
  ) {
    return [formatHostPort(connection.url.host, Number(port))]
  }
  validate?.(status, connection.url)
  const addresses = [status, ...status.peers].map(({ httpAddress }) => httpAddress).filter(Boolean)
  return addresses.length > 0 ? addresses : [formatHostPort(connection.url.host, DEFAULT_PORT)]
}

/** For a user who may not read the status: the Redis port serves /health to everyone, and it lists the members. */
async function publicAddresses({ url, tls }: SqlServer): Promise<readonly string[]> {
  const response = await fetchOver(tls, `${url.origin}/health`, { signal: AbortSignal.timeout(HEALTH_MS) })
  const health = (await response.json()) as { cluster?: { nodes?: readonly { url: string }[] } }
  const others = (health.cluster?.nodes ?? []).filter((node) => URL.canParse(node.url))
  if (others.length > 0) return others.map((node) => new URL(node.url).host)
  const message = "This command needs the node's HTTP port, and this user is not allowed to look it up"
  throw new CliError(exitCodes.forbidden, message, 'kvorum -u http://host:port')
}

const HEALTH_MS = 5_000
const DEFAULT_PORT = 8080

function httpUrl(text: string): URL {
  try {
    return new URL(text.trim())
  } catch {
    const shown = text.replace(/\/\/.*@/s, '//***@')
    throw usageError(`Invalid server URL '${shown}': expected http://host:port`)
  }
}

function serverAt(url: URL, target: TargetOptions, account: SqlCredentials, caFile?: string): SqlServer {
  const isSecure = url.protocol === 'https:'
  return {
    url,
    tls: isSecure ? tlsOptions(target, caFile) : {},
    authorization: authorizationOf(
      url,
      target.user === undefined ? account : { user: target.user, ...account },
    ),
  }
}

/** Credentials come from the flags, then the URL, then the environment. */
function authorizationOf(url: URL, { user, password, token }: SqlCredentials): string {
  if (token !== undefined) return `Bearer ${token}`
  const name = user ?? decodeURIComponent(url.username)
  const secret = password ?? (url.password === '' ? clientPassword() : decodeURIComponent(url.password))
  if (name === '' && secret === '') return ''
  return basicAuthorization(name === '' ? 'root' : name, secret)
}

export function basicAuthorization(name: string, password: string): string {
  return `Basic ${Buffer.from(`${name}:${password}`).toString('base64')}`
}

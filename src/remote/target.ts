/**
 * Server selection for a command: -u URL, -n NODE of the local cluster, KVORUM_URL, or a node on this machine.
 * KVORUM_HOST and KVORUM_REDIS_PORT, which set a node's listen address, apply here too, as in a container. Any node
 * serves any request, so the candidates are tried in order.
 */

import { readFileSync } from 'node:fs'
import { Connection, ConnectionError, type ConnectOptions } from '../client/connection.ts'
import type { TlsOptions } from '../client/socket.ts'
import { parseServerUrl, type ServerUrl } from '../client/url.ts'
import {
  type HostPort,
  hostFromHere,
  isLoopbackHost,
  isWildcardHost,
  parseHostPort,
} from '../lib/host-port.ts'
import { foreignSecretIn, readFailure, secretIn } from '../lib/text-file.ts'
import { readContainerPorts } from '../server/container-ports.ts'
import { readPem } from '../server/tls/pem-file.ts'
import { CliError, exitCodes, usageError } from './cli-error.ts'
import {
  DEFAULT_CLUSTER_DIRECTORY,
  DEFAULT_PORTS,
  findNode,
  HOST,
  type LocalNode,
  loadLayout,
} from './cluster-layout.ts'
import { visibleLines } from './text-width.ts'

export interface TargetOptions {
  readonly url?: readonly string[]
  readonly node?: string
  /** Overrides the user in a URL. */
  readonly user?: string
  /** Milliseconds. */
  readonly timeout?: number
  /** Use TLS regardless of the URL's scheme. */
  readonly tls?: boolean
  /** Paths of PEM files: the servers' CA, and the client's certificate and key. */
  readonly cacert?: string
  readonly cert?: string
  readonly key?: string
}

/** A server, and the generated CA if it belongs to a local cluster. */
export interface ServerCandidate {
  readonly server: ServerUrl
  readonly caFile?: string | undefined
}

/** The servers to try, in order. Throws CliError for a URL or a name that cannot be used. */
export function candidates(options: TargetOptions): ServerCandidate[] {
  const urls = options.url ?? (process.env.KVORUM_URL ? [process.env.KVORUM_URL] : [])
  if (options.url !== undefined && options.node !== undefined) {
    throw usageError('Use either --url or --node, not both')
  }
  const node = options.node ?? process.env.KVORUM_NODE
  if (options.url === undefined && node !== undefined) return [nodeNamed(node)]
  if (urls.length > 0)
    return urls.flatMap((text) => text.split(',')).map((text) => ({ server: usableUrl(text) }))
  const layout = loadLayout(DEFAULT_CLUSTER_DIRECTORY)
  const known = layout?.nodes.map(localNode) ?? []
  const own = ownPort()
  const isKnown = known.some(
    ({ server }) => server.port === own.server.port && server.host === own.server.host,
  )
  return isKnown ? known : [...known, own]
}

/** Connects to the first candidate that accepts; throws the first failure when none does. */
export async function connectTarget(
  options: TargetOptions,
  more: ConnectOptions = {},
  among: readonly ServerCandidate[] = candidates(options),
): Promise<Connection> {
  let failure: unknown = null
  for (const candidate of among) {
    try {
      return await connectCandidate(candidate, options, more)
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error
      failure ??= error
    }
  }
  throw failure
}

/** Runs `work` on a new connection, and closes it afterwards. */
export async function withConnection<T>(
  target: TargetOptions,
  work: (connection: Connection) => Promise<T>,
): Promise<T> {
  const connection = await connectTarget(target)
  try {
    return await work(connection)
  } finally {
    connection.close()
  }
}

/** Connects to exactly this candidate. */
export async function connectCandidate(
  { server, caFile }: ServerCandidate,
  options: TargetOptions,
  more: ConnectOptions = {},
): Promise<Connection> {
  const isTls = server.tls === true || options.tls === true
  const named = { ...server, user: options.user ?? server.user }
  const connection = await Connection.open(isTls ? { ...named, tls: true } : named, {
    ...(isTls && { tls: tlsOptions(options, caFile) }),
    clientName: 'kvorum-cli',
    password: clientPassword(),
    ...(options.timeout !== undefined && { commandTimeoutMs: options.timeout }),
    ...more,
  })
  if (options.user === undefined || (server.password || (more.password ?? clientPassword())) !== '')
    return connection
  // Without a password the handshake names no user, so the connection would keep the default user's privileges.
  await connection.command('AUTH', options.user, '').catch((error: unknown) => {
    connection.close()
    throw error
  })
  return connection
}

/** The connection's server with its credentials and CA, for further connections to it or to other members. */
export function candidateOf(connection: Connection, options: TargetOptions): ServerCandidate {
  const { host, port } = connection.url
  const found = candidates(options).find(({ server }) => server.host === host && server.port === port)
  return { server: connection.url, caFile: found?.caFile }
}

/**
 * Resolves an address advertised by the node at `reporter`. A node that knows no host name advertises 127.0.0.1, which
 * means its own machine. Connecting to ours instead would send the password to an unrelated server.
 */
export function resolveAdvertised(address: string, reporter: HostPort): HostPort | null {
  const advertised = parseHostPort(address)
  if (advertised === null) return null
  const isOnReporter =
    isWildcardHost(advertised.host) || (isLoopbackHost(advertised.host) && !isLoopbackHost(reporter.host))
  return isOnReporter ? { ...advertised, host: reporter.host } : advertised
}

/** The password for servers whose URL carries none: KVORUM_PASSWORD, its _FILE twin, or redis-cli's variable. */
export function clientPassword(): string {
  const path = process.env.KVORUM_PASSWORD_FILE ?? ''
  if (path !== '') return passwordIn(path)
  return process.env.KVORUM_PASSWORD ?? process.env.REDISCLI_AUTH ?? ''
}

function passwordIn(path: string): string {
  try {
    // Decode non-UTF-8 bytes as a node does. A node that reads this file has already warned about them.
    const bytes = readFileSync(path)
    return foreignSecretIn(bytes) ?? secretIn(bytes)
  } catch (error) {
    throw usageError(`Cannot read ${path} (KVORUM_PASSWORD_FILE): ${readFailure(error)}`)
  }
}

function usableUrl(text: string): ServerUrl {
  try {
    return parseServerUrl(asRedisUrl(text.trim()))
  } catch (error) {
    throw usageError(error instanceof Error ? error.message : String(error))
  }
}

/** A node's HTTP port also accepts Redis commands. */
function asRedisUrl(text: string): string {
  if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) return text
  const { protocol, username, password, hostname, port } = new URL(text)
  const [scheme, usualPort] = protocol === 'https:' ? ['rediss', 443] : ['redis', 80]
  return `${scheme}://${username}:${password}@${hostname}:${port || usualPort}`
}

function localPort(port: number, host = HOST): ServerCandidate {
  return { server: { host, port, user: '', password: '', database: 0 } }
}

/** The Redis port of a node started with this environment. */
function ownPort(): ServerCandidate {
  const { KVORUM_HOST = '', KVORUM_REDIS_PORT = '' } = process.env
  const port = /^[1-9]\d{0,4}$/.test(KVORUM_REDIS_PORT)
    ? Number(KVORUM_REDIS_PORT)
    : (readContainerPorts() ?? { redisPort: DEFAULT_PORTS.redis }).redisPort
  if (port === undefined) throw new CliError(exitCodes.unreachable, 'The node has not opened its ports yet')
  return localPort(port, hostOfNode(KVORUM_HOST))
}

function hostOfNode(setting: string): string {
  return setting === '' ? HOST : hostFromHere(setting)
}

/** The candidate for a node of the local cluster. */
export function localNode(node: LocalNode): ServerCandidate {
  const { server } = localPort(node.redisPort)
  return node.caFile === undefined ? { server } : { server: { ...server, tls: true }, caFile: node.caFile }
}

/** TLS options from flags, or from the corresponding environment variables. */
export function tlsOptions(options: TargetOptions, caFile?: string): TlsOptions {
  const ca = options.cacert ?? process.env.KVORUM_CACERT ?? caFile
  const cert = options.cert ?? process.env.KVORUM_CERT
  const key = options.key ?? process.env.KVORUM_KEY
  return { ...pem('ca', ca), ...pem('cert', cert), ...pem('key', key) }
}

/** The flag and the expected content of each PEM file. */
const PEM = {
  ca: ['--cacert', 'certificate'],
  cert: ['--cert', 'certificate'],
  key: ['--key', 'private key'],
} as const

const warn = (problem: string): void => void process.stderr.write(`warning: ${visibleLines(problem)}\n`)

function pem(name: keyof typeof PEM, path: string | undefined): TlsOptions {
  if (path === undefined || path === '') return {}
  const [flag, content] = PEM[name]
  try {
    return { [name]: readPem(path, flag, content, name === 'ca' ? warn : undefined).join('') }
  } catch (error) {
    throw usageError((error as Error).message)
  }
}

/** Looks the node up in the local cluster's layout, or uses the default ports if there is none. */
function nodeNamed(name: string): ServerCandidate {
  const layout = loadLayout(DEFAULT_CLUSTER_DIRECTORY)
  if (layout !== null) return localNode(findNode(layout, name))
  const match = /^(?:node)?([1-9]\d?)$/.exec(name)
  if (match !== null) {
    return localPort(DEFAULT_PORTS.redis + Number(match[1]) - 1, hostOfNode(process.env.KVORUM_HOST ?? ''))
  }
  throw usageError(`There is no local cluster with a node '${name}'`, 'kvorum -u redis://host:port')
}

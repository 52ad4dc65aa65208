/**
 * Which server a command talks to: -u URL, -n NODE of the local cluster, KVORUM_URL, or whatever runs on this machine.
 * KVORUM_HOST and KVORUM_REDIS_PORT, which tell a node where to listen, tell it here too, as in a container. Any node
 * serves every request, so several candidates are tried in turn.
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
import { readPem } from '../server/tls/pem-file.ts'
import {
  DEFAULT_FOLDER,
  DEFAULT_PORTS,
  findNode,
  HOST,
  type LocalNode,
  loadLayout,
} from './cluster/layout.ts'
import { CliError, exitCodes, note } from './exit.ts'

export interface TargetOptions {
  readonly url?: readonly string[]
  readonly node?: string
  /** In the place of the one that a URL names. */
  readonly user?: string
  /** Milliseconds. */
  readonly timeout?: number
  /** TLS whatever the URL says. */
  readonly tls?: boolean
  /** Paths of PEM files: the authority of the servers, and this client's own certificate. */
  readonly cacert?: string
  readonly cert?: string
  readonly key?: string
}

/** A server, and the authority that a cluster on this machine has made for itself. */
export interface Candidate {
  readonly server: ServerUrl
  readonly caFile?: string | undefined
}

/** The servers to try, in order. Throws CliError for a URL or a name that cannot be used. */
export function candidates(options: TargetOptions): Candidate[] {
  const urls = options.url ?? (process.env.KVORUM_URL ? [process.env.KVORUM_URL] : [])
  if (options.url !== undefined && options.node !== undefined) {
    throw new CliError(exitCodes.usage, 'Give --url or --node, not both')
  }
  const node = options.node ?? process.env.KVORUM_NODE
  if (options.url === undefined && node !== undefined) return [nodeNamed(node)]
  if (urls.length > 0)
    return urls.flatMap((text) => text.split(',')).map((text) => ({ server: usableUrl(text) }))
  const layout = loadLayout(DEFAULT_FOLDER)
  const known = layout?.nodes.map(localNode) ?? []
  const own = ownPort()
  const isKnown = known.some(
    ({ server }) => server.port === own.server.port && server.host === own.server.host,
  )
  return isKnown ? known : [...known, own]
}

/** Connects to the first candidate that accepts; throws the first failure when none does. */
export async function connectTarget(options: TargetOptions, more: ConnectOptions = {}): Promise<Connection> {
  let failure: unknown = null
  for (const candidate of candidates(options)) {
    try {
      return await connectCandidate(candidate, options, more)
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error
      failure ??= error
    }
  }
  throw failure
}

/** Connects to this one and no other. */
export async function connectCandidate(
  { server, caFile }: Candidate,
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
  // Without a password the greeting names no user, and would leave the rights of the default one.
  await connection.command('AUTH', options.user, '').catch((error: unknown) => {
    connection.close()
    throw error
  })
  return connection
}

/** Where `connection` leads, for further connections there and to the other members: with login and authority. */
export function candidateOf(connection: Connection, options: TargetOptions): Candidate {
  const { host, port } = connection.url
  const found = candidates(options).find(({ server }) => server.host === host && server.port === port)
  return { server: connection.url, caFile: found?.caFile }
}

/**
 * An address that the node at `teller` has told, as it is reached from here. A node that knows no name of its machine
 * says 127.0.0.1: that is where the node was found, and a password sent to this machine would go to a stranger.
 */
export function placeTold(address: string, teller: HostPort): HostPort | null {
  const place = parseHostPort(address)
  if (place === null) return null
  const isThere = isWildcardHost(place.host) || (isLoopbackHost(place.host) && !isLoopbackHost(teller.host))
  return isThere ? { ...place, host: teller.host } : place
}

/** The password for servers whose URL carries none: KVORUM_PASSWORD, its _FILE twin, or redis-cli's variable. */
export function clientPassword(): string {
  const path = process.env.KVORUM_PASSWORD_FILE ?? ''
  if (path !== '') return passwordIn(path)
  return process.env.KVORUM_PASSWORD ?? process.env.REDISCLI_AUTH ?? ''
}

function passwordIn(path: string): string {
  try {
    // The node with the same file has warned of letters that are not UTF-8, and reads them in the same way.
    const bytes = readFileSync(path)
    return foreignSecretIn(bytes) ?? secretIn(bytes)
  } catch (error) {
    throw new CliError(exitCodes.usage, `Cannot read ${path} (KVORUM_PASSWORD_FILE): ${readFailure(error)}`)
  }
}

function usableUrl(text: string): ServerUrl {
  try {
    return parseServerUrl(asRedisUrl(text.trim()))
  } catch (error) {
    throw new CliError(exitCodes.usage, error instanceof Error ? error.message : String(error))
  }
}

/** The HTTP port of a node takes commands as well. */
function asRedisUrl(text: string): string {
  if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) return text
  const { protocol, username, password, hostname, port } = new URL(text)
  const [scheme, usualPort] = protocol === 'https:' ? ['rediss', 443] : ['redis', 80]
  return `${scheme}://${username}:${password}@${hostname}:${port || usualPort}`
}

function localPort(port: number, host = HOST): Candidate {
  return { server: { host, port, user: '', password: '', database: 0 } }
}

/** Of the node that is started with this environment. */
function ownPort(): Candidate {
  const { KVORUM_HOST = '', KVORUM_REDIS_PORT = '' } = process.env
  const port = /^[1-9]\d{0,4}$/.test(KVORUM_REDIS_PORT) ? Number(KVORUM_REDIS_PORT) : DEFAULT_PORTS.redis
  return localPort(port, hostOfNode(KVORUM_HOST))
}

function hostOfNode(setting: string): string {
  return setting === '' ? HOST : hostFromHere(setting)
}

/** A node of a cluster on this machine. */
export function localNode(node: LocalNode): Candidate {
  const { server } = localPort(node.redisPort)
  return node.caFile === undefined ? { server } : { server: { ...server, tls: true }, caFile: node.caFile }
}

/** What flags, or the variables of the same names, say of TLS. */
export function tlsOptions(options: TargetOptions, caFile?: string): TlsOptions {
  const ca = options.cacert ?? process.env.KVORUM_CACERT ?? caFile
  const cert = options.cert ?? process.env.KVORUM_CERT
  const key = options.key ?? process.env.KVORUM_KEY
  return { ...pem('ca', ca), ...pem('cert', cert), ...pem('key', key) }
}

/** What a file holds, and the flag that names it. */
const PEM = {
  ca: ['--cacert', 'certificate'],
  cert: ['--cert', 'certificate'],
  key: ['--key', 'private key'],
} as const

const warn = (problem: string): void => note(`warning: ${problem}`)

function pem(name: keyof typeof PEM, path: string | undefined): TlsOptions {
  if (path === undefined || path === '') return {}
  const [flag, content] = PEM[name]
  try {
    return { [name]: readPem(path, flag, content, name === 'ca' ? warn : undefined).join('') }
  } catch (error) {
    throw new CliError(exitCodes.usage, (error as Error).message)
  }
}

/** By the local cluster's layout, or, where none was started from this folder, by the default ports. */
function nodeNamed(name: string): Candidate {
  const layout = loadLayout(DEFAULT_FOLDER)
  if (layout !== null) return localNode(findNode(layout, name))
  const match = /^(?:node)?([1-9]\d?)$/.exec(name)
  if (match !== null) {
    return localPort(DEFAULT_PORTS.redis + Number(match[1]) - 1, hostOfNode(process.env.KVORUM_HOST ?? ''))
  }
  throw new CliError(
    exitCodes.usage,
    `There is no local cluster with a node '${name}'`,
    'kvorum -u redis://host:port',
  )
}

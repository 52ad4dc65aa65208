/**
 * The client library's link to the cluster that the options name: it repeats requests at other nodes and applies no
 * write twice. The verbs use it below `Client`, which decodes values by their media type, for they must show the bytes.
 */
import { Link } from '../../client/link/link.ts'
import { whyNot } from '../../client/socket.ts'
import { type HostPort, isLoopbackHost, parseHostPort } from '../../lib/host-port.ts'
import type { StatusReport } from '../cluster/probe.ts'
import { CliError, exitCodes, usageError } from '../exit.ts'
import { fetchOver } from '../http-exchange.ts'
import { type SqlServer, sqlServers } from '../sql/servers.ts'
import { candidates, type TargetOptions, tlsOptions } from '../target.ts'

/** The longest time that a timer takes. */
const NO_LIMIT_MS = 2 ** 31 - 1
const NAME_HTTP_PORT = 'kvorum -u http://host:port, with the HTTP port as it is reached from here'

export async function openLink(target: TargetOptions, onRetry?: (error: Error) => void): Promise<Link> {
  const database = candidates(target)[0]?.server.database
  const servers = await serversOf(target)
  const timeoutMs = target.timeout === 0 ? NO_LIMIT_MS : (target.timeout ?? 10_000)
  await requireOne(servers, timeoutMs)
  return new Link({
    addresses: servers.map(({ url }) => url.origin),
    database,
    timeoutMs,
    onRetry,
    fetch: (url, init) => {
      const server = servers.find((one) => url.startsWith(`${one.url.origin}/`))
      if (server === undefined) throw usageError(`Cannot ask ${url}: it is none of the servers`)
      const { tls, authorization } = server
      return fetchOver(tls, url, {
        ...init,
        headers: { ...init.headers, ...(authorization && { authorization }) },
      })
    },
  })
}

/** As for `get`, and unlike for `sql`: KVORUM_NODE wins over KVORUM_URL, and --tls over http://. */
async function serversOf(target: TargetOptions): Promise<readonly SqlServer[]> {
  const node = target.url === undefined ? (target.node ?? process.env.KVORUM_NODE) : undefined
  const servers = await sqlServers(node === undefined ? target : { ...target, node }, {}, refuseForwarded)
  if (target.tls !== true) return servers
  return servers.map((server) =>
    server.url.protocol === 'https:'
      ? server
      : {
          ...server,
          url: new URL(`https://${server.url.hostname}:${server.url.port || 80}`),
          tls: tlsOptions(target),
        },
  )
}

/** Behind a tunnel or a port of a container, 127.0.0.1:8080 of the node is not that of here, where another may run. */
function refuseForwarded({ redisAddress, httpAddress }: StatusReport, { port }: HostPort): void {
  const told = [redisAddress, httpAddress].map(parseHostPort)
  if (!told.every((place) => place !== null && isLoopbackHost(place.host) && place.port !== port)) return
  const message = `This needs the HTTP port, and port ${port} is forwarded: the node knows only its own ${httpAddress}`
  throw new CliError(exitCodes.unreachable, message, NAME_HTTP_PORT)
}

/** The link would go on trying until its time is over; who has mistyped an address wants to hear of it now. */
async function requireOne(servers: readonly SqlServer[], timeoutMs: number): Promise<void> {
  const over = new AbortController()
  const timer = setTimeout(() => over.abort(), timeoutMs)
  try {
    await Promise.any(
      servers.map(({ url, tls }) => fetchOver(tls, `${url.origin}/livez`, { signal: over.signal })),
    )
  } catch (error) {
    const why = over.signal.aborted
      ? `no answer within ${timeoutMs} ms`
      : whyNot((error as AggregateError).errors[0])
    throw new CliError(
      exitCodes.unreachable,
      `Cannot connect to ${servers[0]?.url.origin}: ${why}`,
      NAME_HTTP_PORT,
    )
  } finally {
    clearTimeout(timer)
    over.abort()
  }
}

/**
 * Opens the client library's `Link`, which fails over between nodes and never applies a write twice. Subcommands bypass
 * `Client`, because it decodes values by media type and they must print the raw bytes.
 */
import { Link } from '../../client/link/link.ts'
import { describeSocketError } from '../../client/socket.ts'
import { type HostPort, isLoopbackHost, parseHostPort } from '../../lib/host-port.ts'
import { urlInShard } from '../../protocol/shards.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { fetchOver } from '../../remote/http-exchange.ts'
import type { StatusReport } from '../../remote/probe.ts'
import { type SqlServer, sqlServers } from '../../remote/sql/servers.ts'
import { candidates, type TargetOptions, tlsOptions } from '../../remote/target.ts'

/** The maximum delay of a timer. */
const NO_LIMIT_MS = 2 ** 31 - 1
const HTTP_PORT_HINT = 'kvorum -u http://host:port, with an HTTP port that is reachable from this machine'

/** With `shard`, the link addresses that shard's Redis Cluster keys. */
export async function openLink(
  target: TargetOptions,
  onRetry?: (error: Error) => void,
  shard?: number,
): Promise<Link> {
  const database = shard === undefined ? candidates(target)[0]?.server.database : 0
  const servers = await serversOf(target)
  const timeoutMs = target.timeout === 0 ? NO_LIMIT_MS : (target.timeout ?? 10_000)
  await requireReachable(servers, timeoutMs)
  return new Link({
    addresses: servers.map(({ url }) => url.origin),
    database,
    timeoutMs,
    onRetry,
    fetch: (url, init) => {
      const server = servers.find((one) => url.startsWith(`${one.url.origin}/`))
      if (server === undefined)
        throw usageError(`Cannot send a request to ${url}: it is not one of the configured servers`)
      const { tls, authorization } = server
      return fetchOver(tls, shard === undefined ? url : urlInShard(url, shard), {
        ...init,
        headers: { ...init.headers, ...(authorization && { authorization }) },
      })
    },
  })
}

/** As for `get`, and unlike `sql`, KVORUM_NODE overrides KVORUM_URL, and --tls overrides http://. */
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

/** Through a tunnel or a container port, the node's 127.0.0.1:8080 is not ours, where another server may run. */
function refuseForwarded({ redisAddress, httpAddress }: StatusReport, { port }: HostPort): void {
  const advertised = [redisAddress, httpAddress].map(parseHostPort)
  if (
    !advertised.every((address) => address !== null && isLoopbackHost(address.host) && address.port !== port)
  )
    return
  const message =
    `This command requires the HTTP port, but port ${port} is forwarded ` +
    `and the node advertises only its local address ${httpAddress}`
  throw new CliError(exitCodes.unreachable, message, HTTP_PORT_HINT)
}

/** Fails fast on a mistyped address. The link itself would retry until its timeout. */
async function requireReachable(servers: readonly SqlServer[], timeoutMs: number): Promise<void> {
  const over = new AbortController()
  const timer = setTimeout(() => over.abort(), timeoutMs)
  try {
    await Promise.any(
      servers.map(({ url, tls }) => fetchOver(tls, `${url.origin}/livez`, { signal: over.signal })),
    )
  } catch (error) {
    const why = over.signal.aborted
      ? `no answer within ${timeoutMs} ms`
      : describeSocketError((error as AggregateError).errors[0])
    throw new CliError(
      exitCodes.unreachable,
      `Cannot connect to ${servers[0]?.url.origin}: ${why}`,
      HTTP_PORT_HINT,
    )
  } finally {
    clearTimeout(timer)
    over.abort()
  }
}

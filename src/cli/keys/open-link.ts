/**
 * The client library's link to the cluster that the options name: it repeats requests at other nodes and applies no
 * write twice. The verbs use it below `Client`, which decodes values by their media type, for they must show the bytes.
 */
import { Link } from '../../client/link/link.ts'
import { whyNot } from '../../client/socket.ts'
import { CliError, exitCodes, usageError } from '../exit.ts'
import { fetchOver } from '../fetch-over.ts'
import { type SqlServer, sqlServers } from '../sql/servers.ts'
import { candidates, type TargetOptions } from '../target.ts'

/** The longest time that a timer takes. */
const NO_LIMIT_MS = 2 ** 31 - 1

export async function openLink(target: TargetOptions, onRetry?: (error: Error) => void): Promise<Link> {
  const servers = await sqlServers(target, {})
  const timeoutMs = target.timeout === 0 ? NO_LIMIT_MS : (target.timeout ?? 10_000)
  await requireOne(servers, timeoutMs)
  return new Link({
    addresses: servers.map(({ url }) => url.origin),
    database: candidates(target)[0]?.server.database,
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
    throw new CliError(exitCodes.unreachable, `Cannot connect to ${servers[0]?.url.origin}: ${why}`)
  } finally {
    clearTimeout(timer)
    over.abort()
  }
}

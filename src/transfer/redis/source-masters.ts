/** The masters of a source that is a Redis Cluster. */

import type { ServerUrl } from '../../client/url.ts'
import { formatHostPort, splitHostPort } from '../../lib/host-port.ts'
import { SLOT_COUNT } from '../../protocol/shards.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { resolveAdvertised } from '../../remote/target.ts'
import type { RedisSource } from './redis-source.ts'

/** A source that is no cluster is its own master. Throws CliError unless the masters have every slot exactly once. */
export async function mastersOf(source: RedisSource, url: ServerUrl): Promise<ServerUrl[]> {
  const reply = await source.ask(['CLUSTER', 'NODES'])
  if (reply.kind === 'error' && /cluster support disabled|unknown command/i.test(reply.text)) return [url]
  if (reply.kind !== 'bulk')
    throw failure(`CLUSTER NODES failed: ${reply.kind === 'error' ? reply.text : 'unexpected reply'}`)
  let slots = 0
  const masters = `${reply.bytes}`.split('\n').flatMap((line) => {
    const [, address = '', flags = '', , , , , , ...ranges] = line.trim().split(' ')
    if (ranges.length === 0) return []
    for (const range of ranges) {
      if (range.startsWith('[')) throw failure('slots are being migrated, so keys could be missed')
      const [first = 0, last = first] = range.split('-').map(Number)
      slots += last - first + 1
    }
    if (flags.includes('myself')) return url
    const { host, port } = splitHostPort(address.replace(/@.*/, ''))
    const found = resolveAdvertised(formatHostPort(host, port), url)
    if (found === null)
      throw failure(`a master has the address ${host}:${port}, which cannot be used from here`)
    return { ...url, ...found }
  })
  if (slots !== SLOT_COUNT) throw failure(`its masters have ${slots} of ${SLOT_COUNT} slots`)
  return masters
}

function failure(reason: string): CliError {
  return new CliError(
    exitCodes.failed,
    `Cannot import the Redis Cluster: ${reason}`,
    "import each master's RDB file instead",
  )
}

/** Function libraries for `restore --missing`: loads those whose names the cluster does not have. */
import type { Reply } from '../../client/reply.ts'
import { bulkBytes, itemsOf } from './collection-copiers.ts'
import type { RestoreCounts } from './counts.ts'
import type { OfflineNode } from './offline-node.ts'
import type { RedisLink } from './redis-link.ts'

interface LibrariesTask {
  readonly node: Pick<OfflineNode, 'command'>
  readonly redis: Pick<RedisLink, 'ask'>
  /** Descriptions of the objects that were recreated. */
  readonly made: string[]
  readonly counts: RestoreCounts
  readonly isDryRun: boolean
  /** Follows a library's name in the report. */
  readonly where?: string
}

export async function copyMissingLibraries({
  node,
  redis,
  made,
  counts,
  isDryRun,
  where = '',
}: LibrariesTask): Promise<void> {
  const stored = itemsOf(await node.command(0, 'function|list', 'WITHCODE'))
  if (stored.length === 0) return
  const { value: listed } = await redis.ask('FUNCTION', 'LIST')
  if (listed.kind === 'error') return counts.failToCreate(listed.text, 'function libraries')
  const present = new Set(itemsOf(listed).map(nameOf))
  for (const library of stored) {
    const name = nameOf(library)
    if (present.has(name)) continue
    const what = `function library ${name}${where}`
    const reply = isDryRun
      ? null
      : (await redis.ask('FUNCTION', 'LOAD', fieldOf(library, 'library_code'))).value
    // A retry finds the library that the first attempt loaded.
    if (reply?.kind === 'error' && !reply.text.includes(`Library '${name}' already exists`))
      counts.failToCreate(reply.text, what)
    else made.push(what)
  }
}

function nameOf(library: Reply): string {
  return fieldOf(library, 'library_name').toString()
}

function fieldOf(library: Reply, name: string): Buffer {
  const items = library.kind === 'map' ? library.pairs.flat() : itemsOf(library)
  const at = items.findIndex((item, i) => i % 2 === 0 && bulkBytes(item).toString() === name)
  return bulkBytes(items[at + 1])
}

/** Reply fixture of the cache limit: keys are counted in steps, evicted, and refused. */
import { internalCommands } from '../../engine/commands/command-table.ts'
import { evictCommand } from '../../engine/eviction/commands.ts'
import { toByteString } from '../../lib/bytes.ts'
import type { TestArgument } from '../engine/engine-client.ts'

/** More than one step counts. */
const KEYS = 300
/** The id of database 0 before its first flush. */
const FIRST_DATABASE = 1

/** It follows commands that have reached `revision` and flushed no database. It leaves no keys and no limit. */
export function cacheSession(revision: number): TestArgument[][] {
  const keys = Array.from({ length: KEYS }, (_, i) => `cached:${i}`)
  const limit = (bytes: number, policy: string): TestArgument[] => {
    return [internalCommands.settings.name, 'maxmemory', bytes, 'maxmemory-policy', policy]
  }
  const evict = (
    action: Parameters<typeof evictCommand>[0],
    names: readonly string[] = [],
  ): TestArgument[] => {
    const victims = names.map((name) => ({
      physicalDatabase: FIRST_DATABASE,
      key: Buffer.from(name),
      modRevision: revision + 1,
    }))
    return [
      internalCommands.evict.name,
      ...evictCommand(action, victims).args.map((arg) => toByteString(arg)),
    ]
  }
  return [
    ['MSET', ...keys.flatMap((key) => [key, 'value'])],
    ['RPUSH', 'cached:list', 'a', 'b'],
    ['SET', 'cached:0', 'written since'],
    limit(20_000, 'allkeys-lru'),
    evict('count'),
    evict('keys', keys.slice(0, 100)),
    ['DBSIZE'],
    limit(10_000, 'volatile-lru'),
    evict('keys', keys.slice(100)),
    evict('exhausted'),
    ['SET', 'cached:refused', 'value'],
    ['DEL', 'cached:list'],
    limit(10_000, 'noeviction'),
    ['APPEND', 'cached:0', 'refused'],
    limit(0, 'noeviction'),
    ['FLUSHALL'],
  ]
}

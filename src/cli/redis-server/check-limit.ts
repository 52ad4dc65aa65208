/**
 * The check that imported keys fit into maxmemory. Kvorum counts sizes by its own formula, so keys that fit in Redis,
 * such as sets of integers, can exceed the same limit here.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { cacheLimitOf } from '../../engine/eviction/limit.ts'
import type { Logger } from '../../lib/logger.ts'
import { cacheFlagsOf } from '../../server/cache-fields.ts'
import type { NodeConfig } from '../../server/config.ts'
import type { KeyCommands } from '../../transfer/keys/key-commands.ts'

const POLL_MS = 50
const UNREACHABLE_BYTES = 1e14
const MIB = 1024 * 1024

/** Throws if the configured limit would evict keys. The node of `commands` must not have that limit yet. */
export async function checkKeysFit(commands: KeyCommands, config: NodeConfig, logger: Logger): Promise<void> {
  const flags = cacheFlagsOf(config)
  const { bytes, policy, databases } = cacheLimitOf((name) => flags[name] ?? null)
  if (bytes === 0) return
  const used = await bytesIn(commands, databases)
  if (used <= bytes) return
  const excess = `The keys count ${used} bytes in Kvorum, and maxmemory is ${bytes}`
  const remedy = `Set maxmemory to more than ${Math.ceil(used / MIB)}mb; it limits disk space, and not memory`
  if (policy !== 'noeviction') throw new Error(`${excess}, so ${policy} would evict some at once. ${remedy}`)
  logger.warn(`${excess}, so writes that add data are rejected. ${remedy}`, { event: 'redis_import_warning' })
}

/** A node counts its keys only while it has a limit. */
async function bytesIn(commands: KeyCommands, databases: readonly number[]): Promise<number> {
  const limit = (bytes: number, counted: string): Promise<unknown> =>
    commands.read(0, ['CONFIG', 'SET', 'maxmemory', `${bytes}`, 'maxmemory-databases', counted])
  await limit(UNREACHABLE_BYTES, databases.join(','))
  for (; ; await delay(POLL_MS)) {
    const info = await commands.read<string>(0, ['INFO', 'memory'])
    if (!/^kvorum_maxmemory_counting:0/m.test(info)) continue
    await limit(0, 'all')
    return Number(/^used_memory:(\d+)/m.exec(info)?.[1])
  }
}

/** Internal commands that set replicated settings (settings.ts). The keyspace and the revision do not change. */

import { errorReply, OK_REPLY } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { adoptLimit } from '../eviction/count.ts'
import { isCacheSetting } from '../eviction/limit.ts'
import { COLLECTIONS_LEVEL, EVICTION_LEVEL, HYPERLOGLOG_LEVEL, ORDERS_LEVEL } from '../history/versions.ts'
import {
  canonicalSetting,
  isFirstSetting,
  isSettingName,
  isStreamSetting,
  type SettingName,
  SPARSE_LIMIT,
} from './settings.ts'

/** Accepts any valid form of the value, but only settings that every version knows, or replicas would diverge. */
export const setting = internalCommand(20, 'internal|setting', {
  syntax: 'name:string value:string',
  does: 'write',
  summary: 'Changes a cluster-wide setting.',
  execute: (context, args) => {
    const name = String(args[0])
    return isFirstSetting(name) ? setAll(context, args) : invalid(name)
  },
})

/** Sets all of the settings or none. */
export const settings = internalCommand(24, 'internal|settings', {
  syntax: '( name:string value:string )...',
  does: 'write',
  level: COLLECTIONS_LEVEL,
  summary: 'Changes cluster-wide settings.',
  execute: setAll,
})

function setAll(context: CommandContext, args: readonly Buffer[]): Buffer {
  const values: [SettingName, string][] = []
  for (let i = 0; i < args.length; i += 2) {
    const [name, value] = [String(args[i]), args[i + 1]?.toString('latin1') ?? '']
    const canonical = isSettingName(name) ? canonicalSetting(name, value) : null
    if (!isSettingName(name) || canonical === null) return invalid(name)
    if (isStreamSetting(name) && context.engineLevel < ORDERS_LEVEL) return invalid(name)
    if (name === SPARSE_LIMIT && context.engineLevel < HYPERLOGLOG_LEVEL) return invalid(name)
    if (isCacheSetting(name) && context.engineLevel < EVICTION_LEVEL) return invalid(name)
    values.push([name, canonical])
  }
  for (const [name, value] of values) context.settings.set(name, value)
  if (values.some(([name]) => isCacheSetting(name))) adoptLimit(context)
  context.effects.settings()
  return OK_REPLY
}

function invalid(name: string): Buffer {
  return errorReply(`ERR invalid value of setting '${name}'`)
}

/** The error that scripts get for consumer group commands below their cluster version. Old entries replay with it. */
import { CONSUMER_GROUPS_LEVEL, ORDERS_LEVEL } from '../../history/versions.ts'

const NAMES: ReadonlySet<string> = new Set(
  'xack xautoclaim xclaim xgroup xinfo|consumers xinfo|groups xpending xreadgroup'.split(' '),
)
const NO_GROUPS =
  'is not supported yet: streams have no consumer groups here. Read with XREAD, and keep the last id that was read'

/** Returns null for any other command, and at any other cluster version. */
export function refuseGroups(engineLevel: number, name: string, subcommand: string): string | null {
  if (engineLevel < ORDERS_LEVEL || engineLevel >= CONSUMER_GROUPS_LEVEL) return null
  const found = [name, `${name}|${subcommand}`].find((one) => NAMES.has(one))
  return found === undefined ? null : `ERR ${found.replace('|', ' ').toUpperCase()} ${NO_GROUPS}`
}

/** get() and set(). A plain key and a text value can use a short call (protocol/multiplex.ts). */
import { KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import type { CallOptions, ReadOptions } from '../link/settings.ts'
import { isSlotKey } from '../link/slots.ts'
import { decodeValue, type ItemJson } from './entry.ts'
import { type Key, keyIn, keyJson } from './key.ts'
import { type Lifetime, sendSteps } from './operations.ts'

type Content = Pick<ItemJson, 'value' | 'type' | 'members'>

function isPlain(key: string | undefined): boolean {
  return key !== undefined && !/[\t\n]/.test(key)
}

/** Options are escaped, so that an invalid one is rejected and cannot become other fields or calls. */
function databaseOf({ settings }: Link): string {
  return encodeURIComponent(settings.database ?? 0)
}

export async function getValue<T>(link: Link, key: Key, options: ReadOptions = {}): Promise<T | undefined> {
  const { consistency = 'linearizable' } = options
  const json = await sendSteps<Content | null>(link, { then: [{ get: key }] }, options, ({ key }) =>
    isPlain(key) ? `get ${databaseOf(link)} ${encodeURIComponent(consistency)} ${key}` : undefined,
  )
  const item = json !== null && 'results' in json ? json.results[0]?.item : json
  refuseCollection(item)
  return item ? (decodeValue(keyIn(keyJson(key)), item, link.settings) as T) : undefined
}

export async function setValue(
  link: Link,
  key: Key,
  value: unknown,
  options?: Lifetime & CallOptions,
): Promise<number> {
  const then = [{ ...options, set: key, value }]
  const json = await sendSteps<number>(link, { then }, options, (set, slot) => {
    const { key, value, type, ttl = '0ms' } = set
    const isShort = isPlain(key) && value?.includes('\n') === false && isSlotKey(slot)
    if (!isShort || set.keep_ttl !== undefined || set.lease !== undefined) return undefined
    return `set ${databaseOf(link)} ${slot} ${ttl.slice(0, -2)} ${type}\t${key}\t${value}`
  })
  return typeof json === 'number' ? json : json.revision
}

export function refuseCollection(item: Omit<Content, 'value'> | null | undefined): void {
  if (item?.members !== undefined)
    throw new KvorumError('WRONG_TYPE', `The key holds a ${item.type}: read it with command()`)
}

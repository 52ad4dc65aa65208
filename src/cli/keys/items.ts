/** Helpers that turn the HTTP API's key items into output fields. */
import type { ItemJson } from '../../client/keys/entry.ts'
import type { KeyJson } from '../../client/keys/key.ts'
import { counted } from '../../lib/counted.ts'
import { bytesIn } from '../output/json.ts'

export function keyOf(json: KeyJson): Buffer {
  return bytesIn(json, 'key') ?? Buffer.alloc(0)
}

export function typeOf({ members, type }: ItemJson): string {
  return members === undefined ? 'string' : (type ?? '')
}

/** A string's value, or a collection's type and size in parentheses. */
export function contentOf(item: ItemJson): Buffer {
  if (item.members !== undefined) return Buffer.from(`(${item.type}, ${counted(item.members, 'member')})`)
  return bytesIn(item, 'value') ?? Buffer.alloc(0)
}

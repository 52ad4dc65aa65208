/** Keys as the HTTP API tells them, as the fields of a line. */
import type { ItemJson } from '../../client/keys/entry.ts'
import type { KeyJson } from '../../client/keys/key.ts'
import { bytesIn } from '../output/json.ts'
import { counted } from '../progress.ts'

export function keyOf(json: KeyJson): Buffer {
  return bytesIn(json, 'key') ?? Buffer.alloc(0)
}

export function typeOf({ members, type }: ItemJson): string {
  return members === undefined ? 'string' : (type ?? '')
}

/** Of a collection what it is, in brackets. */
export function contentOf(item: ItemJson): Buffer {
  if (item.members !== undefined) return Buffer.from(`(${item.type}, ${counted(item.members, 'member')})`)
  return bytesIn(item, 'value') ?? Buffer.alloc(0)
}

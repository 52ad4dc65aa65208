/** Names for accounts or keys that are spread evenly over the shards. */
import { groupOfOwner } from '../../protocol/shards.ts'

/** The name at index i belongs to shard 1 + i modulo `shards`. */
export function namesInShards(count: number, shards: number): string[] {
  const names: string[] = []
  for (let number = 0; names.length < count; number++)
    if (groupOfOwner(`user${number}`, shards) === 1 + (names.length % shards)) names.push(`user${number}`)
  return names
}

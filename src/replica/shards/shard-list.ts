/** The wording of a list of shards in messages. */
export function shardList(shards: readonly number[]): string {
  return `${shards.length === 1 ? 'shard' : 'shards'} ${shards.join(', ')}`
}

/** Buffer shares (M4): keep the memory that replication needs from growing with the number of shards. */
import type { ShardingView } from '../../engine/shards/sharding.ts'

/** So many shards get buffers of full size. Their entries in flight must fit into the queue of one connection. */
const FULL_SHARES = 4

/** A group's part of a buffer that has `bytes` in the meta group. */
export function bufferShare(
  bytes: number,
  { isShard, count }: Pick<ShardingView, 'isShard' | 'count'>,
): number {
  return isShard && count > FULL_SHARES ? Math.ceil((bytes * FULL_SHARES) / count) : bytes
}

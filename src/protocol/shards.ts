/** Distribution (M2): the numbers of Raft groups, and the slots of owners and keys. It must never change. */

/** The group that every cluster has. Shards are the groups from 1 on. */
export const META_GROUP = 0
export const SHARDS_MAX = 64
/** M24: the voters of a shard. The default is also the number in an initial placement, so it must not change. */
export const DEFAULT_REPLICAS = 3
export const REPLICAS_MAX = 7
/** In bytes per second. */
export const MOVE_RATE_MIN = 64 * 1024
export const SLOT_COUNT = 16_384
/** Separates an owner's name from its incarnation. No name contains it, so all incarnations of one sort together. */
export const INCARNATION = '\x01'

const [OPENING_BRACE, CLOSING_BRACE] = [0x7b, 0x7d]

const CRC16 = Uint16Array.from({ length: 256 }, (_, byte) => {
  let crc = byte << 8
  for (let bit = 0; bit < 8; bit++) crc = crc & 0x8000 ? (crc << 1) ^ 0x1021 : crc << 1
  return crc
})

/** The slot that Redis Cluster gives to a key without a hash tag. */
export function slotOf(bytes: Buffer): number {
  let crc = 0
  for (const byte of bytes) crc = ((crc << 8) & 0xffff) ^ (CRC16[(crc >> 8) ^ byte] as number)
  return crc % SLOT_COUNT
}

/** The slot of a Redis key. If the key has a hash tag, such as `{user1}`, only that counts. */
export function keySlot(key: Buffer): number {
  const open = key.indexOf(OPENING_BRACE)
  const close = open < 0 ? -1 : key.indexOf(CLOSING_BRACE, open + 1)
  return slotOf(close > open + 1 ? key.subarray(open + 1, close) : key)
}

/** For the shard after the last, it is SLOT_COUNT. */
export function firstSlotOf(shard: number, shards: number): number {
  return Math.ceil(((shard - 1) * SLOT_COUNT) / shards)
}

export function shardOfSlot(slot: number, shards: number): number {
  return 1 + Math.floor((slot * shards) / SLOT_COUNT)
}

/** The group that holds an owner's rows, which is the meta group if there are no shards. Incarnations are ignored. */
export function groupOfOwner(owner: string, shards: number): number {
  if (shards === 0) return META_GROUP
  const end = owner.indexOf(INCARNATION)
  return shardOfSlot(slotOf(Buffer.from(end < 0 ? owner : owner.slice(0, end))), shards)
}

/** Which group of which cluster a state machine belongs to. */
export interface GroupIdentity {
  readonly group: number
  /** The number of shards; 0 in an unsharded cluster. */
  readonly count: number
}

export const UNSHARDED: GroupIdentity = { group: META_GROUP, count: 0 }

/** M16: the lowest number from `from` on that this group may issue. No two groups can issue the same one. */
export function firstOwnNumber(from: number, { group, count }: GroupIdentity): number {
  const step = count + 1
  return from + ((group + step - (from % step)) % step)
}

/** M17: makes a URL of the HTTP API for database 0 address a shard's keys instead. */
export function urlInShard(url: string, shard: number): string {
  return url.replace(/([?&]db=)0(?=&|$)/, `$1shard${shard}`)
}

/** The shard that the parameter `db` names, if any. */
export function shardNamed(db: string): number | undefined {
  return /^shard[1-9]\d?$/.test(db) ? Number(db.slice('shard'.length)) : undefined
}

/**
 * Hello message: how a node identifies itself on a new connection, and the rules for refusing another node (R7, R8).
 * Pure. A hello is the magic 'KVRM', the lowest and highest supported protocol version (u16 each), and then fields {u8
 * tag, u16 length, value}. Unknown tags are skipped, so fields can be added without a new protocol version.
 */
import { assert } from '../lib/assert.ts'
import { readU16, readU32, readU64, writeU16, writeU32, writeU64 } from '../lib/bytes.ts'
import { MINIMUM_LEVEL } from '../protocol/cluster-versions.ts'
import { draftText } from '../protocol/draft.ts'
import { NODE_NAME } from '../protocol/members.ts'
import type { HelloInfo, Lane } from './types.ts'

/**
 * The protocol versions that this binary supports, inclusive. A version covers everything that nodes must agree on,
 * including the commands in the log: version 1 lacks PUBLISH and the KV command, so it must not receive their entries.
 */
export const VERSION_MIN = 2
export const VERSION_MAX = 2

export const NONCE_SIZE = 32

export interface Hello extends HelloInfo {
  readonly versionMin: number
  readonly versionMax: number
  /** Bit set of Feature. */
  readonly features: number
  readonly lane: Lane
  /** The connection carries tunnels. Its lane only determines its timeouts. */
  readonly isTunnel?: boolean
  /** Increases with every change of the hello until the node restarts, so an older hello never replaces a newer. */
  readonly revision: number
  /** Whether this node requires a proof of the cluster secret. */
  readonly hasSecret: boolean
  readonly nonce: Buffer
}

/** Optional feature flags. A node ignores bits that it does not know. */
export const Feature = {
  /** The node sends a keepalive on every connection at least once a second, even where it only receives. */
  speaks: 1,
} as const
/** The features of this binary. */
export const FEATURES = Feature.speaks

const MAGIC = 0x4d52564b
const Tag = {
  name: 1,
  incarnation: 2,
  bootId: 3,
  clusterId: 4,
  redisAddress: 5,
  httpAddress: 6,
  wallMs: 7,
  nonce: 8,
  lane: 9,
  features: 10,
  hasSecret: 11,
  revision: 12,
  engineLevel: 13,
  peerAddress: 14,
  sentinelAddress: 15,
  engineDraft: 16,
  redisClusterAddress: 17,
  isTunnel: 18,
} as const
/** Binaries that predate cluster versions omit the field. */
const DEFAULT_LEVEL = 1
const LANES: readonly Lane[] = ['control', 'bulk']

/** These fields appear in logs and status pages, so only printable text is accepted. */
const ID = /^[!-~]{1,64}$/
const OPTIONAL_ID = /^[!-~]{0,64}$/
const ADDRESS = /^[ -~]{0,255}$/
/** Long enough for any DNS name, and for a mistyped one. */
const PEER_ADDRESS = /^[ -~]{0,1000}$/

export function encodeHello(hello: Hello): Buffer {
  const head = Buffer.alloc(8)
  writeU32(head, 0, MAGIC)
  writeU16(head, 4, hello.versionMin)
  writeU16(head, 6, hello.versionMax)
  const wallMs = Buffer.alloc(8)
  writeU64(wallMs, 0, Math.max(0, Math.floor(hello.wallMs)))
  return Buffer.concat([
    head,
    field(Tag.name, Buffer.from(hello.name)),
    field(Tag.incarnation, Buffer.from(hello.incarnation)),
    field(Tag.bootId, Buffer.from(hello.bootId)),
    field(Tag.clusterId, Buffer.from(hello.clusterId)),
    field(Tag.redisAddress, Buffer.from(hello.redisAddress)),
    field(Tag.httpAddress, Buffer.from(hello.httpAddress)),
    field(Tag.peerAddress, Buffer.from(hello.peerAddress ?? '')),
    field(Tag.wallMs, wallMs),
    field(Tag.nonce, hello.nonce),
    field(Tag.lane, Buffer.from([LANES.indexOf(hello.lane)])),
    field(Tag.features, u32(hello.features)),
    field(Tag.hasSecret, Buffer.from([hello.hasSecret ? 1 : 0])),
    field(Tag.revision, u32(hello.revision)),
    field(Tag.engineLevel, u32(hello.engineLevel)),
    ...(hello.isTunnel ? [field(Tag.isTunnel, Buffer.of(1))] : []),
    ...(hello.engineDraft ? [field(Tag.engineDraft, u32(hello.engineDraft))] : []),
    ...(hello.sentinelAddress ? [field(Tag.sentinelAddress, Buffer.from(hello.sentinelAddress))] : []),
    ...(hello.redisClusterAddress
      ? [field(Tag.redisClusterAddress, Buffer.from(hello.redisClusterAddress))]
      : []),
  ])
}

function u32(value: number): Buffer {
  const out = Buffer.alloc(4)
  writeU32(out, 0, value)
  return out
}

function field(tag: number, value: Buffer): Buffer {
  const head = Buffer.alloc(3)
  head[0] = tag
  writeU16(head, 1, value.length)
  return Buffer.concat([head, value])
}

/** Returns the hello, or the reason why it is invalid. Never throws. */
export function decodeHello(bytes: Buffer): Hello | string {
  if (bytes.length < 8 || readU32(bytes, 0) !== MAGIC) return 'not a kvorum peer'
  const fields = decodeFields(bytes, 8)
  if (fields === null) return 'malformed hello'
  const text = (tag: number): string => fields.get(tag)?.toString('latin1') ?? ''
  const wallMs = fields.get(Tag.wallMs)
  const number = (tag: number): number => {
    const value = fields.get(tag)
    return value?.length === 4 ? readU32(value, 0) : 0
  }
  const hello: Hello = {
    versionMin: readU16(bytes, 4),
    versionMax: readU16(bytes, 6),
    name: text(Tag.name),
    incarnation: text(Tag.incarnation),
    bootId: text(Tag.bootId),
    clusterId: text(Tag.clusterId),
    redisAddress: text(Tag.redisAddress),
    httpAddress: text(Tag.httpAddress),
    peerAddress: text(Tag.peerAddress),
    ...(fields.has(Tag.sentinelAddress) && { sentinelAddress: text(Tag.sentinelAddress) }),
    ...(fields.has(Tag.redisClusterAddress) && { redisClusterAddress: text(Tag.redisClusterAddress) }),
    wallMs: wallMs?.length === 8 && readU32(wallMs, 4) < 2 ** 21 ? readU64(wallMs, 0) : 0,
    engineLevel: number(Tag.engineLevel) || DEFAULT_LEVEL,
    ...(fields.has(Tag.engineDraft) && { engineDraft: number(Tag.engineDraft) }),
    features: number(Tag.features),
    revision: number(Tag.revision),
    lane: LANES[fields.get(Tag.lane)?.[0] ?? 0] ?? 'control',
    ...(fields.has(Tag.isTunnel) && { isTunnel: true }),
    hasSecret: fields.get(Tag.hasSecret)?.[0] === 1,
    nonce: fields.get(Tag.nonce) ?? Buffer.alloc(0),
  }
  return malformed(hello) ?? hello
}

function decodeFields(bytes: Buffer, from: number): Map<number, Buffer> | null {
  const fields = new Map<number, Buffer>()
  let at = from
  while (at < bytes.length) {
    if (at + 3 > bytes.length) return null
    const end = at + 3 + readU16(bytes, at + 1)
    if (end > bytes.length) return null
    fields.set(bytes[at] as number, bytes.subarray(at + 3, end))
    at = end
  }
  return fields
}

function malformed(hello: Hello): string | null {
  if (!NODE_NAME.test(hello.name)) return 'malformed hello: name'
  if (!ID.test(hello.incarnation)) return 'malformed hello: incarnation'
  if (!ID.test(hello.bootId)) return 'malformed hello: boot id'
  if (!OPTIONAL_ID.test(hello.clusterId)) return 'malformed hello: cluster id'
  if (!ADDRESS.test(hello.redisAddress)) return 'malformed hello: redis address'
  if (!ADDRESS.test(hello.httpAddress)) return 'malformed hello: http address'
  if (!ADDRESS.test(hello.sentinelAddress ?? '')) return 'malformed hello: sentinel address'
  if (!ADDRESS.test(hello.redisClusterAddress ?? '')) return 'malformed hello: Redis Cluster address'
  if (!PEER_ADDRESS.test(hello.peerAddress ?? '')) return 'malformed hello: peer address'
  if (hello.nonce.length !== NONCE_SIZE) return 'malformed hello: nonce'
  return null
}

/**
 * Returns why `own` refuses the node that sent `remote`, or null (R8). `expectedName` is the node that was dialled, or
 * '' if any may answer. An empty cluster id (a node that has not bootstrapped) matches every cluster.
 */
export function refusalOf(own: Hello, remote: Hello, expectedName: string): string | null {
  if (remote.versionMin > own.versionMax || remote.versionMax < own.versionMin) {
    const both = `${versions(own)} here, ${versions(remote)} at ${remote.name}`
    return `no common protocol version: ${both}; stop all nodes and start them with the same version of Kvorum`
  }
  if (remote.bootId === own.bootId) return `${own.name} reached itself`
  if (remote.name === own.name) return `two nodes are named ${own.name}`
  if (expectedName !== '' && remote.name !== expectedName)
    return `expected ${expectedName}, found ${remote.name}`
  if (own.clusterId !== '' && remote.clusterId !== '' && own.clusterId !== remote.clusterId) {
    return `different cluster: ${own.name} belongs to ${own.clusterId}, ${remote.name} to ${remote.clusterId}`
  }
  if (own.hasSecret !== remote.hasSecret) {
    return own.hasSecret ? `${remote.name} has no cluster secret` : `${remote.name} requires a cluster secret`
  }
  return remote.engineLevel < MINIMUM_LEVEL ? belowMinimum(own, remote) : draftMismatch(own, remote)
}

/** The old binary logs this text too, so it names both nodes and fits into the 300 characters that a peer keeps. */
function belowMinimum(own: Hello, { name, engineLevel }: Hello): string {
  return (
    `${name} supports cluster versions up to ${engineLevel}, but ${own.name} requires ${MINIMUM_LEVEL}; ` +
    `first upgrade all nodes to the release with version ${MINIMUM_LEVEL}, or stop all and start the new release`
  )
}

/** Whether `reason` refuses the node `name` for the age of its binary. */
export function isOldBinaryRefusal(reason: string, name: string): boolean {
  return reason.startsWith(`${name} supports cluster versions up to `)
}

/** R7: two nodes must agree on the highest cluster version that both support. All below a node's own are closed. */
function draftMismatch(own: Hello, remote: Hello): string | null {
  const level = Math.min(own.engineLevel, remote.engineLevel)
  const draftAt = ({ engineLevel, engineDraft = 0 }: Hello): number =>
    engineLevel === level ? engineDraft : 0
  if (draftAt(own) === draftAt(remote)) return null
  const both = [own, remote].map((hello) => `${hello.name} has ${draftText(draftAt(hello))}`).join(', ')
  return `different drafts of cluster version ${level}: ${both}; run the same build of Kvorum on both`
}

function versions(hello: Hello): string {
  return hello.versionMin === hello.versionMax
    ? `${hello.versionMin}`
    : `${hello.versionMin}-${hello.versionMax}`
}

/** A hello that the other side would call malformed is a bug here. */
export function assertEncodable(info: HelloInfo): void {
  const hello: Hello = {
    ...info,
    versionMin: VERSION_MIN,
    versionMax: VERSION_MAX,
    features: FEATURES,
    revision: 0,
    lane: 'control',
    hasSecret: false,
    nonce: Buffer.alloc(NONCE_SIZE),
  }
  const decoded = decodeHello(encodeHello(hello))
  assert(typeof decoded !== 'string', () => `Cannot announce this node: ${decoded}`)
}

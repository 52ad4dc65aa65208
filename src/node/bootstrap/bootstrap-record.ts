/**
 * The bootstrap record (R8), which is stored in the file `formation`, the bootstrap message, and the cluster id. There
 * is no I/O here. Both encodings are a version and JSON: they are small and rare, and an operator may have to read
 * them.
 *
 *   file      'kvorum formation 1 <CRC-32 of the next line, 8 hex digits>\n' JSON '\n'
 *   message   u8 version (1), JSON; unknown keys are skipped
 *
 * With shards (M1) both have version 2, so that an older binary neither opens the directory nor accepts the set.
 */
import { createHash } from 'node:crypto'
import { crc32 } from '../../lib/crc32.ts'
import { type Member, peerIdOf } from '../../protocol/members.ts'
import { SHARDS_MAX } from '../../protocol/shards.ts'

/** A node as the operator listed it. */
export interface ListedNode {
  readonly name: string
  /** The host:port of its peer listener. */
  readonly address: string
}

export interface ShardCount {
  /** M1: absent without shards. */
  readonly shards?: number
}

export function shardCount(shards: number): ShardCount {
  return shards === 0 ? {} : { shards }
}

export function isShardCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= SHARDS_MAX
}

/** The durable state. A node without one has agreed to nothing yet. */
export type BootstrapRecord = ShardCount &
  /** This node agreed to bootstrap a cluster with exactly these members and will never agree to another set. */
  (
    | { readonly state: 'accepted'; readonly members: readonly Member[] }
    /** The cluster with these initial members exists. */
    | { readonly state: 'formed'; readonly clusterId: string; readonly members: readonly Member[] }
    /** This node was added later to the cluster with these initial members. */
    | { readonly state: 'joined'; readonly clusterId: string; readonly members: readonly Member[] }
  )

/** The id of the node's cluster; '' if it has none yet, even if it has accepted a member set. */
export function bootstrappedClusterId(record: BootstrapRecord | null): string {
  return record === null || record.state === 'accepted' ? '' : record.clusterId
}

/** A node's bootstrap state as it announces it. The transport identifies the sender. */
export interface BootstrapMessage extends ShardCount {
  readonly state: 'gathering' | 'accepted' | 'formed'
  /** The initial members that it proposes or has accepted, sorted by name. */
  readonly list: readonly ListedNode[]
  /** The id of the set it accepted, or of the cluster it belongs to; '' while gathering. */
  readonly clusterId: string
  /** The members of its cluster as it knows them, for explanations only; empty while there is none. */
  readonly members: readonly { readonly name: string; readonly incarnation: string }[]
  /**
   * Sent by a node that was given only addresses, once all have answered: the node at each address, including itself
   * (with the address '' if it does not know its own). See seed-directory.ts.
   */
  readonly view?: readonly ListedNode[]
}

/** R8: the hash of the initial members and the number of shards, as 32 hex digits. */
export function clusterIdOf(members: readonly Member[], shards = 0): string {
  const hash = createHash('sha256').update('kvorum cluster 1\n')
  for (const { name, incarnation, peerAddress } of sortedByName(members)) {
    hash.update(`${name} ${incarnation} ${peerAddress}\n`)
  }
  if (shards > 0) hash.update(`${shards} shards\n`)
  return hash.digest('hex').slice(0, 32)
}

export function sortedByName<T extends { readonly name: string }>(items: readonly T[]): T[] {
  return [...items].sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))
}

const FILE_MAGIC = 'kvorum formation'
const UNSHARDED_VERSION = 1
const SHARDED_VERSION = 2
const VERSIONS = [UNSHARDED_VERSION, SHARDED_VERSION]
/** The prefix of decodeBootstrapFile()'s error message for a file that a later version wrote. */
export const NEWER_BOOTSTRAP_FILE = 'unknown format version'

function versionOf({ shards = 0 }: ShardCount): number {
  return shards === 0 ? UNSHARDED_VERSION : SHARDED_VERSION
}

export function encodeBootstrapFile(record: BootstrapRecord): Buffer {
  const json = JSON.stringify(record)
  return Buffer.from(`${FILE_MAGIC} ${versionOf(record)} ${checksum(json)}\n${json}\n`)
}

/** Returns the record or an error message. A damaged file is rejected, never treated as absent. */
export function decodeBootstrapFile(bytes: Buffer): BootstrapRecord | string {
  const [head, json] = bytes.toString('utf8').split('\n')
  if (head?.startsWith(`${FILE_MAGIC} `) !== true || json === undefined)
    return 'it is not a bootstrap state file'
  const version = VERSIONS.find((known) => head.startsWith(`${FILE_MAGIC} ${known} `))
  if (version === undefined) return `${NEWER_BOOTSTRAP_FILE}: '${head}'`
  if (head !== `${FILE_MAGIC} ${version} ${checksum(json)}`) return 'its checksum does not match'
  const value = parse(json)
  const state = text(value?.state)
  const clusterId = text(value?.clusterId)
  const members = list(value?.members, toMember)
  if (members === null) return 'its members are malformed'
  const shards = value?.shards ?? 0
  if (!isShardCount(shards) || versionOf({ shards }) !== version) return 'its number of shards is malformed'
  if (state === 'accepted') return { state, members, ...shardCount(shards) }
  if ((state === 'formed' || state === 'joined') && clusterId !== '')
    return { state, clusterId, members, ...shardCount(shards) }
  return `unknown state '${state}'`
}

function checksum(json: string): string {
  return crc32(Buffer.from(json)).toString(16).padStart(8, '0')
}

export function encodeBootstrapMessage(message: BootstrapMessage): Buffer {
  return Buffer.concat([Buffer.from([versionOf(message)]), Buffer.from(JSON.stringify(message))])
}

/** Null if the message is malformed or of an unknown version. Never throws. */
export function decodeBootstrapMessage(bytes: Buffer): BootstrapMessage | null {
  const value = parse(bytes.toString('utf8', 1))
  const shards = value?.shards ?? 0
  if (!isShardCount(shards) || bytes[0] !== versionOf({ shards })) return null
  const state = value?.state
  const listed = list(value?.list, toListedNode)
  const members = list(value?.members, toIdentity)
  if (state !== 'gathering' && state !== 'accepted' && state !== 'formed') return null
  if (listed === null || members === null) return null
  const message: BootstrapMessage = {
    state,
    list: listed,
    clusterId: text(value?.clusterId),
    members,
    ...shardCount(shards),
  }
  const view = list(value?.view, toViewedNode)
  return view === null ? message : { ...message, view }
}

type Fields = Readonly<Record<string, unknown>>

function parse(json: string): Fields | null {
  try {
    return fieldsOf(JSON.parse(json))
  } catch {
    return null
  }
}

function fieldsOf(value: unknown): Fields | null {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : null
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** Null if `value` is not an array or `convert` rejects one of its items. */
function list<T>(value: unknown, convert: (fields: Fields) => T | null): T[] | null {
  if (!Array.isArray(value)) return null
  const out: T[] = []
  for (const item of value) {
    const fields = fieldsOf(item)
    const converted = fields === null ? null : convert(fields)
    if (converted === null) return null
    out.push(converted)
  }
  return out
}

function toListedNode(fields: Fields): ListedNode | null {
  const node = { name: text(fields.name), address: text(fields.address) }
  return node.name === '' || node.address === '' ? null : node
}

function toViewedNode(fields: Fields): ListedNode | null {
  const node = { name: text(fields.name), address: text(fields.address) }
  return node.name === '' ? null : node
}

function toIdentity(fields: Fields): { name: string; incarnation: string } | null {
  const identity = { name: text(fields.name), incarnation: text(fields.incarnation) }
  return identity.name === '' || identity.incarnation === '' ? null : identity
}

/** The peer id is recomputed rather than trusted. */
function toMember(fields: Fields): Member | null {
  const identity = toIdentity(fields)
  const peerAddress = text(fields.peerAddress)
  if (identity === null || peerAddress === '') return null
  return { ...identity, peerId: peerIdOf(identity.name, identity.incarnation), peerAddress }
}

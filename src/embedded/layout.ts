/** Layout of an embedded cluster: validates the options, and chooses the directory, ports and settings of each node. */
import { createHash, randomBytes, randomInt } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { KvorumError } from '../client/index.ts'
import { formatHostPort, hostFromHere } from '../lib/host-port.ts'
import type { StartRequest } from '../server/embedded-protocol.ts'
import type { OpenOptions } from './options.ts'
import { type PortBlock, type PortRange, reservePorts } from './ports.ts'

const NODES_MAX = 9
const PORTS = ['redisPort', 'httpPort', 'peerPort'] as const
/** One block per node. */
export const EMBEDDED_PORTS: PortRange = { lowest: 12_000, blocks: 2_000, size: PORTS.length + 1 }
/** A range of its own, because other versions of the package share the range above and must agree on its blocks. */
const SINGLE_PORTS: PortRange = { lowest: 10_000, blocks: 1_000, size: 2 }
const SHARD_PORTS: PortRange = { lowest: 32_000, blocks: 85, size: 9 }
/** Settings that describe one node, or that `nodes` replaces. */
const SINGLE_NODE_SETTINGS = [
  'nodeId',
  'cluster',
  'expect',
  'addr',
  'advertiseRedis',
  'advertiseHttp',
  'advertiseSentinel',
  'advertiseRedisCluster',
]

type Texts = Record<string, string>

export interface EmbeddedLayout {
  readonly starts: readonly StartRequest[]
  /** Null if the data is kept. */
  readonly temporary: string | null
  /** Frees the ports and removes the temporary directory. */
  release(): Promise<void>
}

/** Leaves nothing behind if it fails. The nodes validate the settings' values. */
export async function planLayout(options: OpenOptions): Promise<EmbeddedLayout> {
  const { nodes = 1, log, client: _client, timeoutMs: _timeoutMs, execPath: _execPath, ...given } = options
  const settings = textsOf(given)
  // `data: isKept && path` must not keep the data in a directory named 'false'.
  if (given.data !== undefined && (typeof given.data !== 'string' || given.data === ''))
    throw new TypeError('Invalid option data: expected a directory path')
  checkNodes(nodes, settings)
  checkShardPorts(nodes, settings)
  const kept = settings.data === undefined ? null : directoriesIn(resolve(settings.data), nodes)
  const blocks: PortBlock[] = []
  let temporary: string | null = null
  const release = async (): Promise<void> => {
    await Promise.all(blocks.map((block) => block.release()))
    if (temporary !== null) await rm(temporary, { recursive: true, force: true })
  }
  try {
    const reserve = async (range: PortRange, index: number): Promise<number> => {
      const block = await reservePorts(range, firstBlockFor(kept?.[index]))
      blocks.push(block)
      return block.first
    }
    const ports: Texts[] = []
    for (let i = 0; i < nodes; i++) ports.push(await portsOf(settings, (range) => reserve(range, i), i))
    if (kept === null) temporary = mkdtempSync(join(resolve(tmpdir()), 'kvorum-'))
    const directories = kept ?? directoriesIn(temporary as string, nodes)
    // All are created before any node starts, so that their number is the size of the cluster.
    if (nodes > 1) for (const directory of directories) mkdirSync(directory, { recursive: true })
    const own = ports.map((texts, i) => ({ ...texts, data: directories[i] as string }))
    const parts = nodes === 1 ? own.map((texts) => singleNode(settings, texts)) : clusterNodes(settings, own)
    const common = { kind: 'start', wantsLog: Boolean(log), isWholeCluster: nodes > 1 } as const
    return { starts: parts.map((part) => ({ ...common, ...part })), temporary, release }
  } catch (error) {
    await release()
    throw new KvorumError('START_FAILED', `Cannot start: ${(error as Error).message}`, { cause: error })
  }
}

function textsOf(given: object): Texts {
  const texts = Object.entries(given)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => {
      const items: unknown[] = [value].flat()
      if (items.every((item) => ['string', 'number', 'boolean'].includes(typeof item)))
        return [name, items.join(',')]
      throw new TypeError(
        `Invalid option ${name}: expected a string, a number, a boolean or an array of them`,
      )
    })
  return Object.fromEntries(texts)
}

function checkNodes(nodes: number, settings: Texts): void {
  if (!Number.isInteger(nodes) || nodes < 1 || nodes > NODES_MAX)
    throw new TypeError(`Invalid option nodes: expected an integer from 1 to ${NODES_MAX}`)
  const single = SINGLE_NODE_SETTINGS.filter((name) => name in settings)
  if (nodes > 1 && single.length > 0)
    throw new TypeError(`The option nodes cannot be combined with ${single.join(', ')}`)
}

function checkShardPorts(nodes: number, { redisClusterPort = 'off', shards }: Texts): void {
  const isFree = redisClusterPort === '0'
  if (redisClusterPort !== 'off' && (isFree || nodes > 1) && !(Number(shards) > 0))
    throw new TypeError('The option redisClusterPort requires shards')
  if (isFree && Number(shards) >= SHARD_PORTS.size)
    throw new TypeError(
      `With more than ${SHARD_PORTS.size - 1} shards, redisClusterPort must name the first port`,
    )
}

/**
 * The data directories, as `kvorum start` or `kvorum cluster start` would name them. Another number of nodes than
 * before is refused, because it would not find the data.
 */
function directoriesIn(data: string, nodes: number): string[] {
  const all = Array.from({ length: NODES_MAX }, (_, index) => join(data, `node${index + 1}`))
  const isUsed = (directory: string): boolean => existsSync(join(directory, 'IDENTITY'))
  const members = all.some(isUsed) ? all.findLastIndex((directory) => existsSync(directory)) + 1 : 0
  const stored = isUsed(data) ? 1 : members
  if (stored > 0 && stored !== nodes) {
    const message = `${data} was created with nodes: ${stored}, and cannot be opened with nodes: ${nodes}`
    throw new KvorumError('START_FAILED', message)
  }
  return isUsed(data) || (nodes === 1 && members === 0) ? [data] : all.slice(0, nodes)
}

/** A directory that is kept gets the same ports again if they are free, so members need not search for each other. */
function firstBlockFor(directory: string | undefined): number {
  if (directory === undefined) return randomInt(EMBEDDED_PORTS.blocks)
  return createHash('sha256').update(directory).digest().readUInt32BE()
}

async function portsOf(
  settings: Texts,
  reserve: (range: PortRange) => Promise<number>,
  index: number,
): Promise<Texts> {
  const first = await reserve(EMBEDDED_PORTS)
  const portOf = (given: string | undefined, reserved: number, step = 1): string => {
    if (given === undefined || given === '0') return String(reserved)
    return /^\d+$/.test(given) ? String(Number(given) + step * index) : given
  }
  return {
    ...Object.fromEntries(PORTS.map((name, offset) => [name, portOf(settings[name], first + offset)])),
    postgresPort: portOf(settings.postgresPort, await reserve(SINGLE_PORTS)),
    ...('sentinelPort' in settings && {
      sentinelPort: portOf(settings.sentinelPort, await reserve(SINGLE_PORTS)),
    }),
    ...('redisClusterPort' in settings && {
      redisClusterPort: portOf(
        settings.redisClusterPort,
        await reserve(SHARD_PORTS),
        Number(settings.shards),
      ),
    }),
  }
}

type NodeTexts = Pick<StartRequest, 'settings' | 'defaults'>

function singleNode(settings: Texts, own: Texts): NodeTexts {
  // A node refuses 0 for this port.
  const given =
    own.redisClusterPort === undefined ? settings : { ...settings, redisClusterPort: own.redisClusterPort }
  return {
    settings: 'data' in given ? { ...given, data: own.data as string } : given,
    defaults: own,
  }
}

/** All such clusters use the same names. The secret keeps out a member of another one that had these ports before. */
function clusterNodes(settings: Texts, own: readonly Texts[]): NodeTexts[] {
  const { host = '127.0.0.1' } = settings
  const cluster = own
    .map(({ peerPort }, index) => `node${index + 1}=${formatHostPort(hostFromHere(host), Number(peerPort))}`)
    .join(',')
  const defaults = { clusterSecret: randomBytes(16).toString('hex') }
  return own.map((texts, index) => ({
    settings: { ...settings, ...texts, host, cluster, nodeId: `node${index + 1}` },
    defaults,
  }))
}

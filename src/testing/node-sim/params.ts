/**
 * Parameters of the node simulation, for swarm testing: every seed draws its own cluster size, tunables, workload and
 * faults. Most kinds of faults are absent from most seeds, so common faults do not drown out rare combinations.
 */

import type { Random } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { DEFAULT_REPLICAS } from '../../protocol/shards.ts'
import { DEPARTURE_MS } from '../../replica/shards/placement-reconciler.ts'
import { pick } from '../random-choice.ts'
import { OWNER_MIXES } from './owners/mixes.ts'
import { TRANSACTION_MIXES } from './transactions/mixes.ts'

export interface NodeSimParams {
  readonly nodes: number
  /** The --shards flag of every node. It is drawn only in seeds with owners. */
  readonly shards: number
  /** The --replicas flag of every node. Below three, no disk is ever lost. */
  readonly replicas: number
  /** The number of failure domains from which each machine draws its own; 0 = one for each machine. */
  readonly domains: number
  /** Selects clusters of up to seven nodes whose replicas move often. Requires `owners`. */
  readonly movesReplicas: boolean
  /** Mean milliseconds between changes of the placement's settings; 0 = never. */
  readonly placementMs: number
  /** Timing.departureMs */
  readonly departureMs: number
  /** Accounts with rows in a USER table. 0 unless requested; they then replace most other clients. */
  readonly owners: number
  /** The owners' connections. There is an administrator for every three. */
  readonly ownerClients: number
  readonly ownerMix: keyof typeof OWNER_MIXES
  /** The faults begin only when the owners' tables and accounts exist. */
  readonly warmsUp: boolean
  /** Mean milliseconds between stalls of one group, on one machine or on all; 0 = never. */
  readonly groupStallMs: number
  /** Directs those stalls at one follower of this group, so that the other nodes get ahead of it. */
  readonly laggingGroup: number | null
  /** The share of the commands between groups that are delayed, lost or repeated. */
  readonly relayFaultRate: number
  /** Virtual milliseconds with faults. */
  readonly faultyMs: number
  readonly clients: number
  /** Mean time between the batches of one client, ms. */
  readonly thinkMs: number
  /** The largest batch of commands, which is sent in one event on one connection. */
  readonly pipeline: number
  /** Largest value, bytes. */
  readonly valueBytes: number
  /** Keys of each kind. */
  readonly keys: number

  readonly segmentBytes: number
  readonly memtableBytes: number
  readonly memtableLogBytes: number
  readonly trailingLogBytes: number
  readonly cacheBytes: number
  /** Default: LOW_SPACE_BYTES. */
  readonly lowSpaceBytes?: number
  readonly slotKeepBytes?: number

  readonly latencyMs: number
  readonly syncMs: number
  readonly resetRate: number
  readonly slowSync: number
  readonly clockSkewMs: number
  readonly clockDrift: number

  /** All machines lose power together when the faults end. */
  readonly finalCrash: boolean

  /** Mean milliseconds between faults of a kind; 0 = never. */
  readonly crashMs: number
  readonly killMs: number
  readonly pauseMs: number
  readonly partitionMs: number
  readonly resetMs: number
  readonly stallMs: number
  readonly syncErrorMs: number
  readonly jobErrorMs: number
  readonly fullDiskMs: number
  readonly clockJumpMs: number
  readonly shutdownMs: number
  readonly transferMs: number
  readonly membershipMs: number

  /** Clients that copy the keyspace by listings and watches, and clients that repeat writes. */
  readonly watchers: number
  readonly watchHistoryBytes: number
  readonly idempotentWriters: number
  /** Pub/sub clients. 0 unless requested, because drawing a value would change the events of every seed. */
  readonly messengers: number
  /** Lua script clients and collection clients. */
  readonly scripters: number
  readonly collectors: number
  /** Bank clients, which transfer money with SQL. */
  readonly tellers: number
  /** Clients that change a table by ALTER TABLE with many actions. */
  readonly migrators: number
  /** Clients that take leases and put keys under them. */
  readonly leaseHolders: number
  /** Clients that load and call functions. */
  readonly callers: number
  /** Clients that keep copies of live queries. */
  readonly mirrors: number
  /** User names whose accounts are created, changed and dropped. Each user owns rows. */
  readonly people: number
  /** The TTL of the live queries' stream table; 0 = a shared table without a TTL. */
  readonly liveTtlSeconds: number
  /** Queue workers, which block on lists. */
  readonly workers: number
  /** Clients of interactive SQL transactions. 0 unless requested; they then replace most other clients. */
  readonly transactors: number
  /** Such clients that fire triggers. 0 unless requested. */
  readonly triggerWriters: number
  /** Clients of replication slots, and as many writers. 0 unless requested. */
  readonly subscribers: number
  /** Except in `all`, a connection has one statement, so that lagging nodes get many. */
  readonly triggerMix: 'all' | 'cascades' | 'functions'
  /** The longest pause between the statements of such a client, ms. */
  readonly transactorThinkMs: number
  readonly transactionMix: keyof typeof TRANSACTION_MIXES
  /** Small transactions commit through layers (layers/low-limits.ts). It depends on the seed's number. */
  readonly usesLayers: boolean
  /** How long one machine is cut off or paused, once in the run; 0 = never. Lock leases expire after 10 s (P18). */
  readonly outageMs: number

  /** R7: how many machines start with the previous release. */
  readonly olderPrograms: number
  /** Mean milliseconds until a machine is restarted with another version; 0 = never. */
  readonly otherProgramMs: number

  /** The largest one-way delay between two machines, and the lowest bandwidth; 0 = no extra limit. */
  readonly linkDelayMs: number
  readonly linkBytesPerMs: number
  /** The bytes of entries in one message to a follower. */
  readonly appendBytes: number
  /** Like `resetMs`, but resets one connection at a time. */
  readonly resetOneMs: number
  /** Like `crashMs`, but in the middle of a log write. */
  readonly crashWritingMs: number
  /** Suspends, cluster-wide power losses, arbitrary clock changes, and second processes on a directory. */
  readonly sleepMs: number
  readonly blackoutMs: number
  readonly clockSetMs: number
  readonly intruderMs: number
  /** Files of one machine are lost or truncated, and the machine is then replaced. */
  readonly spoilMs: number
  /** Mean milliseconds between backups, and how many are retained (0 = all). */
  readonly backupMs: number
  readonly backupsKept: number
  /** The interval of the leader's own backups, with log archiving; 0 = never. Requires `backupMs`. */
  readonly backupEveryMs: number
  /** G8: caches differ by machine, so one has in memory what another reads synchronously or fetches. */
  readonly ownMemory: boolean
}

/** Turns off the optional features of the simulation, for seeds whose events must not change. */
const WITHOUT_FURTHER = {
  linkDelayMs: 0,
  linkBytesPerMs: 0,
  appendBytes: limits.appendBytes,
  resetOneMs: 0,
  crashWritingMs: 0,
  sleepMs: 0,
  blackoutMs: 0,
  clockSetMs: 0,
  intruderMs: 0,
  spoilMs: 0,
  collectors: 0,
  tellers: 0,
  migrators: 0,
  leaseHolders: 0,
  callers: 0,
  mirrors: 0,
  people: 0,
  liveTtlSeconds: 0,
  workers: 0,
  backupMs: 0,
  backupsKept: 0,
  backupEveryMs: 0,
  ownMemory: false,
}
export const WITHOUT_LEVELS: Partial<NodeSimParams> = {
  ...WITHOUT_FURTHER,
  olderPrograms: 0,
  otherProgramMs: 0,
  scripters: 0,
}
export const WITHOUT_WATCHERS: Partial<NodeSimParams> = {
  ...WITHOUT_LEVELS,
  watchers: 0,
  idempotentWriters: 0,
}

const KiB = 1024
const DISRUPTIONS = [
  ...(['crashMs', 'killMs', 'crashWritingMs', 'blackoutMs', 'shutdownMs', 'syncErrorMs'] as const),
  ...(['stallMs', 'sleepMs', 'fullDiskMs', 'resetOneMs', 'intruderMs'] as const),
]

const WITHOUT_OTHER_CLIENTS: Partial<NodeSimParams> = {
  ...{ watchers: 0, idempotentWriters: 0, scripters: 0, collectors: 0, tellers: 0, migrators: 0 },
  ...{ leaseHolders: 0, callers: 0, mirrors: 0, people: 0, workers: 0, olderPrograms: 0, otherProgramMs: 0 },
}

/** Draws all parameters that `given` does not set. */
export function drawNodeParams(random: Random, given: Partial<NodeSimParams> = {}): NodeSimParams {
  const params = { ...drawAll(random), ...given }
  if (params.transactors > 0) return { ...params, ...drawForTransactions(random, params), ...given }
  if (params.movesReplicas) return { ...params, ...drawForPlacement(random, params), ...given }
  if (params.owners > 0) return { ...params, ...drawForOwners(random, params), ...given }
  if (params.triggerWriters > 0) return { ...params, ...drawForTriggers(random, params), ...given }
  if (params.subscribers > 0) return { ...params, ...drawForReplication(random, params), ...given }
  const hasLayers = params.usesLayers && params.tellers + params.mirrors + params.migrators > 0
  const paced = hasLayers ? { ...params, ...withGentlerFaults(params, 4), ...given } : params
  // The backup checks assume that all table rows are bank accounts.
  return params.backupMs > 0 ? { ...paced, mirrors: 0, people: 0, migrators: 0, ...given } : paced
}

function drawAll(random: Random): NodeSimParams {
  const { between, sometimes, pick } = drawing(random)
  const skewed = random.float() < 0.25
  return {
    nodes: pick(1, 3, 3, 3, 3, 3, 3, 5),
    faultyMs: between(1500, 4000),
    clients: between(3, 6),
    thinkMs: between(6, 40),
    pipeline: pick(1, 2, 4, 12),
    valueBytes: pick(16, 200, 2000, 6000),
    keys: between(3, 8),

    segmentBytes: pick(64, 128, 512) * KiB,
    memtableBytes: pick(8, 16, 64, 256) * KiB,
    memtableLogBytes: pick(32, 128, 1024) * KiB,
    trailingLogBytes: pick(0, 4, 64, 512) * KiB,
    cacheBytes: pick(16, 64, 1024) * KiB,

    latencyMs: pick(0.1, 0.5, 5),
    syncMs: pick(0.1, 0.5, 4),
    resetRate: random.float() < 0.15 ? 0.002 * random.float() : 0,
    slowSync: random.float() < 0.2 ? 0.1 * random.float() : 0,
    clockSkewMs: skewed ? pick(50, 500, 3000) : 0,
    clockDrift: skewed ? pick(0, 0.001, 0.05) : 0,
    finalCrash: random.float() < 0.3,

    crashMs: sometimes(0.5, 300, 2000),
    killMs: sometimes(0.4, 300, 2000),
    pauseMs: sometimes(0.4, 300, 2000),
    partitionMs: sometimes(0.5, 300, 1500),
    resetMs: sometimes(0.3, 100, 1000),
    stallMs: sometimes(0.25, 600, 2000),
    syncErrorMs: sometimes(0.2, 500, 2500),
    jobErrorMs: sometimes(0.2, 200, 1500),
    fullDiskMs: sometimes(0.2, 600, 2000),
    clockJumpMs: skewed ? between(300, 2000) : 0,
    shutdownMs: sometimes(0.25, 500, 2500),
    transferMs: sometimes(0.3, 200, 1500),
    membershipMs: sometimes(0.3, 400, 1500),

    watchers: pick(0, 1, 2),
    watchHistoryBytes: pick(64, 256, 4096) * KiB,
    idempotentWriters: pick(0, 1),
    ...{ messengers: 0, transactors: 0, triggerWriters: 0, subscribers: 0 },
    triggerMix: 'all',
    transactorThinkMs: 0,
    transactionMix: 'all',
    usesLayers: false,
    outageMs: 0,
    ...{ shards: 0, replicas: DEFAULT_REPLICAS, groupStallMs: 0, laggingGroup: null, relayFaultRate: 0 },
    ...{ domains: 0, movesReplicas: false, placementMs: 0, departureMs: DEPARTURE_MS },
    ...{ owners: 0, ownerClients: 6, ownerMix: 'all', warmsUp: false },

    olderPrograms: pick(0, 0, 0, 1, 1, 5),
    otherProgramMs: sometimes(0.4, 300, 1500),
    scripters: pick(0, 1, 2),

    ...drawFurther(random),
  }
}

/** Drawn after all others, so that they do not change the events of seeds without them. */
function drawFurther(random: Random): Pick<NodeSimParams, keyof typeof WITHOUT_FURTHER> {
  const { sometimes, pick } = drawing(random)
  return {
    linkDelayMs: sometimes(0.25, 1, 300),
    linkBytesPerMs: sometimes(0.15, 50, 5_000),
    appendBytes: pick(limits.appendBytes, 64 * KiB, 4 * KiB, 512),
    resetOneMs: sometimes(0.4, 20, 300),
    crashWritingMs: sometimes(0.4, 200, 1500),
    sleepMs: sometimes(0.2, 800, 3000),
    blackoutMs: sometimes(0.15, 800, 3000),
    clockSetMs: sometimes(0.25, 200, 2000),
    intruderMs: sometimes(0.2, 100, 1000),
    spoilMs: sometimes(0.2, 500, 2000),
    collectors: pick(0, 1, 2),
    tellers: pick(0, 1, 2),
    backupMs: sometimes(0.3, 150, 1000),
    backupsKept: pick(0, 0, 1, 2, 4),
    backupEveryMs: sometimes(0.5, 300, 1500),
    ownMemory: random.float() < 0.5,
    mirrors: pick(0, 0, 0, 0, 2, 4),
    people: pick(0, 0, 0, 0, 2, 3),
    liveTtlSeconds: pick(0, 0, 1, 3),
    workers: pick(0, 0, 0, 2, 5),
    migrators: pick(0, 0, 0, 0, 0, 2),
    leaseHolders: pick(0, 0, 0, 0, 2),
    callers: pick(0, 0, 0, 0, 2),
  }
}

/** A transaction needs many round trips, and the process of its connection must outlive it. */
function withGentlerFaults(drawn: NodeSimParams, rarity: number): Partial<NodeSimParams> {
  return {
    ...Object.fromEntries(DISRUPTIONS.map((kind) => [kind, drawn[kind] * rarity])),
    linkDelayMs: drawn.linkDelayMs / 10,
    linkBytesPerMs: drawn.linkBytesPerMs * 10,
  }
}

/** One key-value client remains, whose writes make lagging nodes need snapshots. */
function drawForTransactions(random: Random, drawn: NodeSimParams): Partial<NodeSimParams> {
  const { between, pick } = drawing(random)
  const outageMs = pick(0, 0, between(1_000, 4_500), between(5_000, 9_000), between(11_000, 13_000))
  const mixes = Object.keys(TRANSACTION_MIXES).filter(
    (mix) => mix !== 'rooms',
  ) as NodeSimParams['transactionMix'][]
  return {
    ...withGentlerFaults(drawn, outageMs > 5_000 ? 8 : 4),
    ...WITHOUT_OTHER_CLIENTS,
    backupMs: 0,
    ...(random.below(3) === 0 && outageMs <= 5_000 ? MANY_SNAPSHOTS : {}),
    clients: 1,
    thinkMs: outageMs > 5_000 ? 100 : 20,
    faultyMs: between(3_000, 5_000) + outageMs,
    outageMs,
    transactorThinkMs: pick(5, 20, 60) * (outageMs > 5_000 ? 3 : 1),
    transactionMix: pick('all', 'all', ...mixes),
  }
}

/** One key-value client remains. It fills the small segments, so that quiet shards must relocate their logs (M3). */
function drawForOwners(random: Random, drawn: NodeSimParams): Partial<NodeSimParams> {
  const { between, sometimes, pick } = drawing(random)
  // Large clusters are expensive, and only they can lose a member.
  const nodes = random.below(20) === 0 ? pick(4, 4, 5) : pick(1, 3, 3)
  const rarity = pick(0.5, 1, 2)
  return {
    ...Object.fromEntries(DISRUPTIONS.map((kind) => [kind, drawn[kind] * rarity])),
    ...WITHOUT_OTHER_CLIENTS,
    nodes,
    shards: pick(0, 1, 1, 1, 2, 2, 2, 2, 3, 4),
    ownerMix: pick('all', 'all', ...(Object.keys(OWNER_MIXES) as NodeSimParams['ownerMix'][])),
    membershipMs: nodes > 3 ? 300 : drawn.membershipMs / 2,
    warmsUp: random.below(8) > 0,
    groupStallMs: sometimes(0.6, 150, 800),
    laggingGroup: pick(null, null, null, 0),
    relayFaultRate: pick(0, 0, 0.05, 0.3),
    faultyMs: between(600, 2_000),
    linkDelayMs: drawn.linkDelayMs / 10,
    linkBytesPerMs: drawn.linkBytesPerMs * 10,
    clients: 1,
    thinkMs: 80,
    pipeline: pick(2, 4),
    valueBytes: pick(200, 6_000, 20_000, 20_000),
    segmentBytes: pick(16, 16, 64) * KiB,
    memtableLogBytes: pick(8, 32, 128) * KiB,
    trailingLogBytes: pick(0, 0, 4, 64) * KiB,
    transactorThinkMs: pick(200, 400),
    backupMs: random.below(2) * drawn.backupMs,
  }
}

/** Clients are slow and departures short, so that most of a seed's cost goes into moves. */
function drawForPlacement(random: Random, drawn: NodeSimParams): Partial<NodeSimParams> {
  const { between, sometimes, pick } = drawing(random)
  return {
    ...drawForOwners(random, drawn),
    // A move takes many round trips, and some must end while there are still faults.
    ...Object.fromEntries(DISRUPTIONS.map((kind) => [kind, drawn[kind] * 3])),
    nodes: pick(1, 2, 3, 3, 3, 3, 4, 4, 4, 5, 6, 7),
    shards: pick(1, 1, 2, 2, 2, 3, 4),
    replicas: pick(1, 1, 2, 2, 3, 3, 3, 3, 3, 5),
    domains: pick(0, 1, 2, 3, 3, 4),
    membershipMs: between(200, 800),
    placementMs: sometimes(0.6, 300, 1_500),
    departureMs: pick(0, 100, 400),
    groupStallMs: sometimes(0.4, 600, 2_000),
    faultyMs: between(2_000, 4_000),
    clients: pick(0, 0, 0, 1),
    thinkMs: 300,
    ownerClients: 3,
    transactorThinkMs: pick(500, 1_000),
    backupMs: random.below(4) === 0 ? 2 * drawn.backupMs : 0,
  }
}

/** Followers often stop applying, so that they plan with outdated triggers and functions. */
function drawForTriggers(random: Random, drawn: NodeSimParams): Partial<NodeSimParams> {
  const { between, sometimes, pick } = drawing(random)
  return {
    ...drawForTransactions(random, drawn),
    ...{ nodes: pick(1, 3, 3, 3), shards: pick(0, 0, 1, 2), outageMs: 0, faultyMs: between(1_500, 3_000) },
    ...{ groupStallMs: sometimes(0.7, 50, 400), laggingGroup: pick(null, 0), relayFaultRate: pick(0, 0.05) },
    ...{
      thinkMs: 80,
      transactorThinkMs: pick(20, 60),
      triggerMix: pick('all', 'all', 'all', 'all', 'cascades', 'functions'),
    },
  }
}

/** Followers lag, and must catch up to use a slot or a snapshot. Long outages are rare, because they cost much. */
function drawForReplication(random: Random, drawn: NodeSimParams): Partial<NodeSimParams> {
  const { between, sometimes, pick } = drawing(random)
  const nodes = pick(1, 3, 3)
  const outageMs = random.below(20) === 0 ? between(4_000, 12_000) : 0
  return {
    ...drawForTransactions(random, drawn),
    ...{ nodes, outageMs, faultyMs: between(1_200, 2_400) + outageMs },
    ...{ groupStallMs: sometimes(0.5, 100, 600), laggingGroup: pick(null, 0) },
    ...{
      thinkMs: outageMs > 0 ? 600 : 200,
      transactorThinkMs: pick(30, 80) * (outageMs > 0 ? 6 : nodes === 1 ? 2 : 1),
    },
    transactionMix: 'all',
  }
}

function drawing(random: Random) {
  const between = (low: number, high: number): number => low + random.below(high - low + 1)
  return {
    between,
    sometimes: (probability: number, low: number, high: number): number => {
      const value = between(low, high)
      return random.float() < probability ? value : 0
    },
    pick: <T>(...values: readonly T[]): T => pick(random, values),
  }
}

/** Many transfers between accounts, so that SQL writes often conflict. */
export const BUSY_TELLERS: Partial<NodeSimParams> = {
  tellers: 3,
  clients: 2,
  olderPrograms: 0,
  otherProgramMs: 0,
  thinkMs: 8,
}

export const NO_FAULTS: Partial<NodeSimParams> = {
  ...Object.fromEntries(DISRUPTIONS.map((kind) => [kind, 0])),
  ...{ pauseMs: 0, partitionMs: 0, resetMs: 0, jobErrorMs: 0, transferMs: 0, membershipMs: 0, spoilMs: 0 },
  ...{ clockJumpMs: 0, clockSetMs: 0, resetRate: 0, linkDelayMs: 0, linkBytesPerMs: 0, outageMs: 0 },
  finalCrash: false,
}

/** Nodes often need a snapshot: the leader keeps little log, and resets lose what a partition has held back. */
export const MANY_SNAPSHOTS: Partial<NodeSimParams> = {
  partitionMs: 600,
  resetMs: 80,
  pipeline: 2,
  valueBytes: 40_000,
  segmentBytes: 64 * KiB,
  memtableBytes: 8 * KiB,
  memtableLogBytes: 16 * KiB,
  trailingLogBytes: 0,
}

/** Selects the workload of USER tables, on zero to four shards. */
export const OWNERS: Partial<NodeSimParams> = { owners: 4 }

/** The same workload while nodes come and go, and replicas move (M24, M25). */
export const MOVING_OWNERS: Partial<NodeSimParams> = { owners: 3, movesReplicas: true }

/** Selects the transaction workload. */
export const TRANSACTORS: Partial<NodeSimParams> = { transactors: 6 }

/** Selects the trigger workload, on zero to two shards. */
export const TRIGGER_WRITERS: Partial<NodeSimParams> = { triggerWriters: 5 }

/** Selects the replication workload. Every second seed commits through layers. */
export function subscribersOf(seed: number): Partial<NodeSimParams> {
  return { subscribers: 3, usesLayers: seed % 2 === 1 }
}

const LAYERED_CLIENTS = { ...WITHOUT_OTHER_CLIENTS, clients: 1, usesLayers: true }

/** The workloads whose transactions can commit through layers, each with such limits. */
export const LAYERED_WORKLOADS = {
  bank: { ...LAYERED_CLIENTS, tellers: 3, thinkMs: 30 },
  live: { ...LAYERED_CLIENTS, mirrors: 4, liveTtlSeconds: 0, migrators: 1, backupMs: 0 },
  transactions: { ...TRANSACTORS, usesLayers: true },
  owners: { ...OWNERS, usesLayers: true, warmsUp: true, transactorThinkMs: 60 },
  triggers: { ...TRIGGER_WRITERS, usesLayers: true },
} as const satisfies Record<string, Partial<NodeSimParams>>

/** Consecutive seeds take turns through those workloads. */
export function layeredWorkloadOf(seed: number): Partial<NodeSimParams> {
  const workloads = Object.values(LAYERED_WORKLOADS)
  return workloads[seed % workloads.length] ?? {}
}

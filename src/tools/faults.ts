/**
 * Fault scenario runner (`npm run faults -- [scenario …] [--rounds N] [--clients N] [--minutes N] [--json]`): the long
 * versions of the scenarios with real processes and clients. It prints the measurements and exits with status 1 if a
 * scenario fails.
 */

import { parseArgs } from 'node:util'
import { withCluster } from '../testing/processes/cluster.ts'
import { hasNamespaces } from '../testing/processes/network-namespaces.ts'
import { machineInfo } from '../testing/processes/statistics.ts'
import { findRedisServer } from '../testing/redis-server.ts'
import { LATEST_RELEASE } from '../testing/released/released-build.ts'
import { backupDrill } from '../testing/scenarios/backup.ts'
import { basics, hasRedisTools } from '../testing/scenarios/basics.ts'
import { catchUp } from '../testing/scenarios/catch-up.ts'
import { connections } from '../testing/scenarios/connections.ts'
import { damage } from '../testing/scenarios/damage.ts'
import { differential } from '../testing/scenarios/differential.ts'
import { disasters } from '../testing/scenarios/disaster.ts'
import { expensiveWrites } from '../testing/scenarios/expensive-writes.ts'
import { expiry } from '../testing/scenarios/expiry.ts'
import { farApart } from '../testing/scenarios/far-apart.ts'
import { fullDisk } from '../testing/scenarios/full-disk.ts'
import { greedyClients } from '../testing/scenarios/greedy-clients.ts'
import { hangingDisk } from '../testing/scenarios/hanging-disk.ts'
import { histories } from '../testing/scenarios/histories.ts'
import { ALL_LOAD_KILLS, largeLoad } from '../testing/scenarios/large-load.ts'
import { largeTransactions, MAIN_FAULTS } from '../testing/scenarios/large-transaction.ts'
import { leaderLoss, sqlLeaderLoss } from '../testing/scenarios/leader-loss.ts'
import { lateWrites, overload } from '../testing/scenarios/links.ts'
import { majority } from '../testing/scenarios/majority.ts'
import { members } from '../testing/scenarios/members.ts'
import { mixedRuntimes } from '../testing/scenarios/mixed-runtimes.ts'
import { BOTH_WAYS, ONE_WAY, partition } from '../testing/scenarios/partition.ts'
import { powerLoss } from '../testing/scenarios/power-loss.ts'
import { pubSubThroughKills } from '../testing/scenarios/pubsub.ts'
import { clusterClientPauses, clusterHistories } from '../testing/scenarios/redis-cluster.ts'
import { roomBookings } from '../testing/scenarios/room-bookings.ts'
import { scaleOut } from '../testing/scenarios/scale-out.ts'
import { shardFaults } from '../testing/scenarios/shards.ts'
import { leaving } from '../testing/scenarios/shutdown.ts'
import { soak } from '../testing/scenarios/soak.ts'
import { sqlMajority } from '../testing/scenarios/sql-cluster.ts'
import { stalls } from '../testing/scenarios/stall.ts'
import { topicFailover } from '../testing/scenarios/topic-failover.ts'
import { triggerFailover } from '../testing/scenarios/trigger-failover.ts'
import { upgrade } from '../testing/scenarios/upgrade.ts'
import { watches } from '../testing/scenarios/watches.ts'

interface Size {
  readonly rounds: number
  readonly clients: number
  /** The duration of the soak scenario. */
  readonly minutes: number
  /** Node.js binaries of different versions. */
  readonly runtimes: readonly string[]
}

/** The measurements of a run, or the reason why it cannot run here. */
type Outcome = object | string

const WRITES_MISSED = 200_000
const SOAK_CYCLE_MINUTES = 2

const scenarios: Readonly<Record<string, (size: Size) => Promise<Outcome>>> = {
  basics: async () => (hasRedisTools() ? basics(50_000) : 'redis-tools is not installed'),
  'leader-killed': (size) => leaderLoss({ signal: 'SIGKILL', ...size }),
  'leader-frozen': (size) => leaderLoss({ signal: 'SIGSTOP', ...size }),
  'leader-leaves': (size) => leaderLoss({ signal: 'SIGTERM', ...size }),
  'sql-leader-killed': (size) => sqlLeaderLoss(size),
  standstill: stalls,
  histories: (size) => histories({ ...size, seed: Date.now() % 1e6 }),
  'power-loss': (size) => powerLoss(size),
  'catch-up-log': ({ clients }) => catchUp({ by: 'log', writes: WRITES_MISSED, clients }),
  'catch-up-snapshot': ({ clients }) => catchUp({ by: 'snapshot', writes: WRITES_MISSED, clients }),
  'large-load': () => largeLoad(100_000, ALL_LOAD_KILLS),
  'large-transaction': () => largeTransactions(300_000, MAIN_FAULTS),
  majority: ({ rounds }) => majority({ rounds: Math.ceil(rounds / 4), writes: 1_000 }),
  'sql-majority': ({ rounds }) => sqlMajority(Math.ceil(rounds / 4)),
  partition: (size) => withNamespaces(() => partition({ cuts: BOTH_WAYS, ...size })),
  'partition-one-way': (size) => withNamespaces(() => partition({ cuts: ONE_WAY, ...size })),
  'late-writes': ({ rounds }) =>
    withNamespaces(() => lateWrites({ rounds, cutMs: 20_000 }).then(() => ({ rounds }))),
  overload: ({ clients }) =>
    withNamespaces(() => overload({ mbit: 20, clients, bytes: 100_000, ms: 60_000 })),
  damage: () => damage({ writes: 100_000 }),
  'far-apart': async ({ rounds }) => {
    const reports: Outcome[] = []
    for (const rttMs of [10, 50, 125, 300])
      reports.push(withMachine(await farApart({ rttMs, commands: 50, losses: rounds })))
    return reports
  },
  'full-disk': async () => (await fullDisk()) ?? 'mounting a filesystem needs root',
  'hanging-disk': async (size) => (await hangingDisk(size)) ?? 'making and freezing a filesystem needs root',
  backup: ({ rounds, clients }) =>
    backupDrill({ rounds: Math.ceil(rounds / 4), writers: Math.ceil(clients / 4), seed: Date.now() % 1e6 }),
  disasters: ({ clients }) => disasters({ writers: Math.ceil(clients / 4), everySeconds: 10 }),
  members: ({ clients }) => members({ writes: 100_000, clients }),
  pubsub: ({ rounds }) => pubSubThroughKills({ rounds, messages: 50 }),
  topics: ({ rounds }) => topicFailover({ kills: rounds, changes: 2_000, seed: Date.now() % 1e6 }),
  bookings: ({ rounds }) => roomBookings({ kills: rounds, bookings: 500 }),
  triggers: ({ rounds }) => triggerFailover({ kills: rounds, rounds: 5, shards: 0 }),
  'sharded-triggers': ({ rounds }) => triggerFailover({ kills: rounds, rounds: 5, shards: 1 }),
  shards: ({ rounds }) =>
    withNamespaces(() =>
      shardFaults({ accounts: 200, kills: Math.ceil(rounds / 2), outageMs: 6_000, seed: Date.now() % 1e6 }),
    ),
  'scale-out': () =>
    withNamespaces(() => scaleOut({ accounts: 12, rows: 4_000, intervalMs: 250, seed: Date.now() % 1e6 })),
  'redis-cluster': ({ rounds, clients }) =>
    withNamespaces(() => clusterHistories({ kills: Math.ceil(rounds / 2), clients, seed: Date.now() % 1e6 })),
  'redis-cluster-clients': ({ rounds }) => withNamespaces(() => clusterClientPauses(Math.ceil(rounds / 2))),
  leaving: ({ rounds }) => leaving({ rounds, pipeline: 1_000, connections: 16 }),
  watches: ({ rounds }) => withCluster({}, (cluster) => watches(cluster, { rounds, writesPerRound: 1_000 })),
  'expensive-writes': () => expensiveWrites(4_000),
  'greedy-clients': () => greedyClients(),
  connections: () => connections({ idle: 10_000, deaf: 10, slow: 10 }),
  upgrade: async ({ clients }) => {
    const large = { rows: 102_000, triesEveryMix: true }
    const report = await upgrade({ clients, writes: 10_000, commands: 500, rollsBack: true, large })
    return (
      report ?? `the previous release is built from the history, which lacks ${LATEST_RELEASE.commit} here`
    )
  },
  soak: async ({ minutes }) => {
    if (!(minutes > 0)) throw new Error('--minutes must be a positive number')
    const cycles = Math.ceil(minutes / SOAK_CYCLE_MINUTES)
    return soak({
      cycles,
      cycleMs: (minutes * 60_000) / cycles,
      spills: true,
      articles: 22_000,
      toleratesStalls: false,
      log: console.error,
    })
  },
  'mixed-runtimes': async ({ runtimes }) =>
    runtimes.length > 1
      ? mixedRuntimes(runtimes)
      : 'it needs several runtimes (npm run test:node -- --mixed)',
  expiry: () => expiry({ keys: 100_000, keysPerSecond: 20_000, seconds: 10 }),
  differential: async ({ rounds }) => {
    const redis = findRedisServer('7.4')
    if (redis === null) return 'redis-server 7.4 is not installed (scripts/install-test-packages.mjs)'
    return differential({
      commands: 1_000 * rounds,
      transactions: 50 * rounds,
      seed: Date.now() % 1e6,
      redis,
    })
  },
}

process.exitCode = await main()

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      rounds: { type: 'string', default: '20' },
      clients: { type: 'string', default: '32' },
      minutes: { type: 'string', default: '1' },
      runtime: { type: 'string', multiple: true, default: [] },
      json: { type: 'boolean', default: false },
    },
  })
  const size = {
    rounds: Number(values.rounds),
    clients: Number(values.clients),
    minutes: Number(values.minutes),
    runtimes: values.runtime,
  }
  const names = positionals.length > 0 ? positionals : Object.keys(scenarios)
  let failures = 0
  for (const name of names) if (!(await runOne(name, size, values.json))) failures++
  return failures > 0 ? 1 : 0
}

async function runOne(name: string, size: Size, json: boolean): Promise<boolean> {
  const scenario = scenarios[name]
  if (scenario === undefined) {
    console.error(`There is no scenario ${name}: ${Object.keys(scenarios).join(', ')}`)
    return false
  }
  const start = performance.now()
  try {
    const outcome = withMachine(await scenario(size))
    const seconds = Math.round((performance.now() - start) / 100) / 10
    if (json) console.log(JSON.stringify({ scenario: name, seconds, outcome }))
    else console.log(`✓ ${name} (${seconds} s)`, outcome)
    return true
  } catch (error) {
    console.error(`✗ ${name}`, error)
    return false
  }
}

async function withNamespaces(run: () => Promise<Outcome>): Promise<Outcome> {
  return (await hasNamespaces()) ? run() : 'network namespaces need root'
}

/** Adds the state of the machine to measurements that do not have it yet. */
function withMachine(outcome: Outcome): Outcome {
  if (typeof outcome === 'string' || Array.isArray(outcome) || 'machine' in outcome) return outcome
  return { ...outcome, machine: machineInfo() }
}

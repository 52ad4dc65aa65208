/**
 * Shard scenario: accounts write and subscribe on three nodes with four shards, while leaders are killed, frozen and
 * cut off. Each fault overlaps a change of their table, and an account that subscribes at the affected node is revoked.
 * Rows, subscribers, a topic and a backup from the middle must agree with the answers that the accounts received.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { groupOfOwner } from '../../protocol/shards.ts'
import { askSql, runSql } from '../clients/sql-request.ts'
import { SMALL_STORAGE, type TestCluster } from '../processes/cluster.ts'
import { GatewayPool } from '../processes/gateway-pool.ts'
import { type VirtualHosts, withClusterOnHosts } from '../processes/network-namespaces.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { memoryBytes } from '../processes/statistics.ts'
import { pause, until } from '../processes/wait.ts'
import { pick } from '../random-choice.ts'
import { ACCOUNT_PASSWORD, ACCOUNT_SCHEMA, ShardAccount } from './shards-account.ts'
import {
  checkNode,
  drainOutboxes,
  type GroupProbe,
  inBatches,
  PROBE_SCHEMA,
  readNotes,
  restoreAccounts,
  takeBackup,
  writeProbe,
} from './shards-checks.ts'

const SHARDS = 4
/** The least number of acknowledged writes while all nodes are up between two faults. */
const WRITES_BETWEEN = 20
/** The mean interval between two writes of all accounts together. */
const WRITE_INTERVAL_MS = 30
/** Per node. */
const WRITES_IN_FLIGHT = 4
/** A fault begins up to this long after a schema change is sent. */
const OVERLAP_MS = 100

interface ShardFaultOptions {
  readonly accounts: number
  readonly kills: number
  /** The least duration of the freeze and of the partition. */
  readonly outageMs: number
  readonly seed: number
}

type ShardFault = 'kill' | 'freeze' | 'partition'

/** The rounds use these in rotation. `n` counts the rotations. */
const SCHEMA_CHANGES: readonly ((n: number) => string)[] = [
  (n) => `CREATE UNIQUE INDEX by_marks${n} ON notes (marks)`,
  (n) => `ALTER TABLE notes ADD COLUMN extra${n} INT DEFAULT 7`,
  (n) => `ALTER TABLE notes ADD CHECK (id < ${2_000_000 + n})`,
  (n) => `CREATE INDEX by_extra${n} ON notes (extra${n})`,
  (n) => `DROP INDEX by_extra${n}`,
  (n) => `ALTER TABLE notes DROP COLUMN extra${n}`,
]

export function shardFaults(options: ShardFaultOptions): Promise<object> {
  return withClusterOnHosts({ ...SMALL_STORAGE, shards: SHARDS, memory: '512mb' }, async (cluster, hosts) => {
    const names = Array.from({ length: options.accounts }, (_, i) => `user${i}`)
    const users = names.map((name) => `CREATE USER ${name} WITH PASSWORD '${ACCOUNT_PASSWORD}'`)
    for (const sql of [...ACCOUNT_SCHEMA, ...PROBE_SCHEMA]) await administer(cluster.node(0), sql)
    await inBatches(users, (sql) => administer(cluster.node(0), sql))
    const run = new ShardFaultRun(cluster, hosts, names, options)
    try {
      return await run.run()
    } finally {
      run.close()
    }
  })
}

/** Repeats a statement under one idempotency key until all shards have confirmed it. */
export async function administer(node: NodeProcess, sql: string): Promise<void> {
  const { error } = await until(`an answer to ${sql}`, async (saw) => {
    const reply = await askSql(node, sql, { idempotencyKey: sql })
    saw(reply.error)
    return ![429, 503, 504].includes(reply.status) && reply
  })
  assert.equal(error, null)
}

class ShardFaultRun {
  readonly #cluster: TestCluster
  readonly #hosts: VirtualHosts
  readonly #options: ShardFaultOptions
  readonly #random: SeededRandom
  readonly #accounts: readonly ShardAccount[]
  /** Indexed by group. */
  readonly #probes: GroupProbe[] = [{ table: 'shared_probes', options: {} }]
  readonly #dropped: string[] = []
  readonly #pauses: string[] = []
  #round = 0
  #peakBytes = 0

  constructor(
    cluster: TestCluster,
    hosts: VirtualHosts,
    names: readonly string[],
    options: ShardFaultOptions,
  ) {
    this.#cluster = cluster
    this.#hosts = hosts
    this.#options = options
    this.#random = new SeededRandom(options.seed)
    const pauseMs = names.length * WRITE_INTERVAL_MS
    const gateways = new GatewayPool(cluster.running, WRITES_IN_FLIGHT, this.#random)
    this.#accounts = names.map(
      (name, i) => new ShardAccount(name, gateways, new SeededRandom(options.seed + 1 + i), pauseMs),
    )
    for (const { name, login } of this.#accounts)
      this.#probes[groupOfOwner(name, SHARDS)] = { table: 'probes', options: { login } }
  }

  async run(): Promise<object> {
    const cluster = this.#cluster
    const accounts = this.#accounts
    const { kills, seed } = this.#options
    await this.#progress()
    for (let kill = 0; kill < kills; kill += 2) await this.#runRound('kill')
    await this.#runRound('freeze')
    const checkBackup = await takeBackup(cluster, accounts, this.#probes, [...this.#dropped])
    await this.#runRound('partition')
    for (let kill = 1; kill < kills; kill += 2) await this.#runRound('kill')

    await Promise.all(accounts.map((account) => account.stop()))
    await inBatches(accounts, async (account) =>
      account.checkSubscriber(account.isRevoked ? new Map() : await readNotes(cluster.node(0), account.name)),
    )
    const resumptions = accounts.reduce((sum, { copy }) => sum + copy.resumed, 0)
    this.close()
    await restoreAccounts(cluster.node(0), this.#dropped)
    await drainOutboxes(cluster.node(0), this.#probes)
    const messages = await Promise.all(cluster.nodes.map((node) => checkNode(node, accounts)))
    assert.equal(new Set(messages).size, 1, `the nodes have ${messages} messages`)
    await Promise.all(cluster.nodes.map((node) => node.kill()))
    const restoredMessages = await checkBackup()
    assert.deepEqual(
      accounts.flatMap(({ unexpected }) => unexpected),
      [],
    )
    return {
      seed,
      writes: tally(this.#outcomes()),
      errors: tally(accounts.flatMap(({ errors }) => errors)),
      revoked: accounts.filter(({ isRevoked }) => isRevoked).length,
      resumptions,
      messages: messages[0],
      restoredMessages,
      peakMiB: Math.round(this.#peakBytes / 2 ** 20),
      writePauses: this.#pauses,
    }
  }

  close(): void {
    for (const account of this.#accounts) {
      void account.stop()
      account.copy.close()
    }
  }

  /** The victims are the leaders of the groups in rotation. */
  async #runRound(fault: ShardFault): Promise<void> {
    const cluster = this.#cluster
    const round = this.#round++
    await runSql(cluster.node(0), 'CLUSTER REBALANCE')
    const leaders = await until('a leader in every group', async () => {
      const names = (await cluster.node(0).status()).groups.map(({ leader }) => leader)
      return !names.includes('') && names
    })
    const victim = must(
      cluster.nodes.find(({ name }) => name === leaders[round % leaders.length]),
      'leader',
    )
    const gateway = pick(this.#random, cluster.others(victim))
    const change = must(SCHEMA_CHANGES[round % SCHEMA_CHANGES.length], 'schema change')
    const [pauseMs] = await Promise.all([
      this.#outage(fault, victim, gateway),
      administer(gateway, change(Math.floor(round / SCHEMA_CHANGES.length))),
    ])
    const led = leaders.flatMap((name, group) => (name === victim.name ? [group] : []))
    this.#pauses.push(`${fault} of ${victim.name}, leader of groups ${led.join(' ')}: ${pauseMs} ms`)
    await cluster.ready(cluster.nodes)
    await this.#progress()
    for (const { pid } of cluster.nodes)
      this.#peakBytes = Math.max(this.#peakBytes, memoryBytes(pid, 'VmHWM'))
  }

  /** Returns the time from the fault until every group has acknowledged a new write, in milliseconds. */
  async #outage(fault: ShardFault, victim: NodeProcess, gateway: NodeProcess): Promise<number> {
    const host = this.#cluster.nodes.indexOf(victim)
    const { begin, end } = {
      kill: { begin: () => victim.kill(), end: () => victim.start() },
      freeze: { begin: () => victim.signal('SIGSTOP'), end: () => victim.signal('SIGCONT') },
      partition: { begin: () => this.#hosts.cutOff(host), end: () => this.#hosts.heal(host) },
    }[fault]
    const account = this.#accountToRevoke(victim)
    await pause(this.#random.below(OVERLAP_MS))
    const startMs = performance.now()
    await begin()
    await Promise.all(this.#probes.map((probe) => writeProbe(gateway, probe, -this.#round)))
    const pauseMs = Math.round(performance.now() - startMs)

    // Nobody can write the rows of a dropped account, so most accounts lose their password instead.
    const isDropped = fault === 'kill' && this.#round % 2 === 1
    account.isRevoked = true
    await administer(
      gateway,
      isDropped ? `DROP USER ${account.name}` : `ALTER USER ${account.name} SET PASSWORD 'second password'`,
    )
    // More failed logins would only trigger the rate limit of the address that all accounts share.
    void account.stop()
    const attempts = [gateway, victim].map((node) => account.checkNoAccess(node))
    if (isDropped) this.#dropped.push(account.name)
    else await account.writeSecret(gateway)

    if (fault !== 'kill') await pause(this.#options.outageMs)
    await end()
    await Promise.all(attempts)
    return pauseMs
  }

  #accountToRevoke(victim: NodeProcess): ShardAccount {
    const candidates = this.#accounts.filter(
      ({ isRevoked, login }) => !isRevoked && this.#probes.every(({ options }) => options.login !== login),
    )
    return candidates.find(({ copy }) => copy.node === victim) ?? pick(this.#random, candidates)
  }

  async #progress(): Promise<void> {
    const acknowledged = (): number => tally(this.#outcomes()).acknowledged ?? 0
    const goal = acknowledged() + WRITES_BETWEEN
    await until(`${goal} acknowledged writes`, async (saw) => {
      saw(this.#accounts.flatMap(({ unexpected }) => unexpected))
      return acknowledged() >= goal
    })
  }

  #outcomes(): string[] {
    return this.#accounts.flatMap(({ writes }) => writes.map(({ outcome }) => outcome))
  }
}

export function tally(words: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const word of words) counts[word] = (counts[word] ?? 0) + 1
  return counts
}

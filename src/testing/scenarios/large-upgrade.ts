/** Large transactions during a rolling upgrade, with either binary at the gateway node and at the leader. */
import assert from 'node:assert/strict'
import { runSql } from '../clients/sql-request.ts'
import { ENTRY, type NodeProcess } from '../processes/node-process.ts'
import { throttled } from '../processes/throttle.ts'
import { until } from '../processes/wait.ts'
import { LargeLedger } from './large-ledger.ts'
import type { AroundRestart } from './open-transactions.ts'
import type { PostgresCluster } from './transactions.ts'

export interface LargeUpgradeOptions {
  /** At least 22,000, so that a transaction outgrows a commit at its second statement. */
  readonly rows: number
  /** Otherwise transactions run only through the rise of the cluster version, and afterward. */
  readonly triesEveryMix: boolean
}

export class LargeUpgrade {
  /** The binaries under which a transaction has committed. */
  readonly moments: string[] = []
  readonly #cluster: PostgresCluster
  readonly #options: LargeUpgradeOptions
  /** One for each transaction that is open during a restart. */
  readonly #ledgers: readonly [LedgerState, LedgerState]

  private constructor(cluster: PostgresCluster, options: LargeUpgradeOptions) {
    this.#cluster = cluster
    this.#options = options
    const stateOf = (table: string): LedgerState => ({
      ledger: new LargeLedger(table, options.rows),
      moves: [],
    })
    this.#ledgers = [stateOf('early'), stateOf('late')]
  }

  static async start(cluster: PostgresCluster, options: LargeUpgradeOptions): Promise<LargeUpgrade> {
    const upgrade = new LargeUpgrade(cluster, options)
    const client = await cluster.connect(cluster.nodes.node(0))
    for (const { ledger } of upgrade.#ledgers) await ledger.create(client)
    client.close()
    return upgrade
  }

  /**
   * Two transactions stay open during the restart. One outgrows a commit before it, and the other afterward.
   */
  readonly around: AroundRestart = async (node, restart) => {
    const others = this.#cluster.nodes.others(node) as [NodeProcess, NodeProcess]
    const isLast = others.every(({ entry }) => entry === ENTRY) && node.entry !== ENTRY
    if (!isLast && !this.#options.triesEveryMix) return restart()
    const [early, late] = this.#ledgers
    const open = await throttled(async () => {
      if (this.#options.triesEveryMix) await this.#tryMixes()
      return [await this.#begin(early, others[0], 2), await this.#begin(late, others[1], 1)]
    })
    await restart()
    await throttled(async () => {
      for (const finish of open) await finish()
      this.moments.push(isLast ? 'open while the version rises' : `open while ${node.name} restarts`)
      if (!isLast) return
      await (await this.#begin(early, node, 0))()
      this.moments.push('afterward')
    })
  }

  /** Commits once with each pair of binaries at the gateway node and the leader that has not been tried. */
  async #tryMixes(): Promise<void> {
    const { nodes } = this.#cluster
    const binaryOf = ({ entry }: NodeProcess): string => (entry === ENTRY ? 'new' : 'old')
    const isMixed = nodes.nodes.some(({ entry }) => entry === ENTRY)
    for (const leader of nodes.nodes) {
      for (const gateway of nodes.others(leader)) {
        const moment = isMixed ? `${binaryOf(gateway)} gateway, ${binaryOf(leader)} leader` : 'before'
        if (this.moments.includes(moment)) continue
        await until(`${leader.name} to lead`, async () => {
          if ((await nodes.leader()) === leader) return true
          await runSql(leader, `CLUSTER TRANSFER LEADER '${leader.name}'`, { dialect: 'classic' })
          return false
        })
        await (await this.#begin(this.#ledgers[0], gateway, 0))()
        this.moments.push(moment)
      }
    }
  }

  /** Runs the first `count` statements. Returns a function that runs the rest, commits, and reads at every node. */
  async #begin(
    { ledger, moves }: LedgerState,
    gateway: NodeProcess,
    count: number,
  ): Promise<() => Promise<void>> {
    const client = await this.#cluster.connect(gateway)
    const move = moves.length + 1
    const statements = ledger.statements(move)
    for (const text of ['BEGIN', `LOCK TABLE ${ledger.table}`, ...statements.slice(0, count)])
      await client.run(text)
    return async () => {
      for (const text of statements.slice(count)) await client.run(text)
      assert.equal(await client.run('COMMIT'), 'COMMIT')
      client.close()
      moves.push(move)
      for (const node of this.#cluster.nodes.running) {
        const reader = await this.#cluster.connect(node)
        assert.deepEqual(await ledger.read(reader), moves, node.name)
        reader.close()
      }
    }
  }
}

interface LedgerState {
  readonly ledger: LargeLedger
  readonly moves: number[]
}

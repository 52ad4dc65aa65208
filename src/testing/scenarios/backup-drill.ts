/**
 * Disaster recovery drill: from a running cluster through its destruction to a new one, following an operator's steps
 * (backup-steps.ts). A step can be interrupted by a kill at a seeded random time, and is then repeated. The restored
 * data is compared, key by key and row by row, with the state at the backup's revision.
 */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { backupName } from '../../storage/backup/names.ts'
import type { BackupHeader } from '../../storage/backup/types.ts'
import type { TestCluster } from '../processes/cluster.ts'
import { runKvorumOrThrow } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { pause } from '../processes/wait.ts'
import { assertContents, type ExpectedContents, fillAll, readAll } from './backup-contents.ts'
import { Ledger, type LedgerRounds } from './backup-ledger.ts'
import type { DrillPart, DrillStep } from './backup-steps.ts'

/** The test data leaves this database and the following ones empty. */
const FIRST_DATABASE = 3
/** Rounds that each writer completes after the newest backup. */
const ROUNDS = 2
const ATTEMPTS = 20
const RETRY_MS = 100

/** Throws if the named node should hold different rounds of the writers. */
type RoundsOracle = (rounds: LedgerRounds, name: string) => void

export class RestoreDrill {
  readonly cluster: TestCluster
  /** The backup destination. */
  readonly destination: string
  ledger: Ledger
  #everything: ExpectedContents
  readonly #initialMembers: readonly NodeProcess[]
  /** How long each step takes when it is not interrupted. */
  readonly #usualMs = new Map<DrillStep, number>()
  #recoveries = 0
  /** The newest backup that a command took, and its revision. */
  file = ''
  #revision = 0
  /** The node that the backup is read from. */
  source: NodeProcess | null = null
  /** The name of the node that a restore creates. */
  name = ''
  restored: NodeProcess | null = null
  /** The node most recently added to it. */
  joining: NodeProcess | null = null

  private constructor(
    cluster: TestCluster,
    destination: string,
    ledger: Ledger,
    everything: ExpectedContents,
  ) {
    this.cluster = cluster
    this.destination = destination
    this.ledger = ledger
    this.#everything = everything
    this.#initialMembers = [...cluster.nodes]
  }

  /** Fills the cluster and starts writers that keep writing through all nodes. */
  static async open(
    cluster: TestCluster,
    writers: number,
    destination = join(cluster.folder, 'backups'),
  ): Promise<RestoreDrill> {
    const node = cluster.node(0)
    await fillAll(node)
    const everything = await readAll(node)
    const ledger = await Ledger.start([...cluster.nodes], FIRST_DATABASE, writers)
    return new RestoreDrill(cluster, destination, ledger, everything)
  }

  taken(id: string, { revision, node }: BackupHeader): void {
    this.file = join(this.destination, backupName(id))
    this.#revision = revision
    this.name = node
  }

  /** The directory that the current recovery restores into. */
  get folder(): string {
    return join(this.cluster.folder, `restored-${this.#recoveries}`)
  }

  initialMember(name: string): NodeProcess {
    return must(
      this.#initialMembers.find((node) => node.name === name),
      name,
    )
  }

  /** The name of a former member that the new cluster does not have yet. */
  missingName(): string {
    const names = this.cluster.running.map((node) => node.name)
    return must(
      this.#initialMembers.map((node) => node.name).find((name) => !names.includes(name)),
      'a name',
    )
  }

  /** `random` picks the times at which victims are killed. Without it, nothing is killed. */
  async run(parts: readonly DrillPart[], random: Random | null = null): Promise<void> {
    for (const part of parts) {
      if (random !== null && part.victim !== undefined) await this.#interrupt(part, random)
      const startMs = performance.now()
      await this.#complete(part.step, part.victim !== undefined)
      if (part.victim === undefined) this.#usualMs.set(part.step, performance.now() - startMs)
    }
  }

  /** Checks that all running nodes hold the state at the newest backup's revision, or what `oracle` accepts. */
  compare(oracle?: RoundsOracle): Promise<void> {
    return this.compareAt(this.cluster.running, oracle)
  }

  async compareAt(nodes: readonly NodeProcess[], oracle: RoundsOracle = this.#isOfBackup): Promise<void> {
    for (const node of nodes) {
      await assertContents(node, this.#everything)
      oracle(await this.ledger.read(node), node.name)
    }
  }

  /** Records the node's contents as the expected state, apart from what the writers write. */
  async remember(node: NodeProcess): Promise<void> {
    this.#everything = await readAll(node)
  }

  /** Checks that every byte of all backups is intact. */
  async verify(): Promise<void> {
    await runKvorumOrThrow('backup', 'verify', this.destination)
  }

  /** Kills all processes while clients are writing, and removes all data directories. */
  async destroy(): Promise<void> {
    if (this.#recoveries === 0) await this.ledger.waitForRounds(ROUNDS)
    const nodes = this.cluster.nodes.splice(0)
    await Promise.all(nodes.map((node) => node.kill()))
    await this.ledger.stop()
    for (const { options } of nodes) await rm(options.data, { recursive: true, force: true })
    this.restored = null
    this.joining = null
    this.#recoveries++
  }

  readonly #isOfBackup: RoundsOracle = (rounds, name) => {
    assert.deepEqual(rounds, this.ledger.at(this.#revision), `${name} is at another revision`)
  }

  async #interrupt({ step, victim }: DrillPart, random: Random): Promise<void> {
    const attempt = await step.begin(this, false)
    const one = await must(victim, 'victim')(this, attempt)
    const usualMs = must(this.#usualMs.get(step), `time of ${step.name}`)
    await Promise.race([attempt.done, pause(random.float() * usualMs)])
    attempt.isDisturbed = true
    await one.kill()
    for (const node of this.cluster.nodes) if (!node.isRunning) node.start()
    await attempt.done
  }

  async #complete(step: DrillStep, isRepeated: boolean): Promise<void> {
    for (let attempts = 0; attempts < ATTEMPTS; attempts++) {
      const attempt = await step.begin(this, isRepeated || attempts > 0)
      if (await attempt.done) return
      await pause(RETRY_MS)
    }
    throw new Error(`${step.name} was not done in ${ATTEMPTS} attempts`)
  }
}

/**
 * Simulation of a sole member (R23). SQL transactions run while the node flushes, takes backups, archives its log and
 * admits a second member, and it loses power just after one of these has relied on its log. Nothing that a committed
 * transaction has shown may be lost or issued again, and the store, the archive and the new member must agree with the
 * log that survives.
 */

import type { BackupPlan } from '../../../api/backup-plan.ts'
import { must } from '../../../lib/assert.ts'
import type { Random } from '../../../lib/random.ts'
import { type RestoreResult, restoreInto } from '../../../node/restore/restore.ts'
import { readArchive } from '../../../storage/backup/archive-reader.ts'
import { directoryTarget } from '../../../storage/backup/directory-target.ts'
import { idOfBackup } from '../../../storage/backup/names.ts'
import { readBackup } from '../../../storage/backup/read-backup.ts'
import { pick } from '../../random-choice.ts'
import { SimDisk } from '../../sim/disk.ts'
import type { SimSeams } from '../../sim/node.ts'
import { FOLDER } from '../backup-schedule-fixture.ts'
import { Invariants } from '../invariants.ts'
import { addressOf, DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from '../machine.ts'
import { QuorumChecker } from '../quorum-checker.ts'
import { runOn } from '../restore-helpers.ts'
import { SmallCluster } from '../small-cluster.ts'
import { type ClientAnswer, ClientConnection } from '../transactions/client-connection.ts'
import { check } from '../violation.ts'

const KiB = 1024
const BACKUP_MS = 1_000
/** The longest wait for the moment of a power failure. */
const ROUND_MS = 2_500
const ROUNDS = 6
const SCHEMA = `CREATE TABLE orders (id serial PRIMARY KEY); CREATE TABLE stock (id int PRIMARY KEY, n int);
  INSERT INTO stock VALUES (1, 0), (2, 0)`

type ValueKind = 'transaction id' | 'sequence value'

/** Each row of an answer has a label and a value. */
const DRAW = "INSERT INTO orders DEFAULT VALUES RETURNING 'serial', id"
const ID = "SELECT 'id', txid_current()"
const NEXTVAL = "SELECT 'serial', nextval('orders_id_seq')"
const WRITES = ['BEGIN', "INSERT INTO orders DEFAULT VALUES RETURNING 'row', id", ID, 'COMMIT']
const ONLY_LOCKS = [
  ['BEGIN', DRAW, 'UPDATE stock SET n = n + 1 WHERE id = 1', 'ROLLBACK'],
  ['BEGIN', 'SELECT FROM stock WHERE id = 2 FOR UPDATE', DRAW, ID, 'ROLLBACK'],
  ['SELECT FROM pg_advisory_lock(1)', 'SELECT FROM pg_advisory_unlock(1)'],
]
const WITHOUT_WRITES = [
  ['BEGIN', 'SAVEPOINT s', DRAW, 'ROLLBACK TO s', 'COMMIT'],
  ['BEGIN', ID, 'COMMIT'],
  [ID],
  [NEXTVAL],
  ["SELECT 'xmin', pg_snapshot_xmin(pg_current_snapshot())"],
]

/** Returns the violation, if there is one. */
export function runSoleMemberSeed(seed: number): string | null {
  try {
    new SoleMemberSimulation(seed).run()
    return null
  } catch (error) {
    return (error as Error).message
  }
}

class SoleMemberSimulation {
  readonly #cluster: SmallCluster
  readonly #random: Random
  readonly #first: Machine
  readonly #second: Machine
  readonly #invariants: Invariants
  #destination: SimDisk | null = null
  readonly #rows: string[] = []
  /** A transaction that begins from now on must get higher values. */
  #highest: Readonly<Record<ValueKind, number>> = { 'transaction id': 0, 'sequence value': 0 }
  #commits = 0
  #connections = 0

  constructor(seed: number) {
    const params = {
      segmentBytes: 64 * KiB,
      memtableLogBytes: 4 * KiB,
      trailingLogBytes: 64 * KiB,
      shards: 0,
    }
    const backups = (seams: SimSeams): BackupPlan => {
      const target = this.#target(seams)
      const open: BackupPlan['open'] = (done) => seams.process.defer(() => done(null, target))
      return { destination: FOLDER, folder: null, open, everyMs: BACKUP_MS, keep: 100, log: true }
    }
    this.#cluster = new SmallCluster({ names: ['n1'], seed, params, backups, link: { latencyMs: 20 } })
    const { world, network, leader } = this.#cluster
    this.#random = world.random.fork('sole member')
    this.#first = leader
    this.#second = this.#cluster.machine('n2', ['n1', 'n2'])
    this.#invariants = new Invariants([leader, this.#second], new QuorumChecker(network))
  }

  run(): void {
    const [first, second] = [this.#first, this.#second]
    this.#query(first, SCHEMA)
    const moments = [
      () => this.#commits,
      () => first.node?.storage.store.manifestIndex,
      () =>
        this.#objects()
          .filter((name) => /\.(log|backup)$/.test(name))
          .join(),
    ]
    for (let round = 0; round < ROUNDS; round++)
      this.#failAfter(must(moments[round % moments.length], 'moment'))
    this.#checkArchive()
    second.start()
    const join = { kind: 'addNode', name: 'n2', peerAddress: addressOf('n2') } as const
    first.ask(join, () => {})
    this.#failAfter(() => (second.node?.group.cluster.appliedIndex ?? 0) > 0, 0)
    this.#failAfter(() => second.node?.group.cluster.appliedIndex, 0)
    first.ask(join, () => {})
    this.#until('the second member votes', () => second.node?.group.isVoter === true)
    this.#checkRows(second)
    const [otherLog] = this.#cluster.notes.filter((note) =>
      note.includes('entries that this cluster does not'),
    )
    check(otherLog === undefined, () => `The archive is ahead of the log: ${otherLog}`)
  }

  /** Runs clients until `observe` gives another value, and then ends the first member's process. */
  #failAfter(observe: () => unknown, warmUpMs = this.#random.below(300)): void {
    const { world } = this.#cluster
    const first = this.#first
    const sinceMs = world.nowMs
    // Every write syncs the log, so some rounds have none.
    const scripts = [
      ...ONLY_LOCKS,
      ...pick(this.#random, [[], [WRITES], [WRITES, ...WITHOUT_WRITES], WITHOUT_WRITES]),
    ]
    for (let clients = 1 + this.#random.below(3); clients > 0; clients--) {
      const connection = this.#connect(first)
      connection.open(new Map(), () => this.#runScripts(connection, scripts))
    }
    this.#until('the warm-up', () => world.nowMs >= sinceMs + warmUpMs)
    const before = observe()
    this.#until('a failure', () => observe() !== before || world.nowMs >= sinceMs + ROUND_MS)
    if (this.#random.below(4) === 0) first.kill()
    else first.crash()
    first.start()
    this.#until(
      'the restart',
      () => first.node?.group.replica?.leading === true && first.node?.status().ready === true,
    )
    this.#checkRows(first)
  }

  #runScripts(connection: ClientConnection, scripts: readonly (readonly string[])[]): void {
    const script = pick(this.#random, scripts)
    const before = this.#highest
    const shown: ClientAnswer['rows'][number][] = []
    const send = (at: number): void => {
      const text = script[at]
      if (text === undefined) {
        if (!ONLY_LOCKS.includes(script as string[])) this.#committed(shown, before)
        return this.#runScripts(connection, scripts)
      }
      this.#cluster.world.schedule(this.#random.below(40), 'a client thinks', () =>
        connection.query(text, ({ rows, error }) => {
          if (connection.isClosed) return
          // A node that waits for its second member refuses statements.
          if (error !== null && this.#second.isUp) return connection.disconnect()
          check(error === null, () => `${text}: ${error?.message}`)
          shown.push(...rows)
          send(at + 1)
        }),
      )
    }
    send(0)
  }

  /** `before` has the highest values that were committed when the transaction began. */
  #committed(shown: ClientAnswer['rows'], before: Readonly<Record<ValueKind, number>>): void {
    this.#commits++
    for (const [label, text] of shown) {
      const kind = label === 'id' || label === 'xmin' ? 'transaction id' : 'sequence value'
      // Every id below an xmin counts as used.
      const value = Number(text) - Number(label === 'xmin')
      this.#highest = { ...this.#highest, [kind]: Math.max(this.#highest[kind], value) }
      if (label !== 'xmin') check(value > before[kind], () => `The ${kind} ${value} was issued again`)
      if (label === 'row') this.#rows.push(`${value}`)
    }
  }

  /** The first values after a restart are those most likely to be issued again. */
  #checkRows(machine: Machine): void {
    const stored = new Set(this.#query(machine, 'SELECT id FROM orders').flat())
    for (const id of this.#rows) check(stored.has(id), () => `${machine.name} has lost the row ${id}`)
    for (const text of [ID, NEXTVAL]) this.#committed(this.#query(machine, text), this.#highest)
  }

  /** The oldest backup and the archive, which spans all failures, must give every committed row. */
  #checkArchive(): void {
    const { world } = this.#cluster
    const untilMs = world.nowMs + 3 * BACKUP_MS
    this.#until('the archive catches up', () => world.nowMs >= untilMs)
    const [id] = this.#objects().flatMap((name) => idOfBackup(name) ?? [])
    const copy = this.#cluster.machine('copy', [])
    runOn<RestoreResult>(copy, (seams, done) => {
      const target = this.#target(seams)
      readBackup(target, must(id, 'oldest backup'), (error, backup) => {
        if (error !== null) return done(error, undefined)
        const entries = readArchive({ target, head: backup.head })
        const nodes = [{ name: copy.name, folder: DATA_DIRECTORY, peerAddress: '' }]
        restoreInto(
          { backup, entries, untilMs: Infinity, nodes, seams, collectionShape: SMALL_COLLECTIONS },
          done,
        )
      })
    })
    copy.start()
    this.#until('the copy is ready', () => copy.node?.status().ready === true)
    const stored = new Set(this.#query(copy, 'SELECT id FROM orders').flat())
    for (const row of this.#rows) check(stored.has(row), () => `The archive lacks the row ${row}`)
    copy.kill()
  }

  #target({ process, ...seams }: SimSeams): ReturnType<typeof directoryTarget> {
    this.#destination ??= new SimDisk(process.world, 'destination')
    return directoryTarget({ ...seams, disk: this.#destination.mount(process), folder: FOLDER })
  }

  #objects(): string[] {
    const paths = must(this.#destination, 'destination').folders.paths()
    return paths.map((path) => path.slice(FOLDER.length + 1)).sort()
  }

  #connect(machine: Machine): ClientConnection {
    return new ClientConnection(machine, must(machine.node, 'node'), ++this.#connections)
  }

  #query(machine: Machine, text: string): ClientAnswer['rows'] {
    const connection = this.#connect(machine)
    const answers: ClientAnswer[] = []
    connection.open(new Map(), () => connection.query(text, (answer) => answers.push(answer)))
    this.#until(text, () => answers.length > 0)
    connection.disconnect()
    const { rows, error } = must(answers[0], 'answer')
    check(error === null, () => `${text}: ${error?.message}`)
    return rows
  }

  #until(what: string, condition: () => boolean): void {
    this.#cluster.until(what, () => {
      this.#invariants.afterEvent()
      return condition()
    })
  }
}

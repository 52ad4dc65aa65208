/**
 * Small writers of a table whose layer is being merged (L7). Each step of the merge is followed by random writes. Those
 * of other rows must be answered at once. Those of the layer's rows may wait, and must then act on its outcome.
 */

import assert from 'node:assert/strict'
import { must } from '../../../lib/assert.ts'
import { SeededRandom } from '../../../lib/random.ts'
import { kindAt, kinds, tableRange } from '../../../sql/rows/storage-keys.ts'
import type { SimSqlConnection } from '../../postgres/sim-connection.ts'
import { pick } from '../../random-choice.ts'
import type { Machine } from '../machine.ts'
import { compact } from '../shard-helpers.ts'
import { type LayerCluster, type LayerClusterOptions, withLayerCluster } from './layer-cluster.ts'

const SETUP = [
  'DROP TOPIC feed; CREATE TOPIC feed',
  "ALTER TABLE t ADD n int DEFAULT 0, ADD tags int[] DEFAULT '{0}'",
  'CREATE INDEX CONCURRENTLY ON t USING gin (tags)',
]
/** It leaves out the rows from 25 on. The values 1 to 18 of `u` become free, and 101 to 112 are taken. */
const CHANGE = `UPDATE t SET u = u + 100, n = 100, tags = '{1}' WHERE id <= 12;
  DELETE FROM t WHERE id BETWEEN 13 AND 18; INSERT INTO t SELECT n, n, 'new' FROM generate_series(41, 46) n`
const WAIT_MS = 30

export interface MergeWritersOptions extends LayerClusterOptions {
  /** The leader loses power in mid-merge, and restarts from a flushed store with empty caches. */
  readonly failsOver?: boolean
}

/** Returns how many writes of the layer's own rows were answered before the merge ended. */
export function writeDuringMerge(seed: number, { failsOver, ...options }: MergeWritersOptions): number {
  return withLayerCluster(options, (it) => {
    for (const text of SETUP) it.run(text, null)
    const gateway = it.followers[0] ?? it.machine
    const large = it.reach('committed', gateway, CHANGE)
    const writers = new MergeWriters(it, new SeededRandom(seed), () => it.connect(it.owner, gateway))
    const { blocks } = must(it.layerOn(), 'layer')
    for (let merged = 2; merged < blocks; merged += 2) {
      writers.writeOtherRows()
      writers.writeRowOfLayer()
      it.mergeUpTo(merged)
      if (!failsOver || merged !== 2 * Math.floor(blocks / 4)) continue
      const { leader } = it
      it.cluster.ask(leader, (_node, answer) => compact(leader, answer, it.group))
      leader.crash()
      it.cluster.pass(1_500)
      it.cluster.startAll()
    }
    const early = writers.answered
    it.proceed()
    assert.equal(large.wait(), 'COMMIT')
    writers.verify()
    return early
  })
}

class MergeWriters {
  readonly #it: LayerCluster
  readonly #random: SeededRandom
  readonly #connect: () => SimSqlConnection
  readonly #client: SimSqlConnection
  readonly #sent: { client: SimSqlConnection; text: string; expected: string }[] = []
  /** The `n` of each row, once all writes have ended. */
  readonly #expected = new Map<number, number>()
  readonly #freedIds = [13, 14, 15, 16, 17, 18]
  #freedValue = 1
  #nextId = 1_000

  constructor(it: LayerCluster, random: SeededRandom, connect: () => SimSqlConnection) {
    this.#it = it
    this.#random = random
    this.#connect = connect
    this.#client = connect()
    for (let id = 1; id <= 46; id++) if (id <= 12 || id > 18) this.#expected.set(id, id <= 12 ? 100 : 0)
  }

  get answered(): number {
    return this.#sent.filter(({ client }) => client.answer !== null).length
  }

  writeOtherRows(): void {
    const id = 25 + (this.#random.u32() % 16)
    const added = this.#nextId++
    const writes = [
      () => this.#increment(id, `tags = '{1,${added}}' WHERE id = ${id}`),
      () => this.#increment(id, `v = 'by value' WHERE u = ${id}`),
      () => this.#insert(added, added),
      () => `INSERT INTO t VALUES (${added}, ${-added}); DELETE FROM t WHERE id = ${added}`,
    ]
    const text = this.#maybeInTransaction(pick(this.#random, writes)())
    this.#client.send(text)
    // The merge is paused, so a writer that waits for it is never answered.
    for (let ms = 0; ms < 3_000 && this.#client.answer === null; ms += WAIT_MS) this.#it.cluster.pass(WAIT_MS)
    assert.match(
      this.#client.answer ?? 'waits',
      /^(BEGIN|INSERT|UPDATE 1)/,
      `A writer of other rows: ${text}`,
    )
    assert.equal(this.#client.run('SELECT sum(n) >= 1200 FROM t WHERE id <= 12'), 't')
  }

  writeRowOfLayer(): void {
    const id = 1 + (this.#random.u32() % 12)
    const kind = this.#random.u32() % 6
    const freedId = kind === 0 ? this.#freedIds.pop() : undefined
    const added = this.#nextId++
    if (freedId !== undefined) this.#send(this.#insert(freedId, added), 'INSERT 0 1')
    else if (kind === 1 && this.#freedValue <= 18)
      this.#send(this.#insert(added, this.#freedValue++), 'INSERT 0 1')
    else if (kind === 2) this.#send(`INSERT INTO t VALUES (${added}, ${100 + id})`, 'ERROR 23505')
    else this.#send(this.#increment(id, `tags = ${kind < 5 ? 'tags' : "'{2}'"} WHERE id = ${id}`), 'UPDATE 1')
  }

  verify(): void {
    for (const { client, text, expected } of this.#sent) {
      assert.ok(client.wait().includes(expected), `A write has missed the layer: ${text}: ${client.answer}`)
      if (client.result?.error) client.run('ROLLBACK')
    }
    this.#it.settle()
    const rows = [...this.#expected].sort(([a], [b]) => a - b).join(';')
    for (const machine of this.#it.cluster.machines) {
      const run = (text: string): string => this.#it.run(text, this.#it.owner, machine)
      assert.equal(run('SELECT id, n FROM t ORDER BY id'), rows, 'Lost update')
      this.#checkChangeLog(machine)
    }
  }

  /** CHECK DATABASE does not read it. */
  #checkChangeLog(machine: Machine): void {
    const { id } = must(machine.node?.engine.tables.definitions.table('default', 't') ?? null, 'table')
    const records = this.#it.records(machine, tableRange(id))
    const count = (kind: number): number => records.filter(({ key }) => kindAt(key) === kind).length
    assert.equal(count(kinds.change), count(kinds.row) + count(kinds.deleted), 'The change log is wrong')
  }

  #increment(id: number, rest: string): string {
    this.#expected.set(id, must(this.#expected.get(id), 'row') + 1)
    return `UPDATE t SET n = n + 1, ${rest}`
  }

  #insert(id: number, value: number): string {
    this.#expected.set(id, 0)
    return `INSERT INTO t VALUES (${id}, ${value})`
  }

  /** With a savepoint, the transaction cannot be sent as one command. */
  #maybeInTransaction(text: string): string {
    return pick(this.#random, [text, `BEGIN; SAVEPOINT s; ${text}; COMMIT`])
  }

  #send(write: string, expected: string): void {
    const [client, text] = [this.#connect(), this.#maybeInTransaction(write)]
    this.#sent.push({ client, text, expected })
    client.send(text)
    this.#it.cluster.pass(WAIT_MS)
  }
}

/**
 * Large and small writers of the same rows (O16), with limits at which a dozen row locks are stored. Writes add to
 * counters, so the committed transactions decide each row's value in whatever order they ran.
 */

import assert from 'node:assert/strict'
import { bigEndian32 } from '../../../lib/big-endian.ts'
import { SeededRandom } from '../../../lib/random.ts'
import type { SimSqlConnection } from '../../postgres/sim-connection.ts'
import { pick } from '../../random-choice.ts'
import { LOW_SPACE_BYTES, type Machine } from '../machine.ts'
import { compact, groupOn } from '../shard-helpers.ts'
import { lowerLimits } from '../transactions/row-limit.ts'
import { type LayerCluster, type LayerClusterOptions, ROWS, withLayerCluster } from './layer-cluster.ts'
import { leaveFree } from './scenarios.ts'

const PARENTS = 16
const STEPS = 600
const STEP_MS = 0.5
const STORED_LOCKS = { from: `${bigEndian32(0)}\x63`, to: `${bigEndian32(0)}\x64` }
/** A deadlock, a duplicate, a missing or referenced parent, a busy lock and a full disk. */
const EXPECTED_ERRORS = /^ERROR (40P01|23505|23503|55P03|53100)$/
const BROKEN_CONSTRAINTS = `SELECT (SELECT count(u) - count(DISTINCT u) FROM t),
  (SELECT count(*) FROM child WHERE parent NOT IN (SELECT id FROM parent))`

export interface RivalWritersOptions extends LayerClusterOptions {
  /** It begins after a third of the run. A leader that fails restarts from a flushed store with empty caches. */
  readonly fault?: 'failover' | 'full disk' | undefined
}

/** What the run has met. */
export type RivalCounts = Record<'largeCommits' | 'storedLocks' | 'waits' | 'voidRanges', number>

/** It yields statements, and gets their answers. */
type Script = Generator<string, void, string>

interface Write {
  readonly text: string
  /** The rows whose `n` it raises by one, and the row whose `n` it lowers. */
  readonly raised?: readonly number[]
  readonly lowered?: number
}

export function writeAmongRivals(seed: number, { fault, ...options }: RivalWritersOptions): RivalCounts {
  const random = new SeededRandom(seed)
  const restoreLimits = lowerLimits({
    sqlChangedRows: 10,
    sqlCommitRows: 12,
    sqlVoidLockRanges: pick(random, [1, 1_000]),
    // With a full disk, the quarter above the limit must have room for the tables' locks.
    sqlHolderLocks: fault === 'full disk' ? 200 : pick(random, [30, 200]),
  })
  try {
    return withLayerCluster(options, (it) => new RivalWriters(it, random).run(fault))
  } finally {
    restoreLimits()
  }
}

class RivalWriters {
  readonly #it: LayerCluster
  readonly #random: SeededRandom
  readonly #counts: RivalCounts = { largeCommits: 0, storedLocks: 0, waits: 0, voidRanges: 0 }
  readonly #expected = new Array<number>(ROWS).fill(0)
  #nextId = 1_000
  #isOver = false

  constructor(it: LayerCluster, random: SeededRandom) {
    this.#it = it
    this.#random = random
    const kind = it.owner === null ? 'SHARED' : 'USER'
    it.run('DROP TOPIC feed; CREATE TOPIC feed', null)
    it.run('ALTER TABLE t ADD n int DEFAULT 0', null)
    it.run(`CREATE ${kind} TABLE parent (id int PRIMARY KEY)`, null)
    it.run(`CREATE ${kind} TABLE child (id int PRIMARY KEY, parent int REFERENCES parent)`, null)
    // An empty table would take a load.
    it.run('INSERT INTO child SELECT -generate_series(1, 8)')
    it.run(`INSERT INTO parent SELECT generate_series(1, ${PARENTS})`)
  }

  run(fault: RivalWritersOptions['fault']): RivalCounts {
    const it = this.#it
    const { leader, followers } = it
    const gateways = followers.length > 0 ? followers : [leader]
    let clients = [true, true, false, false, false].map((isLarge, at) => ({
      connection: it.connect(it.owner, gateways[at % gateways.length]),
      script: this.#script(isLarge, at),
    }))
    for (let step = 0; clients.length > 0; step++) {
      assert.ok(step < 30 * STEPS, 'A writer waits forever')
      this.#isOver = step >= STEPS
      clients = clients.filter(
        ({ connection, script }) =>
          (step > 0 && (connection.answer === null || this.#random.below(3) > 0)) ||
          advance(connection, script),
      )
      it.cluster.pass(STEP_MS)
      this.#observe(gateways[0] as Machine)
      if (step === STEPS / 3 && fault !== undefined) this.#inject(fault)
    }
    if (fault === 'full disk') leaveFree(it, 8 * LOW_SPACE_BYTES)
    this.#verify()
    return this.#counts
  }

  #inject(fault: NonNullable<RivalWritersOptions['fault']>): void {
    const it = this.#it
    const { leader, cluster } = it
    if (fault === 'full disk') leaveFree(it, 0.9 * LOW_SPACE_BYTES)
    else {
      cluster.ask(leader, (_node, answer) => compact(leader, answer, it.group))
      leader.crash()
    }
    cluster.pass(1_500)
    if (fault === 'failover') cluster.startAll()
  }

  #observe(machine: Machine): void {
    for (const { stored, grants } of groupOn(machine, this.#it.group).state.locks.holders()) {
      if (stored === null) continue
      this.#counts.storedLocks++
      this.#counts.voidRanges += stored.voided.length
      if (grants.some((grant) => 'isCopy' in grant && grant.isCopy)) this.#counts.waits++
    }
  }

  #verify(): void {
    const it = this.#it
    it.settle()
    for (const machine of it.cluster.machines) {
      const found = it.run(`SELECT n FROM t WHERE id <= ${ROWS} ORDER BY id`, it.owner, machine)
      assert.equal(found, this.#expected.join(';'), 'Lost update')
      assert.equal(it.run(BROKEN_CONSTRAINTS, it.owner, machine), '0,0', 'Broken constraint')
      assert.deepEqual(it.records(machine, STORED_LOCKS), [], 'Stored locks are left')
    }
  }

  *#script(isLarge: boolean, number: number): Script {
    // A session lock keeps the holder's record from one transaction to the next.
    const hasSessionLock = this.#it.owner === null && this.#random.below(2) === 0
    if (hasSessionLock) yield `SELECT pg_advisory_lock(${number})`
    while (!this.#isOver) {
      yield* this.#transaction(isLarge)
      assert.equal(yield BROKEN_CONSTRAINTS, '0,0', 'Broken constraint')
    }
    if (hasSessionLock) assert.equal(yield `SELECT pg_advisory_unlock(${number})`, 't')
  }

  *#transaction(isLarge: boolean): Script {
    const random = this.#random
    const next = (): Write => (isLarge ? this.#largeWrite() : this.#smallWrite())
    const kept: Write[] = []
    if (random.below(3) === 0) {
      const write = next()
      if (succeeds(yield write.text)) kept.push(write)
    } else {
      yield 'BEGIN'
      for (let left = 1 + random.below(4); left > 0; left--) {
        const write = next()
        yield 'SAVEPOINT s'
        if (succeeds(yield write.text) && random.below(3) > 0) kept.push(write)
        else assert.equal(yield 'ROLLBACK TO s', 'ROLLBACK')
      }
      if (!succeeds(yield 'COMMIT')) return
    }
    for (const { raised = [], lowered } of kept) {
      for (const id of raised) this.#add(id, 1)
      if (lowered !== undefined) this.#add(lowered, -1)
      if (isLarge) this.#counts.largeCommits++
    }
  }

  #add(id: number, amount: number): void {
    this.#expected[id - 1] = (this.#expected[id - 1] as number) + amount
  }

  #largeWrite(): Write {
    const first = 1 + this.#random.below(ROWS - 20)
    const raised = Array.from({ length: 20 }, (_, at) => first + at)
    const where = `WHERE id BETWEEN ${first} AND ${first + 19}`
    this.#nextId += PARENTS + 1
    return pick<Write>(this.#random, [
      { text: `UPDATE t SET n = n + 1 ${where}`, raised },
      { text: `UPDATE t SET n = n + 1 FROM (VALUES (1), (2)) twice ${where}`, raised },
      { text: `UPDATE t SET n = n + 1, u = u + 100 ${where}`, raised },
      {
        text: `SELECT FROM t ${where} FOR ${pick(this.#random, ['KEY SHARE', 'SHARE', 'UPDATE SKIP LOCKED'])}`,
      },
      { text: `INSERT INTO child SELECT ${this.#nextId} - id, id FROM parent` },
      { text: 'DELETE FROM child WHERE id > 0' },
    ])
  }

  #smallWrite(): Write {
    const random = this.#random
    const [id, parent] = [1 + random.below(ROWS), 1 + random.below(PARENTS)]
    const other = 1 + ((id + random.below(ROWS - 1)) % ROWS)
    const transfer = `UPDATE t SET n = n + CASE id WHEN ${id} THEN 1 ELSE -1 END WHERE id IN (${id}, ${other})`
    return pick<Write>(random, [
      { text: `UPDATE t SET n = n + 1 WHERE id = ${id}`, raised: [id] },
      { text: transfer, raised: [id], lowered: other },
      { text: `SELECT FROM t WHERE id = ${id} FOR ${pick(random, ['SHARE', 'UPDATE NOWAIT'])}` },
      {
        text: `INSERT INTO t SELECT ${++this.#nextId}, u + 100 FROM t WHERE id = ${id} ON CONFLICT DO NOTHING`,
      },
      { text: `DELETE FROM t WHERE id > ${ROWS}` },
      { text: `DELETE FROM parent WHERE id = ${parent}` },
      { text: `INSERT INTO parent VALUES (${parent})` },
    ])
  }
}

/** Sends the script's next statement. Returns false at its end. */
function advance(connection: SimSqlConnection, script: Script): boolean {
  const answer = connection.answer ?? ''
  const isExpected = succeeds(answer) || EXPECTED_ERRORS.test(answer)
  assert.ok(isExpected, `Unexpected ${answer}: ${connection.result?.error?.message}`)
  const { value, done } = script.next(answer)
  if (!done) connection.send(value)
  return !done
}

function succeeds(answer: string): boolean {
  return !/^(ERROR|FATAL)/.test(answer)
}

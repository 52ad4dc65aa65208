/** Fixture for the tests of retries (R13): a node that can be lost after any write, and the check of one request. */

import assert from 'node:assert/strict'
import { ROOT } from '../../api/execute.ts'
import type { SqlRunResult } from '../../api/sql.ts'
import { lockCommands } from '../../engine/locks/commands.ts'
import type { SeededRandom } from '../../lib/random.ts'
import type { DirectoryProbe } from '../../parquet/storage-root.ts'
import { specOf } from '../../query/statements/table.ts'
import type { Dialect } from '../../sql/environment.ts'
import { parse } from '../../sql/parser/parse.ts'
import { realClock } from '../frontends/real-clock.ts'
import { LocalSession } from '../postgres/local-session.ts'
import { FIRST_ID, type RetryObstacle } from './retry-steps.ts'
import { type RowList, SqlNode } from './sql-node.ts'

const LOCK_COMMANDS: readonly object[] = [
  lockCommands.takeLocks,
  lockCommands.releaseLocks,
  lockCommands.endHolders,
]

/** In place of a number of writes: the node is lost when it has handed over its leadership. */
export const AFTER_TRANSFER = Number.POSITIVE_INFINITY

/** What the statements on storages need of the Parquet export. Every directory works. */
const FILES = {
  root: { path: '/storage' },
  destinationOf: () => ({
    type: 'filesystem',
    prepare: (_folder: string, done: (error: null) => void) => done(null),
    probe: (_folder: string, done: (probe: DirectoryProbe) => void) =>
      done({ can: { written: true, read: true, listed: true, removed: true }, space: null, error: null }),
  }),
}

export class RetryNode {
  /** How often the node was asked to hand over its leadership, which it does outside the log. */
  transfers = 0
  readonly dialect: Dialect
  readonly #node = new SqlNode({ clock: realClock }).withBackfill()
  readonly #other = new LocalSession(this.#node)
  /** The request whose node is lost once it has sent this many writes. */
  #doomed: { readonly session: object; writes: number } | null = null
  #key = 0
  #principal = ROOT

  constructor(dialect: Dialect = 'postgres') {
    this.dialect = dialect
    const { executor } = this.#node
    Object.assign(executor.hosts.meta, { files: () => FILES, backupRoot: () => '/backups' })
    executor.admin = (_request, done) => {
      this.transfers++
      if (this.#doomed?.writes === AFTER_TRANSFER) this.#doomed.writes = 0
      done(null)
    }
    const execute = executor.execute.bind(executor)
    executor.execute = (command, options, done) => {
      const doomed = this.#doomed
      // The cluster would release the locks of a lost node.
      if (doomed?.session !== options.session || LOCK_COMMANDS.includes(command.spec))
        return execute(command, options, done)
      if (doomed.writes === 0) return done({ error: 'SHUTTING_DOWN', reply: Buffer.alloc(0) })
      if (command.spec.kind === 'read' || --doomed.writes > 0) return execute(command, options, done)
      execute(command, options, (result) => done({ ...result, error: 'UNKNOWN_OUTCOME' }))
    }
  }

  /** Runs a text in another session, and returns the first value of its result. */
  async other(text: string): Promise<string | null | undefined> {
    const answer = await this.#other.query(text)
    assert.ok('rows' in answer, `${text}: ${JSON.stringify(answer)}`)
    return answer.rows[0]?.[0]
  }

  async logIn(name: string): Promise<void> {
    this.#principal = await this.#node.principalOf(name)
  }

  /** Runs a request without a key, and returns its results. */
  async read(text: string): Promise<unknown[]> {
    const answer = await this.#node.answer(text, [], {}, { dialect: 'postgres' })
    assert.equal(answer.error, null)
    return resultsOf(answer)
  }

  /** Runs the text, and chooses a new key. */
  async reset(text: string): Promise<this> {
    this.#key++
    await this.read(text)
    return this
  }

  send(
    text: string,
    key = `key ${this.#key}`,
    options = this.#node.options({ principal: this.#principal }),
  ): Promise<SqlRunResult> {
    const idempotency = { key: Buffer.from(key), fingerprint: Buffer.alloc(32) }
    return this.#node.answer(text, [], options, { dialect: this.dialect, idempotency })
  }

  /** Returns null if the request has fewer writes. */
  async sendAndLoseNode(text: string, writes: number): Promise<SqlRunResult | null> {
    const options = this.#node.options({ principal: this.#principal })
    const doomed = { session: options.session, writes }
    this.#doomed = doomed
    const answer = await this.send(text, undefined, options)
    return doomed.writes === 0 ? answer : null
  }
}

/** Without messages, which a schema change may lose with its node, and without times. */
export function resultsOf({ results }: SqlRunResult): unknown[] {
  return results.map((result) => {
    const rows = result.kind === 'rows' ? result : result.kind === 'changed' ? result.returned : null
    if (result.kind === 'done') return null
    if (rows === null) return result.count
    const isTime = rows.columns.map(({ name }) => /_(at|ms)$/.test(name))
    return (rows.sink as RowList).rows.map((row) => String(row.filter((_, at) => !isTime[at])))
  })
}

export function errorOf({ error }: SqlRunResult): string | null {
  return error?.kind === 'sql' ? (error.report?.code ?? error.failure.form.state) : (error?.code ?? null)
}

function messageOf({ error }: SqlRunResult): string | undefined {
  return error?.kind === 'sql' ? error.failure.message : error?.detail
}

/** An interrupted step may leave a gap in a sequence, so ids are numbered in the order of their appearance. */
function withoutGaps(value: unknown): unknown {
  const ids: string[] = []
  const numbered = (id: string): string => `id${ids.indexOf(id) + 1 || ids.push(id)}`
  return JSON.parse(JSON.stringify(value).replace(new RegExp(`\\b${FIRST_ID / 1e6}\\d{6}\\b`, 'g'), numbered))
}

export function shuffled<T>(items: readonly T[], random: SeededRandom): T[] {
  const left = [...items]
  return items.flatMap(() => left.splice(random.below(left.length), 1))
}

export interface RetriedRequest {
  readonly text: string
  /** The SQLSTATE with which it ends when nothing interrupts it. */
  readonly error: string | null
  readonly obstacles?: readonly RetryObstacle[]
  /** Gives a node in the state before the request, with an unused key. */
  start(): Promise<RetryNode>
  stateOf(node: RetryNode): Promise<unknown>
  /** Sends the retry, if there is more to check around it. */
  resend?(node: RetryNode, message: string): Promise<SqlRunResult>
}

/** Retries the request after its end, after each obstacle and after each of its writes. */
export async function checkRetries({
  text,
  error,
  obstacles = [],
  start,
  stateOf,
  resend,
}: RetriedRequest): Promise<void> {
  let node = await start()
  const statements = parse(text, node.dialect)
  const expected = await node.send(text)
  const expectedState = await stateOf(node)
  assert.equal(
    errorOf(expected),
    error,
    `${messageOf(expected)} in statement ${expected.failed} of:\n${text}`,
  )
  const hasLongAnswer = JSON.stringify(resultsOf(expected)).length > 5_000

  /** `lostAt` is the statement during which the node was lost. */
  const retry = async (interruption: string, lostAt = -1): Promise<void> => {
    const message = `${interruption} of:\n${text}`
    const lost = statements[lostAt]?.statement
    const before = lost && specOf(lost).changes === 'metadata' ? await stateOf(node) : null
    const answer = await (resend?.(node, message) ?? node.send(text))
    // A statement with marks never runs twice, so its outcome stays unknown, and the request goes no further.
    if (before !== null && errorOf(answer) === 'UNKNOWN_OUTCOME')
      return assert.deepEqual(
        [answer.failed, answer.effect, await stateOf(node)],
        [lostAt, 'unknown', before],
        `After ${message}`,
      )
    const isLost = hasLongAnswer && resultsOf(answer).length < expected.results.length
    const summary = (one: SqlRunResult, state: unknown): unknown =>
      withoutGaps({
        state,
        effect: one.effect,
        ...(!isLost && {
          error: [errorOf(one), messageOf(one)],
          failed: one.failed,
          results: resultsOf(one),
        }),
      })
    const [actual, wanted] = [summary(answer, await stateOf(node)), summary(expected, expectedState)]
    assert.deepEqual(actual, wanted, `After ${message}\n${JSON.stringify(actual)}\n${JSON.stringify(wanted)}`)
  }

  await retry('the end')
  for (const obstacle of obstacles) {
    node = await start()
    await node.other(obstacle.text)
    assert.equal(errorOf(await node.send(text)), obstacle.state, text)
    await node.other('ROLLBACK; DELETE FROM outage')
    await retry(`error ${obstacle.state}`)
  }
  for (let writes = 1; ; writes++) {
    node = await start()
    const first = await node.sendAndLoseNode(text, writes)
    if (first === null) return
    await retry(`write ${writes}`, first.failed)
  }
}

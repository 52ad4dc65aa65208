/**
 * Generated test of idempotency keys (R13): a request that is interrupted at any point and retried must end like one
 * that is not. An interruption is the loss of the node after any of its writes, or an obstacle that later goes away.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import type { SqlRunResult } from '../../api/sql.ts'
import { lockCommands } from '../../engine/locks/commands.ts'
import { SeededRandom } from '../../lib/random.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import {
  FIRST_ID,
  PROBE,
  RETRY_RESET,
  RETRY_SCHEMA,
  RETRY_STATE,
  RETRY_STEPS,
  type RetryStep,
} from '../../testing/queries/retry-steps.ts'
import { type RowList, SqlNode } from '../../testing/queries/sql-node.ts'
import { parseMessage } from '../parse-message.ts'
import { specOf } from '../statements/table.ts'

const SEED = 1
const STEPS_PER_REQUEST = 2
const LOCK_COMMANDS: readonly object[] = [
  lockCommands.takeLocks,
  lockCommands.releaseLocks,
  lockCommands.endHolders,
]

class RetryNode {
  readonly #node = new SqlNode({ clock: realClock }).withBackfill()
  readonly #other = new LocalSession(this.#node)
  /** The request whose node is lost once it has sent this many writes. */
  #doomed: { readonly session: object; writes: number } | null = null
  #key = 0
  #principal = ROOT

  constructor() {
    const { executor } = this.#node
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

  /** Also chooses a new key. */
  async reset(): Promise<void> {
    this.#key++
    assert.equal((await this.#node.answer(RETRY_RESET, [], {}, { dialect: 'postgres' })).error, null)
  }

  send(text: string, options = this.#node.options({ principal: this.#principal })): Promise<SqlRunResult> {
    const idempotency = { key: Buffer.from(`key ${this.#key}`), fingerprint: Buffer.alloc(32) }
    return this.#node.answer(text, [], options, { dialect: 'postgres', idempotency })
  }

  /** Returns false if the request has fewer writes. */
  async sendAndLoseNode(text: string, writes: number): Promise<boolean> {
    const options = this.#node.options({ principal: this.#principal })
    const doomed = { session: options.session, writes }
    this.#doomed = doomed
    await this.send(text, options)
    return doomed.writes === 0
  }

  async state(): Promise<unknown[]> {
    const answer = await this.#node.answer(RETRY_STATE, [], {}, { dialect: 'postgres' })
    assert.equal(answer.error, null)
    return resultsOf(answer)
  }
}

/** Without messages, which a schema change may lose with its node. */
function resultsOf({ results }: SqlRunResult): unknown[] {
  return results.map((result) => {
    const rows = result.kind === 'rows' ? result : result.kind === 'changed' ? result.returned : null
    if (result.kind === 'done') return null
    return rows === null ? result.count : (rows.sink as RowList).rows.map(String)
  })
}

function errorOf({ error }: SqlRunResult): string | null {
  return error?.kind === 'sql' ? (error.report?.code ?? error.failure.form.state) : (error?.code ?? null)
}

/** An interrupted step may leave a gap in a sequence, so ids are numbered in the order of their appearance. */
function withoutGaps(value: unknown): unknown {
  const ids: string[] = []
  const numbered = (id: string): string => `id${ids.indexOf(id) + 1 || ids.push(id)}`
  return JSON.parse(JSON.stringify(value).replace(new RegExp(`\\b${FIRST_ID / 1e6}\\d{6}\\b`, 'g'), numbered))
}

function shuffled<T>(items: readonly T[], random: SeededRandom): T[] {
  const left = [...items]
  return items.flatMap(() => left.splice(random.below(left.length), 1))
}

async function checkRequest(node: RetryNode, steps: readonly RetryStep[], ending: string): Promise<void> {
  const at = (text: string, index: number): string => text.replaceAll('#', `${index + 1}`)
  // A failure of the request's first statement would never be stored.
  const text = [
    'INSERT INTO log VALUES (0)',
    ...steps.map((step, index) => at(`${step.text};\n${PROBE}`, index)),
    ending,
  ].join(';\n')
  await node.reset()
  const expected = await node.send(text)
  const expectedState = await node.state()
  assert.equal(errorOf(expected), ending === '' ? null : '22012', text)
  const hasLongAnswer = JSON.stringify(resultsOf(expected)).length > 5_000
  const hasMarks = parseMessage(text).some(({ statement }) => specOf(statement).changes === 'metadata')

  const retry = async (interruption: string): Promise<void> => {
    const message = `${interruption} of:\n${text}`
    const taken = Number(await node.other("SELECT nextval('mark')"))
    const answer = await node.send(text)
    assert.ok(
      Number(await node.other("SELECT nextval('mark')")) > taken,
      `An id is given twice after ${message}`,
    )
    // A statement on users never runs twice, so its outcome stays unknown if its node is lost.
    if (hasMarks && errorOf(answer) === 'UNKNOWN_OUTCOME') return
    const isLost = hasLongAnswer && resultsOf(answer).length < expected.results.length
    const summary = (one: SqlRunResult, state: unknown): unknown =>
      withoutGaps({
        state,
        effect: one.effect,
        ...(!isLost && { error: errorOf(one), failed: one.failed, results: resultsOf(one) }),
      })
    const [actual, wanted] = [summary(answer, await node.state()), summary(expected, expectedState)]
    assert.deepEqual(actual, wanted, `After ${message}\n${JSON.stringify(actual)}\n${JSON.stringify(wanted)}`)
  }

  await retry('the end')
  for (const [index, { obstacle }] of steps.entries()) {
    if (obstacle === undefined) continue
    await node.reset()
    await node.other(at(obstacle.text, index))
    assert.equal(errorOf(await node.send(text)), obstacle.state, text)
    await node.other('ROLLBACK; DELETE FROM outage')
    await retry(`error ${obstacle.state}`)
  }
  for (let writes = 1; ; writes++) {
    await node.reset()
    if (!(await node.sendAndLoseNode(text, writes))) return
    await retry(`write ${writes}`)
  }
}

test('the steps have every kind of change that a retry must not repeat', () => {
  const statements = RETRY_STEPS.flatMap(({ text }) => parseMessage(text.replaceAll('#', '1')))
  const changes = new Set(statements.map(({ statement }) => specOf(statement).changes))
  assert.deepEqual([...changes].sort(), ['metadata', 'nested', 'nothing', 'offsets', 'rows', 'schema'])
})

test('R13: a request that is interrupted and retried ends like one that is not', async (t) => {
  const random = new SeededRandom(SEED)
  const node = new RetryNode()
  await node.other(RETRY_SCHEMA)
  for (const left = shuffled(RETRY_STEPS, random); left.length > 0; ) {
    const steps = left.splice(0, STEPS_PER_REQUEST)
    const ending = random.below(3) === 0 ? 'SELECT 1 / 0' : ''
    const name = steps.map(({ text }) => text.split('\n')[0]).join('; ')
    await t.test(name, () => checkRequest(node, steps, ending))
  }
})

test('R13: a retry does not get back a role that its account has lost', async () => {
  const node = new RetryNode()
  await node.other(RETRY_SCHEMA)
  await node.other("CREATE ROLE member LOGIN PASSWORD 'long enough' IN ROLE clerk")
  await node.other('GRANT CONNECT ON DATABASE kvorum TO member')
  await node.logIn('member')
  const text = 'BEGIN; SET ROLE clerk; COMMIT; INSERT INTO log VALUES (1)'
  assert.ok(await node.sendAndLoseNode(text, 1))
  await node.other(
    'REVOKE clerk FROM member; GRANT INSERT ON log TO member; GRANT USAGE ON SCHEMA public TO member',
  )
  assert.equal(errorOf(await node.send(text)), '42501')
  assert.equal(await node.other('SELECT count(*) FROM log'), '0')
})

test('R13: a retry does not continue without settings that were too long to be stored', async () => {
  const node = new RetryNode()
  await node.other(RETRY_SCHEMA)
  const text = `BEGIN; SET app.value = '${'x'.repeat(5_000)}'; COMMIT; INSERT INTO log VALUES (1)`
  assert.ok(await node.sendAndLoseNode(text, 1))
  assert.equal(errorOf(await node.send(text)), '0A000')
  assert.equal(await node.other('SELECT count(*) FROM log'), '0')
  await node.reset()
  for (const isReplay of [false, true]) {
    const answer = await node.send(text)
    assert.deepEqual([answer.error, answer.isReplay], [null, isReplay])
  }
})

test('R13: a retry continues after a transaction of many statements, unless its settings are lost', async () => {
  const node = new RetryNode()
  await node.other(RETRY_SCHEMA)
  const retried = async (setting: string, statements: number): Promise<unknown[]> => {
    const text = `BEGIN; ${setting} ${'INSERT INTO fence VALUES (1);'.repeat(statements)} COMMIT;
      INSERT INTO log VALUES (1, current_setting('app.value', true))`
    await node.reset()
    assert.ok(await node.sendAndLoseNode(text, 1))
    return [errorOf(await node.send(text)), await node.other("SELECT coalesce(state, 'unset') FROM log")]
  }
  assert.deepEqual(await retried('', 900), [null, 'unset'])
  assert.deepEqual(await retried("SET app.value = 'kept';", 900), [null, 'kept'])
  assert.deepEqual(await retried('', 4_200), ['REPLY_NOT_KEPT', 'unset'])
  assert.deepEqual(await retried("SET app.value = 'lost';", 4_200), ['0A000', undefined])
})

/** Test of idempotency keys (R13) with every kind of statement in the statement table. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parse } from '../../sql/parser/parse.ts'
import {
  KIND_PROBES,
  KIND_STEPS,
  KINDS_SCHEMA,
  KINDS_STATE,
  type KindStep,
  TOPIC,
  USER_TABLE,
} from '../../testing/queries/retry-kinds.ts'
import {
  AFTER_TRANSFER,
  checkRetries,
  errorOf,
  RetryNode,
  resultsOf,
} from '../../testing/queries/retry-node.ts'
import { isChange } from '../statements/changes.ts'
import { STATEMENT_KINDS } from '../statements/table.ts'

const TRANSFER = "CLUSTER TRANSFER LEADER 'node2'"

/** Jobs and the audit log cannot be reset, so each attempt gets a new node. */
function nodeFor({ dialect, setUp = '' }: Omit<KindStep, 'text'>): Promise<RetryNode> {
  return new RetryNode(dialect).reset(`${KINDS_SCHEMA}; ${setUp}`)
}

async function stateOf(node: RetryNode): Promise<unknown> {
  return [await node.read(KINDS_STATE), node.transfers]
}

test('every kind of statement has a step in retry-kinds.ts', () => {
  const statements = KIND_STEPS.flatMap(({ text, dialect = 'postgres' }) => parse(text, dialect))
  const kinds = new Set(statements.map(({ statement }) => statement.kind))
  assert.deepEqual(
    STATEMENT_KINDS.filter((kind) => !kinds.has(kind)),
    [],
  )
})

test('R13: a request with any statement that is interrupted and retried ends like one that is not', async (t) => {
  for (const step of KIND_STEPS) {
    const { dialect = 'postgres', refusal = null } = step
    // A failure of the request's first statement would never be stored.
    const text = `INSERT INTO log VALUES (0, NULL); ${step.text}; ${KIND_PROBES[dialect]}`
    await t.test(step.text.split('\n')[0], () =>
      checkRetries({ text, error: refusal, start: () => nodeFor(step), stateOf }),
    )
  }
})

test('R13: a change that is a request by itself is not repeated after later ones', async (t) => {
  for (const step of KIND_STEPS) {
    const statements = parse(step.text, step.dialect ?? 'postgres')
    const isExcluded = statements.some(({ statement }) => ['begin', 'cluster'].includes(statement.kind))
    if (isExcluded || !statements.some(isChange)) continue
    await t.test(step.text.split('\n')[0], async () => {
      const node = await nodeFor(step)
      const changes: (() => Promise<void>)[] = []
      for (const [index, parsed] of statements.entries()) {
        const first = await node.send(parsed.text, `${index}`)
        assert.equal(errorOf(first), null, parsed.text)
        if (!isChange(parsed)) continue
        changes.push(async () => {
          const again = await node.send(parsed.text, `${index}`)
          assert.deepEqual(
            [again.isReplay, errorOf(again), again.effect, resultsOf(again)],
            [true, null, first.effect, resultsOf(first)],
            parsed.text,
          )
        })
      }
      const state = await stateOf(node)
      for (const repeat of changes.reverse()) await repeat()
      assert.deepEqual(await stateOf(node), state)
    })
  }
})

test('R13: a request that has only CLUSTER statements ignores its key, and so needs no log', async () => {
  const node = await nodeFor({ dialect: 'classic' })
  assert.equal(await node.sendAndLoseNode(TRANSFER, 1), null)
  const { error, isReplay, effect } = await node.send(TRANSFER)
  assert.deepEqual([error, isReplay, effect, node.transfers], [null, false, 'none', 2])
})

test('R13: a CLUSTER statement runs again if its node was lost before it had stored the answer', async () => {
  const node = await nodeFor({ dialect: 'classic' })
  const text = `${TRANSFER}; INSERT INTO log VALUES (1, NULL)`
  assert.ok(await node.sendAndLoseNode(text, AFTER_TRANSFER))
  assert.equal(errorOf(await node.send(text)), null)
  assert.deepEqual([node.transfers, await node.other('SELECT count(*) FROM log')], [2, '1'])
})

test('R13: an ACK runs again if its node was lost before it had stored the answer', async () => {
  const node = await nodeFor({ setUp: TOPIC })
  const text = "ACK feed GROUP 'g' UPTO OFFSET 1"
  assert.ok(await node.sendAndLoseNode(text, 1))
  await node.other("RESET CONSUMER GROUP 'g' ON feed TO 0")
  assert.deepEqual(resultsOf(await node.send(text)), [['default.feed,g,0,1']])
  assert.deepEqual(
    await node.read("CONSUME FROM feed GROUP 'g'"),
    await node.read('CONSUME FROM feed FROM 2'),
  )
})

test('R13: a retried CONSUME of a group cannot return messages that have been removed', async () => {
  const node = await nodeFor({ setUp: TOPIC })
  const text = "CONSUME FROM feed GROUP 'g' FROM EARLIEST"
  assert.equal((await node.send(text)).results[0]?.count, 3)
  await node.other('CLEAR TOPIC feed')
  assert.deepEqual(resultsOf(await node.send(text)), [[]])
  await node.other('DROP TOPIC feed')
  assert.equal(errorOf(await node.send(text)), 'REPLY_NOT_KEPT')
})

test('R13: a retried query as another user returns the first result, and is audited again', async () => {
  const node = await nodeFor({ setUp: USER_TABLE })
  const text =
    "EXECUTE AS USER 'ann' (SELECT count(*) FROM own); EXECUTE AS USER 'ann' (INSERT INTO own VALUES (1))"
  for (const audited of ['2', '3']) {
    assert.deepEqual(resultsOf(await node.send(text)), [['0'], 1])
    assert.equal(
      await node.other("SELECT count(*) FROM system.audit_log WHERE action = 'EXECUTE_AS_USER'"),
      audited,
    )
  }
})

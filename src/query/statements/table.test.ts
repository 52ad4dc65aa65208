/** Tests of what the statement table says about schema changes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SqlRunResult } from '../../api/sql.ts'
import { recallCommand } from '../../engine/kv/once-command.ts'
import { decodeOnceReply } from '../../protocol/once.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

function ask(node: SqlNode, text: string, key?: string): Promise<SqlRunResult> {
  const idempotency = key === undefined ? null : { key: Buffer.from(key), fingerprint: Buffer.alloc(32) }
  return node.answer(text, [], {}, { dialect: 'postgres', idempotency })
}

/** Like a real log, it applies a command only after concurrent statements have been planned. */
function withSlowLog(node: SqlNode): SqlNode {
  const execute = node.executor.execute.bind(node.executor)
  node.executor.execute = (...args) => void setImmediate(() => execute(...args))
  return node
}

test('concurrent changes of sequences, types and extensions all succeed', async () => {
  const node = withSlowLog(new SqlNode())
  const all = async (text: string, last = 'SELECT 1'): Promise<void> => {
    const texts = [...Array.from({ length: 36 }, (_, at) => text.replace('#', `${at}`)), last]
    const answers = await Promise.all(texts.map((each) => ask(node, each)))
    assert.deepEqual(
      texts.filter((_, at) => answers[at]?.error !== null),
      [],
    )
  }
  await all('CREATE SEQUENCE s#', 'CREATE EXTENSION vector')
  await all('ALTER SEQUENCE s# INCREMENT 2')
  await all('DROP SEQUENCE s#', 'DROP EXTENSION vector')
  await all("CREATE TYPE e# AS ENUM ('a')")
  await all("ALTER TYPE e# ADD VALUE 'b'")
  await all('DROP TYPE e#')
})

test('R13: their schema commands store their answers, so they need no marks', async () => {
  const node = new SqlNode()
  const isStored = (key: string): Promise<boolean> =>
    new Promise((resolve) =>
      node.executor.execute(
        recallCommand({ key: Buffer.from(key), fingerprint: Buffer.alloc(32) }),
        node.options(),
        ({ reply }) => resolve(decodeOnceReply(reply).isReplay),
      ),
    )
  for (const text of [
    ...['CREATE SEQUENCE s', "CREATE TYPE e AS ENUM ('a')", 'CREATE EXTENSION vector'],
    ...['DROP SEQUENCE s', "ALTER TYPE e ADD VALUE 'b'", 'DROP EXTENSION vector'],
  ]) {
    const first = await ask(node, text, text)
    assert.deepEqual([await isStored(`${text}#d0`), await isStored(text)], [false, true], text)
    const { error, results, isReplay } = await ask(node, text, text)
    assert.deepEqual([error, results, isReplay], [null, first.results, true], text)
  }
})

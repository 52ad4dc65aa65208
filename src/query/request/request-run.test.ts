/** Tests of the effect that a request reports for its notifications and sequences (R16). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SqlRequest } from '../../api/sql.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const NOTIFYING = ['NOTIFY c', "SELECT pg_notify('c', '')", 'TABLE ping', 'BEGIN; NOTIFY c; COMMIT']

async function start() {
  const node = new SqlNode()
  const effectOf = async (text: string, idempotency: SqlRequest['idempotency'] = null): Promise<string> =>
    (await node.answer(text, [], {}, { dialect: 'postgres', idempotency })).effect
  await effectOf("CREATE VIEW ping AS SELECT pg_notify('c', '')::text")
  return { node, effectOf }
}

test('a notification before an error is a partial effect, also for a repeat', async () => {
  const { effectOf } = await start()
  const silent = ['BEGIN; NOTIFY c; ROLLBACK', 'BEGIN; SHOW timezone; COMMIT']
  for (const text of [...NOTIFYING, ...silent]) {
    const keyed = { key: Buffer.from(text), fingerprint: Buffer.alloc(32) }
    for (const key of [null, keyed, keyed])
      assert.equal(
        await effectOf(`${text}; SELECT 1 / 0`, key),
        silent.includes(text) ? 'none' : 'partial',
        text,
      )
  }
  assert.equal(await effectOf('BEGIN; NOTIFY c; SELECT 1 / 0; COMMIT'), 'none')
})

test('a notification whose commit gets no reply has an unknown effect', async (t) => {
  const { node, effectOf } = await start()
  const execute = node.executor.execute.bind(node.executor)
  t.mock.method(node.executor, 'execute', (...[command, options, done]: Parameters<typeof execute>) =>
    execute(command, options, (result) =>
      done(command.spec === writePlanCommands.commit ? { ...result, error: 'UNKNOWN_OUTCOME' } : result),
    ),
  )
  for (const text of NOTIFYING) assert.equal(await effectOf(text), 'unknown', text)
})

test('setval() is an effect that no error or rollback undoes, also for a repeat', async () => {
  const { effectOf } = await start()
  await effectOf("CREATE SEQUENCE s; CREATE VIEW reset AS SELECT setval('s', 5)")
  const effects = {
    "SELECT setval('s', 5); SELECT 1 / 0": 'partial',
    "SELECT 1 / (setval('s', 5) - 5)": 'partial',
    "BEGIN; SELECT setval('s', 5); ROLLBACK; SELECT 1 / 0": 'partial',
    'TABLE reset; SELECT 1 / 0': 'partial',
    "SELECT setval('s', -1)": 'none',
    "SELECT nextval('s'); SELECT 1 / 0": 'none',
    "BEGIN; CREATE SEQUENCE own; SELECT setval('own', 5); SELECT 1 / 0; COMMIT": 'none',
  }
  for (const [text, effect] of Object.entries(effects)) {
    const keyed = { key: Buffer.from(text), fingerprint: Buffer.alloc(32) }
    for (const key of [null, keyed, keyed]) assert.equal(await effectOf(text, key), effect, text)
  }
})

/** Tests of requests that are under way when a Raft snapshot makes their node forget its accounts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type LoginResult, throughVerifier } from '../api/accounts.ts'
import type { Principal } from '../api/execute.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

const SQL = 'SELECT id FROM notes'
const PASSWORD = 'a long password'

async function logIn(): Promise<{ node: SqlNode; principal: Principal }> {
  const node = new SqlNode()
  await node.answer(
    `CREATE USER TABLE notes (id INT PRIMARY KEY); CREATE USER ann WITH PASSWORD '${PASSWORD}' ROLE user`,
  )
  const login = await new Promise<LoginResult>((resolve) =>
    node.executor.accounts.logIn('ann', Buffer.from(PASSWORD), node.options(), resolve),
  )
  assert(login.kind === 'right')
  return { node, principal: { name: 'ann', account: throughVerifier(login.account, login.verifier) } }
}

/** The error codes of a statement and of a live query. */
async function errorCodes(node: SqlNode, principal: Principal): Promise<unknown[]> {
  const { error } = await node.answer(SQL, [], { principal })
  const request = { id: 'a', connection: 'c', sql: SQL, from: null, lastRows: null, batchRows: 10 }
  const live = await new Promise((ended) => {
    const sink = { hasRoom: true, opened: ended, batch() {}, change() {}, settled() {}, ended }
    node.executor.live.open(request, node.options({ principal }), sink)
  })
  return [error?.kind === 'cluster' && error.code, live]
}

test('the client of a forgotten account is told to try again', async () => {
  const { node, principal } = await logIn()
  node.executor.accounts.reset()
  assert.deepEqual(await errorCodes(node, principal), ['NOT_READY', 'SUBSCRIPTION_FAILED'])
})

test('the client of a dropped account is not', async () => {
  const { node, principal } = await logIn()
  await node.answer('DROP USER ann')
  node.executor.accounts.reset()
  assert.deepEqual(await errorCodes(node, principal), ['UNAUTHENTICATED', 'UNAUTHORIZED'])
})

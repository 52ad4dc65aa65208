/** Tests of accounts on simulated nodes: a create, change or drop takes effect on all nodes at once. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LoginResult } from '../../api/accounts.ts'
import type { ExecuteResult, Principal } from '../../api/execute.ts'
import { FAILURES_MAX } from '../../engine/accounts/commands.ts'
import { command } from './commands.ts'
import type { Machine } from './machine.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'
import { runSql, runSqlAtOnce } from './sql-client.ts'

const CREATE = "CREATE USER ann PASSWORD 'secret' ROLE dba"

function logIn(cluster: SmallCluster, machine: Machine, password = 'secret'): LoginResult {
  return cluster.ask<LoginResult>(machine, (node, answer) =>
    node.accounts.logIn('ann', Buffer.from(password), optionsOf(machine, node), answer),
  )
}

/** The principal of a connection on which ann has logged in at `machine`. */
function principalAt(cluster: SmallCluster, machine: Machine): Principal {
  const login = logIn(cluster, machine)
  assert.ok(login.kind === 'right', login.kind)
  return { name: 'ann', account: login.account }
}

function begin(): { cluster: SmallCluster; machines: [Machine, Machine, Machine] } {
  const cluster = new SmallCluster()
  const machines = cluster.machines as [Machine, Machine, Machine]
  runSql(cluster, machines[0], CREATE)
  return { cluster, machines }
}

test('who is made at one node logs in at each, and with a new password at once', () => {
  const { cluster, machines } = begin()
  for (const machine of machines) assert.equal(logIn(cluster, machine).kind, 'right')
  runSql(cluster, machines[1], "ALTER USER ann SET PASSWORD 'other'")
  for (const machine of machines) {
    assert.equal(logIn(cluster, machine).kind, 'wrong')
    assert.equal(logIn(cluster, machine, 'other').kind, 'right')
  }
})

test('wrong passwords count together, wherever they are tried', () => {
  const { cluster, machines } = begin()
  for (let i = 0; i < FAILURES_MAX; i++) {
    assert.equal(logIn(cluster, machines[i % 3] as Machine, 'x').kind, 'wrong')
  }
  cluster.pass(100)
  for (const machine of machines) assert.equal(logIn(cluster, machine).kind, 'locked')
})

test('behind an acknowledged DROP USER no write of that user takes effect, at no node', () => {
  for (let seed = 0; seed < 5; seed++) {
    const cluster = new SmallCluster({ seed })
    const machines = cluster.machines as [Machine, Machine, Machine]
    runSql(cluster, machines[0], CREATE)
    const principals = machines.map((machine) => principalAt(cluster, machine))
    const set = (index: number, key: string): string => {
      const machine = machines[index] as Machine
      const principal = principals[index] as Principal
      return cluster
        .ask<ExecuteResult>(machine, (node, answer) =>
          node.execute(command('set', key, 'v'), { ...optionsOf(machine, node), principal }, answer),
        )
        .reply.toString()
    }
    for (const index of [0, 1, 2]) assert.equal(set(index, `before${index}`), '+OK\r\n')
    runSql(cluster, machines[seed % 3] as Machine, 'DROP USER ann')
    for (const index of [0, 1, 2]) assert.match(set(index, `after${index}`), /^-TRYAGAIN .* was not applied/)
    assert.equal(cluster.run(machines[0], ['dbsize']), ':3\r\n')
  }
})

test('of one user made at three nodes in the same moment there is one', () => {
  const cluster = new SmallCluster()
  const outcomes = runSqlAtOnce(
    cluster,
    cluster.machines.map((machine) => [machine, CREATE]),
  )
  const said = outcomes.map((outcome) => (outcome instanceof Error ? outcome.message : outcome)).sort()
  assert.deepEqual(said, ["User 'ann' already exists", "User 'ann' already exists", "User 'ann' created"])
})

test('what a user leaves who is dropped for good goes from every node, also while leaders change', () => {
  const cluster = new SmallCluster()
  const machines = cluster.machines as [Machine, Machine, Machine]
  runSql(cluster, machines[0], 'CREATE NAMESPACE app; CREATE USER TABLE notes (id INT PRIMARY KEY, v TEXT)')
  runSql(cluster, machines[0], "CREATE USER ann PASSWORD 'x'; CREATE USER bob PASSWORD 'x'")
  for (const user of ['ann', 'bob']) {
    for (let from = 0; from < 6_000; from += 2_000) {
      const rows = Array.from({ length: 2_000 }, (_none, i) => `(${from + i}, 'text')`).join()
      runSql(cluster, machines[1], `EXECUTE AS USER '${user}' (INSERT INTO notes VALUES ${rows})`)
    }
  }
  const before = cluster.leader
  runSql(cluster, machines[2], 'DROP USER ann PURGE')
  assert.throws(() => runSql(cluster, machines[0], 'ALTER USER ann RESTORE'), /'ann'/)
  cluster.pass(30)
  before.kill()
  cluster.startAll()
  const left = (): unknown =>
    runSql(cluster, machines[0], "SELECT user_id FROM system.users WHERE user_id = 'ann'")
  for (let looks = 0; (left() as unknown[]).length > 0; looks++) {
    assert.ok(looks < 100, 'ann is still there')
    cluster.pass(100)
  }
  assert.throws(() => runSql(cluster, machines[0], 'ALTER USER ann RESTORE'), /'ann' not found/)
  for (const machine of machines) {
    const count = (user: string): unknown =>
      runSql(cluster, machine, `EXECUTE AS USER '${user}' (SELECT COUNT(*), MAX(id) FROM notes)`)
    assert.deepEqual([count('ann'), count('bob')], [[[0, null]], [[6_000, 5_999]]])
  }
})

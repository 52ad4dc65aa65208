/** Tests of R6 on simulated nodes: a write refused for lack of space costs no entry, and retries are answered. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteResult } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { kvCommand } from '../../engine/kv/kv-command.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { transactionCommand } from '../../engine/transactions/transaction-command.ts'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { decodeKvReply, isKvFailure } from '../../protocol/kv-reply.ts'
import { decodeOnceReply } from '../../protocol/once.ts'
import { kvIdempotency, kvPut, kvRequest } from '../../testing/engine/kv-requests.ts'
import { held, LockingEngine, lock } from '../../testing/engine/locking-engine.ts'
import { command } from '../../testing/node-sim/commands.ts'
import { LOW_SPACE_BYTES, type Machine } from '../../testing/node-sim/machine.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { refusalForSpace } from './refused-growth.ts'

test('R6: growth that takes effect once, or in a transaction, is refused before it is logged', () => {
  const cluster = new SmallCluster()
  const [machine] = cluster.machines as [Machine]
  const ask = (asked: Command): Buffer =>
    cluster.ask<ExecuteResult>(machine, (node, answer) =>
      node.execute(asked, optionsOf(machine, node), answer),
    ).reply
  const once = (key: string, ...[name = '', ...words]: readonly string[]): string => {
    const { isReplay, reply } = decodeOnceReply(ask(onceCommand(kvIdempotency(key), command(name, ...words))))
    return `${isReplay ? 'again ' : ''}${reply}`
  }
  const put = (key: string): string => {
    const request = kvRequest({ then: [kvPut('p', 'v')], idempotency: kvIdempotency(key) })
    const reply = decodeKvReply(ask(kvCommand(0, request)))
    return isKvFailure(reply) ? reply.text : `${reply.replayed ? 'again' : 'put'}`
  }
  assert.equal(once('a', 'incr', 'n'), ':1\r\n')
  assert.equal(put('p'), 'put')
  const node = must(machine.node, 'node')
  for (const { sim } of cluster.machines) sim.disk.setCapacity(sim.disk.usedBytes() + LOW_SPACE_BYTES / 2)
  cluster.until('growth to be refused', () => node.engine.growthRefused)
  const { lastIndex } = node.status()
  for (let i = 0; i < 5; i++) assert.match(once(`b${i}`, 'incr', 'n'), /^-OOM /)
  assert.match(ask(transactionCommand([], [command('set', 'k', 'v')])).toString(), /^-OOM /)
  assert.match(put('q'), /^OOM a majority /)
  assert.equal(once('a', 'incr', 'n'), 'again :1\r\n')
  assert.equal(put('p'), 'again')
  assert.equal(node.status().lastIndex, lastIndex)
  assert.equal(once('c', 'del', 'n'), ':1\r\n')
  assert.ok(node.status().lastIndex > lastIndex)
  machine.sim.disk.setCapacity(machine.sim.disk.usedBytes())
  cluster.until('the node to be full', () => node.status().space === 'full')
  assert.match(once('d', 'del', 'n'), /^-OOM the disk of this node /)
  assert.match(put('q'), /^OOM the disk of this node /)
  assert.equal(once('c', 'del', 'n'), 'again :1\r\n')
  assert.equal(put('p'), 'again')
})

test('R6: a held write is refused like its inner command, and a lock is not refused', () => {
  const key = { key: Buffer.from('key'), fingerprint: Buffer.from('request') }
  const insert = onceCommand(key, new LockingEngine().plan('INSERT INTO t VALUES (1, 1)'))
  assert.equal(
    refusalForSpace(held(1, 'end', insert), 'ok', true)?.repeat?.spec,
    internalCommands.onceRefused,
  )
  assert.equal(refusalForSpace(lock(1, []), 'ok', true), null)
})

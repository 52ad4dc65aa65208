/** Tests of clients that block in XREADGROUP, on three simulated nodes: order, writes and errors. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import { commandTable } from '../../engine/commands/command-table.ts'
import { RecordType } from '../../engine/keyspace/records.ts'
import { must } from '../../lib/assert.ts'
import { NULL_ARRAY_REPLY } from '../../protocol/reply.ts'
import { ModelTime, requestOf } from '../../testing/blocking-model.ts'
import { command, parseReply } from '../../testing/node-sim/commands.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { BlockedClients } from './blocked-clients.ts'

class Workers {
  readonly cluster = new SmallCluster()
  /** The consumer and the ids or the error of each reply, in the order of arrival. */
  readonly replies: string[] = []
  /** How often a blocked command was submitted. Each time is a write. */
  submitted = 0

  constructor() {
    this.run('xgroup|create s g 0 MKSTREAM')
  }

  /** Runs a command at the leader, and lets the blocked clients react. */
  run(line: string): string {
    const reply = this.cluster.run(this.cluster.leader, line.split(' '))
    this.cluster.pass(200)
    return reply
  }

  block(machine: Machine, consumer: string, options = 'COUNT 1 BLOCK 0', group = 'g'): void {
    const given = command('xreadgroup', 'GROUP', group, consumer, ...options.split(' '), 'STREAMS', 's', '>')
    const blocking = commandTable.get('xreadgroup')?.waitsFor?.(given.args) ?? null
    assert.ok(blocking !== null && !Buffer.isBuffer(blocking))
    const refusal = (): null => {
      this.submitted++
      return null
    }
    this.cluster.ask<boolean>(machine, (node, answer) => {
      const request = { command: given, blocking, session: node.openSession(), principal: ROOT, refusal }
      node.waiting.begin(request, (reply) => {
        const words = JSON.stringify(parseReply(must(reply, 'reply'))).match(/\d+-\d+|^"[A-Z]+|^null/g)
        this.replies.push(`${consumer} ${words?.join(' ').replace('"', '')}`)
      })
      answer(true)
    })
    this.cluster.pass(100)
  }
}

test('C14: the workers of a group are served in order, and only as many write as there are entries', () => {
  const workers = new Workers()
  const { follower } = workers.cluster
  workers.run('xgroup|create s other 0')
  for (const name of ['a', 'b', 'c', 'd']) workers.block(follower, name)
  workers.block(follower, 'e', 'BLOCK 0', 'other')
  workers.block(follower, 'f', 'BLOCK 0', 'other')
  workers.cluster.pass(5_000)
  assert.equal(workers.submitted, 6)
  assert.match(workers.run('xinfo|groups s'), /consumers\r\n:4/)
  workers.run("eval redis.call('xadd','s',1,'f','v');redis.call('xadd','s',2,'f','v') 0")
  assert.deepEqual(workers.replies.toSorted(), ['a 1-0', 'b 2-0', 'e 1-0 2-0'])
  assert.equal(workers.submitted, 9)
  workers.run('xack s g 1')
  workers.run('xdel s 2')
  assert.equal(workers.submitted, 9)
})

test('C14: a worker is served although its stream changes before and after every read of its state', () => {
  const clock = new ModelTime()
  const type = RecordType.stream
  let submitted = 0
  const clients: BlockedClients = new BlockedClients({
    clock,
    execute: (_request, done) => {
      if (++submitted === 1) done({ reply: NULL_ARRAY_REPLY, error: null })
    },
    // A busy node applies entries while the read waits for a time slice, and again before deferred work.
    readKeyStates: (_database, _keys, done) => {
      clock.setTimer(1, () => {
        clients.reset()
        done([{ type, members: 5, expiresAt: 0 }])
        clients.reset()
      })
    },
    confirm: () => assert.fail(),
    isAhead: () => false,
    putBack: () => assert.fail(),
  })
  const request = requestOf({ id: 1, closed: false, lastWrite: 0 }, ['s'], Number.POSITIVE_INFINITY)
  const group = { name: Buffer.from('g'), count: 1 }
  clients.begin({ ...request, blocking: { ...request.blocking, type, group } }, () => assert.fail())
  clock.advance(100)
  assert.equal(submitted, 2)
})

test('a timeout takes no second write', () => {
  const workers = new Workers()
  workers.block(workers.cluster.follower, 'a', 'BLOCK 500')
  workers.cluster.pass(1_000)
  assert.deepEqual([workers.replies, workers.submitted], [['a null'], 1])
})

test('workers at different nodes get an entry once, and the others wait on without writing', () => {
  const workers = new Workers()
  for (const machine of workers.cluster.machines) workers.block(machine, machine.name)
  for (const id of [1, 2, 3]) {
    workers.run(`xadd s ${id} f v`)
    const { submitted } = workers
    workers.cluster.pass(2_000)
    assert.deepEqual([workers.replies.length, workers.submitted], [id, submitted])
    assert.match(workers.replies.at(-1) ?? '', new RegExp(` ${id}-0$`))
  }
})

test('workers get the errors of Redis when their stream or group goes, and entries when it moves back', () => {
  const workers = new Workers()
  for (const [line, reply] of [
    ['del s', 'NOGROUP'],
    ['flushall', 'NOGROUP'],
    ['swapdb 0 1', 'NOGROUP'],
    ['rename s t', 'NOGROUP'],
    ['pexpire s 20', 'NOGROUP'],
    ['xgroup|destroy s g', 'NOGROUP'],
    ['set s text', 'WRONGTYPE'],
    ['xgroup|setid s g 0', '1-0'],
  ] as const) {
    for (const setup of ['flushall', 'xadd s 1 f v', 'xgroup|create s g $']) workers.run(setup)
    workers.block(workers.cluster.follower, 'a')
    workers.run(line)
    workers.cluster.pass(1_000)
    assert.deepEqual(workers.replies.splice(0), [`a ${reply}`], line)
  }
})

test('C11: the leader purges the entries of a deleted consumer', () => {
  const workers = new Workers()
  for (let id = 1; id <= 30; id++) workers.run(`xadd s ${id} f v`)
  workers.run('xreadgroup GROUP g a STREAMS s >')
  const revision = (): number => must(workers.cluster.leader.node, 'node').engine.revision
  const before = revision()
  assert.equal(workers.run('xgroup|delconsumer s g a'), ':30\r\n')
  workers.cluster.until('each batch has taken a revision', () => revision() === before + 10)
})

/** Tests of blocked clients on one or several nodes: who is served, what they get, and that nothing is lost. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ExecuteResult, Session } from '../../api/execute.ts'
import { SeededRandom } from '../../lib/random.ts'
import { arrayReply, errorCodeReply, NULL_ARRAY_REPLY, textReply } from '../../protocol/reply.ts'
import {
  ModelLog,
  type ModelNode,
  ModelTime,
  requestOf,
  TYPE,
  wordsOf,
} from '../../testing/blocking-model.ts'
import { BlockedClients } from './blocked-clients.ts'
import { KeyQueues } from './key-queues.ts'
import { BlockedClient } from './waiter.ts'

const FOREVER = Number.POSITIVE_INFINITY
let lastSession = 0
const newSession = (): Session => ({ id: ++lastSession, closed: false, lastWrite: 0 })

/** Records what a blocked client gets: its element, 'null', 'closed', or an error. */
function waitAt(
  { room }: Pick<ModelNode, 'room'>,
  keys: string[],
  timeoutMs: number,
  replies: string[],
  name = '',
): Session {
  const session = newSession()
  room.begin(requestOf(session, keys, timeoutMs), (reply) => replies.push(`${name}${wordOf(reply)}`))
  return session
}

function wordOf(reply: Buffer | null): string {
  if (reply === null) return 'closed'
  if (reply.equals(NULL_ARRAY_REPLY)) return 'null'
  return reply[0] === 0x2d ? reply.toString().trim() : wordsOf(reply)[1]
}

function oneNode(): { log: ModelLog; node: ModelNode } {
  const log = new ModelLog(new SeededRandom(1), 1)
  return { log, node: log.nodes[0] as ModelNode }
}

describe('C14: clients that wait', () => {
  test('get elements in the order in which they came', () => {
    const { log, node } = oneNode()
    const replies: string[] = []
    for (const name of ['x:', 'y:', 'z:']) waitAt(node, ['a'], FOREVER, replies, name)
    log.time.advance(100)
    assert.deepEqual([replies, node.given], [[], 0], 'who waits gives no command')
    for (const element of ['1', '2']) log.push('a', element)
    log.time.advance(2_000)
    assert.deepEqual(replies.sort(), ['x:1', 'y:2'])
    assert.equal(node.room.count, 1)
  })

  test('find what is there already, and what comes to any of their keys', () => {
    const { log, node } = oneNode()
    log.push('b', '1')
    log.time.advance(1_000)
    const replies: string[] = []
    waitAt(node, ['a', 'b'], FOREVER, replies)
    waitAt(node, ['c', 'a'], FOREVER, replies)
    log.time.advance(1_000)
    assert.deepEqual(replies, ['1'])
    log.push('a', '2')
    log.time.advance(1_000)
    assert.deepEqual(replies, ['1', '2'])
  })

  test('that are unblocked are told so, or as if their time were over', () => {
    const { log, node } = oneNode()
    const replies: string[] = []
    const [a, b] = [waitAt(node, ['a'], FOREVER, replies), waitAt(node, ['a'], FOREVER, replies)]
    log.time.advance(10)
    node.room.unblock(a, true)
    node.room.unblock(b, false)
    log.time.advance(1_000)
    assert.deepEqual(replies, ['-UNBLOCKED client unblocked via CLIENT UNBLOCK', 'null'])
  })

  test('are served again after a pause', () => {
    const { log, node } = oneNode()
    const replies: string[] = []
    waitAt(node, ['a'], FOREVER, replies)
    node.room.hold('write')
    log.push('a', '1')
    log.time.advance(1_000)
    assert.deepEqual(replies, [])
    node.room.hold(null)
    log.time.advance(1_000)
    assert.deepEqual(replies, ['1'])
  })
})

test('who waits for many keys takes no more memory than there is for all, however short they are', () => {
  const { node } = oneNode()
  const replies: string[] = []
  const wait = (words: number): void => {
    const request = requestOf(newSession(), ['a'], FOREVER)
    const args = new Array(words).fill(Buffer.alloc(0))
    node.room.begin({ ...request, command: { ...request.command, args } }, (reply) =>
      replies.push(wordOf(reply)),
    )
  }
  wait(5_000)
  assert.match(String(replies.pop()), / the blocking request of one client can use at most 1 MiB/)
  for (let i = 0; i < 65; i++) wait(4_000)
  assert.deepEqual(replies, [])
  wait(4_000)
  assert.match(String(replies), /^-TRYAGAIN .* blocked clients have reached their memory limit/)
  const lines = new KeyQueues()
  const waiters = [['a', 'b', 'a'], ['b']].map(
    (keys) => new BlockedClient(requestOf(newSession(), keys, 1), () => {}, 0),
  )
  const sizes = [(one: BlockedClient) => lines.join(one), (one: BlockedClient) => lines.leave(one)].flatMap(
    (change) =>
      waiters.map((one) => {
        change(one)
        return lines.bytes
      }),
  )
  const [two = 0] = sizes
  assert.ok(two > 0)
  assert.deepEqual(sizes, [two, two, two / 2, 0])
})

describe('C15: when the time is over', () => {
  test('one read round serves everybody who waited when it began', () => {
    const { log, node } = oneNode()
    const replies: string[] = []
    for (let i = 0; i < 100; i++) waitAt(node, ['a'], 1_000, replies)
    log.time.advance(990)
    assert.equal(replies.length, 0)
    log.time.advance(1_000)
    assert.deepEqual([...new Set(replies)], ['null'])
    assert.equal(replies.length, 100)
    assert.equal(node.given, 0, 'nothing of it is in the log')
  })

  test('long waits end together, short ones when they should', () => {
    const { log, node } = oneNode()
    const replies: string[] = []
    for (let i = 0; i < 20; i++) {
      waitAt(node, ['a'], 5_000, replies)
      log.time.advance(1)
    }
    const gone = waitAt(node, ['a'], 5_000, replies)
    assert.equal(log.time.timers, 2)
    node.room.leave(gone)
    log.time.advance(4_979)
    assert.equal(replies.length, 1)
    log.time.advance(110)
    assert.equal(replies.length, 21)
    waitAt(node, ['a'], 100, replies)
    log.time.advance(106)
    assert.equal(replies.length, 22)
  })

  test('a node without a majority, or one that leaves, tells nothing', () => {
    const { log, node } = oneNode()
    const replies: string[] = []
    node.isCutOff = true
    waitAt(node, ['a'], 1_000, replies)
    log.time.advance(2_000)
    assert.deepEqual(replies, ['closed'])
    waitAt(node, ['a'], FOREVER, replies)
    let isClosed = false
    node.room.close(() => {
      isClosed = true
    })
    assert.deepEqual([replies, isClosed], [['closed', 'closed'], true])
  })
})

const NO_QUORUM: ExecuteResult = { reply: errorCodeReply('NO_QUORUM'), error: 'NO_QUORUM' }

/** A node whose commands the test answers. Without a majority it refuses synchronously, as real nodes do. */
class ScriptedNode {
  readonly time = new ModelTime()
  /** Commands in flight, oldest first. */
  readonly given: ((result: ExecuteResult) => void)[] = []
  hasMajority = true
  #members: Record<string, number> = {}
  readonly room = new BlockedClients({
    clock: this.time,
    execute: (_request, done) => (this.hasMajority ? void this.given.push(done) : done(NO_QUORUM)),
    readKeyStates: (_database, keys, done) => {
      const counts = keys.map(({ key }) => this.#members[key] ?? 0)
      done(counts.map((members) => ({ type: members === 0 ? null : TYPE, members, expiresAt: 0 })))
    },
    confirm: (_session, done) => (this.hasMajority ? this.time.defer(() => done(true)) : done(false)),
    isAhead: () => false,
    putBack: (_request, _reply, _expiryOf, done) => done(),
  })

  /** Sets the number of elements at each key. */
  have(members: Record<string, number>): void {
    this.#members = members
    this.room.reset()
    this.time.advance(1)
  }

  /** Answers every command in flight with an element. */
  serve(): void {
    const reply = arrayReply([textReply('key'), textReply('element')])
    for (const done of this.given.splice(0)) done({ reply, error: null })
  }
}

describe('C14: when the cluster refuses for the moment', () => {
  test('who waits for other keys is served afterwards, too', () => {
    const node = new ScriptedNode()
    const replies: string[] = []
    for (const key of ['a', 'b']) waitAt(node, [key], FOREVER, replies, `${key}:`)
    node.hasMajority = false
    node.have({ a: 1, b: 1 })
    node.time.advance(1_000)
    node.hasMajority = true
    node.time.advance(1_000)
    node.serve()
    assert.deepEqual(replies.sort(), ['a:element', 'b:element'])
  })

  test('what came to another key of that client meanwhile is not forgotten', () => {
    const node = new ScriptedNode()
    const replies: string[] = []
    waitAt(node, ['a', 'b'], FOREVER, replies)
    node.have({ a: 1 })
    node.have({ b: 1 })
    node.given.shift()?.(NO_QUORUM)
    node.time.advance(1_000)
    node.serve()
    assert.deepEqual(replies, ['element'])
  })

  test('C15: without a majority the time ends also for those who stand behind others', () => {
    for (const isUnderWay of [false, true]) {
      const node = new ScriptedNode()
      const replies: string[] = []
      waitAt(node, ['a'], FOREVER, replies, 'first:')
      waitAt(node, ['a'], 500, replies, 'second:')
      node.hasMajority = isUnderWay
      node.have({ a: 1 })
      node.hasMajority = false
      node.time.advance(1_000)
      assert.deepEqual(replies, ['second:closed'])
    }
  })
})

test('C16: what comes for somebody who is gone goes back, and to the next', () => {
  const { log, node } = oneNode()
  const replies: string[] = []
  const gone = waitAt(node, ['a'], FOREVER, [])
  waitAt(node, ['a'], FOREVER, replies)
  log.push('a', '1')
  while (node.given === 0) log.time.advance(0.1)
  gone.closed = true
  node.room.leave(gone)
  log.time.advance(3_000)
  assert.deepEqual(replies, ['1'])
})

interface Client {
  readonly keys: string[]
  readonly beganMs: number
  readonly session: Session
  isOver: boolean
}

/** One history on three nodes: clients block, time out and disconnect, and every element must be delivered. */
function runHistory(seed: number): void {
  const random = new SeededRandom(seed)
  const log = new ModelLog(random.fork('log'), 3)
  log.refusals = 0.05
  log.aheadShare = 0.2
  const delivered: string[] = []
  const waiting: Client[] = []
  let pushed = 0
  const begin = (isPatient: boolean): void => {
    const keys = ['a', 'b', 'c'].filter(() => random.float() < 0.5)
    if (keys.length === 0) keys.push('a')
    const node = log.nodes[random.below(3)] as ModelNode
    const one = { keys, beganMs: log.time.monotonicMs(), session: newSession(), isOver: false }
    waiting.push(one)
    const timeoutMs = isPatient ? FOREVER : 1 + random.below(200)
    node.room.begin(requestOf(one.session, keys, timeoutMs), (reply) => {
      assert.ok(!one.isOver, 'told twice')
      one.isOver = true
      const word = wordOf(reply)
      if (word === 'null')
        assert.ok(log.emptyMs(keys) >= one.beganMs, `seed ${seed}: null, but ${keys} held something`)
      else if (word !== 'closed' && !one.session.closed) delivered.push(word)
    })
  }
  for (let step = 0; step < 150; step++) {
    const chance = random.float()
    if (chance < 0.4) log.push('abc'[random.below(3)] as string, String(pushed++))
    else if (chance < 0.85) begin(random.float() < 0.3)
    else if (chance < 0.87) log.nodes[random.below(3)]?.install()
    else {
      const one = waiting[random.below(Math.max(1, waiting.length))]
      if (one !== undefined && !one.isOver) {
        one.session.closed = true
        for (const { room } of log.nodes) room.leave(one.session)
      }
    }
    log.time.advance(random.float() * 20)
  }
  log.time.advance(10_000)
  const left = ['a', 'b', 'c'].flatMap((key) => log.newest.of(key))
  const expected = Array.from({ length: pushed }, (_none, i) => i)
  const sorted = [...delivered, ...left].map(Number).sort((a, b) => a - b)
  assert.deepEqual(sorted, expected, `seed ${seed}: each element is delivered once or still there`)
  for (const one of waiting) {
    if (one.isOver || one.session.closed) continue
    assert.ok(
      one.keys.every((key) => log.newest.of(key).length === 0),
      `seed ${seed}: somebody waits for ${one.keys}, where something is`,
    )
  }
}

test('C14: over late, lost and doubled commands each element goes to one client, or stays', () => {
  for (let seed = 1; seed <= 200; seed++) runHistory(seed)
})

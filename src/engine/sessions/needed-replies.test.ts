/** Tests that a replica skips replies that nobody can request, yet ends in the same state as the gateway node (R13). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { encodeOnce } from '../../protocol/once.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { EngineClient, type TestArgument } from '../../testing/engine/engine-client.ts'
import { once } from '../kv/once.ts'
import { transactionCommand } from '../transactions/transaction-command.ts'
import { UNMADE_REPLY } from './needed-replies.ts'

const SESSION = 1
const SEQUENCE = 100
const LARGE = limits.keptReplyBytes + 1

const speller = new EngineClient()
const command = (...words: TestArgument[]): Command => must(speller.command(...words), 'command')
const transaction = (...commands: Command[]): Command => transactionCommand([], commands)
const GETSET = command('getset', 'k', 'new')

/** Applies the command on a replica with a value of `bytes` at k. Returns the reply and all replicated state. */
function applied({ spec, database, args }: Command, bytes: number, isOwn: boolean) {
  const client = new EngineClient()
  const { engine, store } = client
  client.run('set', 'k', 'v'.repeat(bytes))
  const reply = engine.executeWrite({ code: spec.code, database, args }, SESSION, SEQUENCE, isOwn)
  const stored = engine.storedReply(SESSION, SEQUENCE)
  return { reply, state: { stored, saved: engine.save(), rows: store.range('', null, 100) } }
}

const LEFT_OUT = {
  GETSET,
  'SET with GET': command('set', 'k', 'new', 'get'),
  GETEX: command('getex', 'k', 'ex', 100),
  EXEC: transaction(GETSET, command('get', 'k')),
}

for (const [name, write] of Object.entries(LEFT_OUT)) {
  test(`R13: a large reply of ${name} is made for its client alone`, () => {
    const [own, other] = [applied(write, LARGE, true), applied(write, LARGE, false)]
    assert.ok(own.reply.length > LARGE)
    assert.equal(other.reply, UNMADE_REPLY)
    assert.deepEqual(other.state.stored, errorCodeReply('REPLY_NOT_KEPT'))
  })

  test(`R13: all replicas keep the same of ${name}, on both sides of the limit`, () => {
    for (let bytes = LARGE - 32; bytes <= LARGE + 1; bytes++) {
      assert.deepEqual(
        applied(write, bytes, false).state,
        applied(write, bytes, true).state,
        `${bytes} bytes`,
      )
    }
  })
}

const idempotency = { key: Buffer.from('key'), fingerprint: Buffer.alloc(16) }
const NEEDED = {
  'a script reads it': command('eval', "return redis.call('set', 'n', #redis.call('getset', 'k', ''))", 0),
  'a transaction took something': transaction(command('getdel', 'k'), GETSET),
  'an idempotency key keeps it': {
    spec: once,
    database: 0,
    args: encodeOnce(idempotency, GETSET),
  },
}

for (const [reason, write] of Object.entries(NEEDED)) {
  test(`R13: every replica makes a large reply when ${reason}`, () => {
    const own = applied(write, LARGE, true)
    assert.doesNotMatch(String(own.reply), /^-/)
    assert.deepEqual(applied(write, LARGE, false), own)
  })
}

/** Tests of R7: below ERROR_TEXTS_LEVEL, error texts keep their old wording wherever they are visible. */
import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { legacyText, REWORDED } from '../../engine/history/error-texts.ts'
import { ERROR_TEXTS_LEVEL } from '../../engine/history/versions.ts'
import { onceCommand } from '../../engine/kv/once-command.ts'
import { errors } from '../../protocol/errors.ts'
import { errorCodeOf } from '../../protocol/kv-reply.ts'
import { limits } from '../../protocol/limits.ts'
import { EngineClient } from '../engine/engine-client.ts'
import { kvIdempotency, kvPut, tryKv } from '../engine/kv-requests.ts'
import { SqlEngine } from '../engine/sql-engine.ts'
import { readSources } from '../source-tree.ts'

const TOO_LARGE = 'ERR request is larger than the limit:'
const OLD = {
  level: ERROR_TEXTS_LEVEL - 1,
  sort: `${TOO_LARGE} the names that patterns make have more than ${limits.requestBytes} bytes`,
  draws: `${TOO_LARGE} more than 65536 entries drawn in one step`,
  reused: 'ERR this idempotency key came with another request before',
  lease: 'ERR the lease has ended, or is not one of this user',
  decode: 'the text is no hex',
}
const NEW = {
  level: ERROR_TEXTS_LEVEL,
  sort: `${TOO_LARGE} the key names built from BY and GET patterns exceed ${limits.requestBytes} bytes; use shorter patterns or sort fewer elements`,
  draws: `${TOO_LARGE} a negative count may select at most 65536 elements; repeat the command with a smaller count`,
  reused: 'ERR this idempotency key was already used for a different request',
  lease: 'ERR the lease has ended or belongs to another user',
  decode: 'invalid hex data',
}

function once(client: EngineClient, fingerprint: string, ...words: string[]): string {
  const command = client.command(...words)
  assert.ok(command !== null)
  return client.execute(onceCommand(kvIdempotency('key', fingerprint), command)).toString()
}

for (const { level, sort, draws, reused, lease, decode } of [OLD, NEW]) {
  const newClient = () => new EngineClient(undefined, undefined, level)

  test(`R7: at level ${level} an error is the same alone, inside MULTI and when a script stores it`, () => {
    const client = newClient()
    client.run('RPUSH', 'list', ...Array.from({ length: 2_000 }, (_, i) => i))
    const words = ['SORT', 'list', 'BY', '*'.padEnd(60_000, 'x')]
    assert.equal(client.run(...words), `-${sort}\r\n`)
    assert.equal(client.transaction([['SET', 'a', 1], words]), `*2\r\n+OK\r\n-${sort}\r\n`)
    client.run('EVAL', "redis.call('SET', 'seen', redis.pcall(unpack(ARGV)).err)", 0, ...words)
    assert.equal(client.run('GET', 'seen'), `$${sort.length}\r\n${sort}\r\n`)
  })

  test(`R7: at level ${level} errors that undo their command have that level's wording`, () => {
    const client = newClient()
    client.run('SADD', 'set', 'a')
    assert.equal(client.run('SRANDMEMBER', 'set', -70_000), `-${draws}\r\n`)
    const sql = new SqlEngine(undefined, level)
    sql.create('CREATE TABLE t (id INT PRIMARY KEY, a TEXT, b BYTES)')
    sql.run("INSERT INTO t VALUES (1, 'not hex', NULL)")
    const outcome = sql.run("UPDATE t SET b = DECODE(a, 'hex') WHERE id = 1")
    assert.equal(outcome?.kind === 'failed' && outcome.failure.message, decode)
  })

  test(`R7: at level ${level} reworded errors keep their codes`, () => {
    const client = newClient()
    const put = kvPut('k', 'v', { expiry: { kind: 'lease', id: 7, asker: '' } })
    assert.deepEqual(tryKv(client, { then: [put] }), { error: 'LEASE_GONE', text: lease })
    once(client, 'first', 'INCR', 'n')
    assert.equal(once(client, 'second', 'INCR', 'n'), `-${reused}\r\n`)
    assert.equal(errorCodeOf(reused), 'IDEMPOTENCY_REUSED')
  })
}

test('R7: an error that a script makes up is never converted', () => {
  const client = new EngineClient(undefined, undefined, OLD.level)
  const words = ['EVAL', 'return redis.error_reply(ARGV[1])', '0', NEW.lease]
  assert.equal(client.run(...words), `-${NEW.lease}\r\n`)
  assert.equal(once(client, 'f', ...words), `-${NEW.lease}\r\n`)
})

test('R7: every reworded text converts, and is still the one in the source', () => {
  const prefixes = [`${errors.TOO_LARGE.resp}: `, `${errors.OVERLOADED.resp}: `, 'SQLERROR 215 {} ["', '"]']
  const source = readSources(resolve(fileURLToPath(new URL('../../..', import.meta.url))))
    .filter(({ isTest, path }) => !isTest && !path.endsWith('history/error-texts.ts'))
    .map(({ text }) => text.replace(/\$\{[^}]*\}/g, '{}'))
    .join('')
  for (const [current, legacy] of REWORDED) {
    assert.equal(legacyText(current.replaceAll('{}', '12')), legacy.replaceAll('{}', '12'))
    const written = prefixes
      .reduce((text, prefix) => text.replace(prefix, ''), current)
      .replace(`${limits.requestBytes}`, '{}')
    assert.ok(source.includes(`'${written}'`) || source.includes(`\`${written}\``), written)
  }
})

/**
 * Differential test of the Lua cases (script-cases.ts) against redis-server, byte for byte in RESP2 and RESP3. No case
 * covers `os`, which Redis 7.4 has only for os.clock(), or an invalid level of redis.log(), for which its error text
 * differs.
 */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { toResp2, toResp3 } from '../../frontends/resp/convert.ts'
import { RespTestClient } from '../clients/resp-client.ts'
import { findRedisServer, type RedisServer, skipWithout, startRedisServer } from '../redis-server.ts'
import { EngineClient, type TestArgument } from './engine-client.ts'
import { scriptCases } from './script-cases.ts'
import { withoutNames } from './script-differences.ts'

const path = findRedisServer('7.4')
const skip = skipWithout(path)

describe('scripts answer as with redis-server', { skip }, () => {
  let redis: RedisServer

  before(async () => {
    redis = await startRedisServer(path)
  })

  after(() => redis?.stop())

  test('there are enough of them to mean something', () => assert.ok(scriptCases.length >= 500))

  for (const protocol of [2, 3] as const) {
    test(`each of ${scriptCases.length} in RESP${protocol}`, async () => {
      const theirs = await RespTestClient.connect(redis.port)
      if (protocol === 3) await theirs.command('HELLO', '3')
      const convert = protocol === 2 ? toResp2 : toResp3
      const findings: string[] = []
      for (const { script, keys = [], args = [] } of scriptCases) {
        const words = ['EVAL', script, String(keys.length), ...keys, ...args].map((word) =>
          Buffer.from(word, 'latin1'),
        )
        const setUp: TestArgument[][] = [['FLUSHALL'], ['SET', 'k', 'abc'], ['SET', 'n', '10']]
        const ours = new EngineClient()
        for (const command of setUp) ours.run(...command)
        const [, , , expected] = await Promise.all(
          [...setUp, words].map((command) => theirs.text(...command)),
        )
        const actual = withoutNames(convert(Buffer.from(ours.run(...words), 'latin1')).toString('latin1'))
        if (actual !== expected) findings.push(`${script}\n    here  ${actual}\n    Redis ${expected}`)
      }
      theirs.close()
      assert.equal(findings.length, 0, findings.join('\n'))
    })
  }
})

/** Tests of backpressure: a client is not read while its commands wait. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { encodeWords, eventually, fixtureFor } from '../../testing/frontends/frontend-fixture.ts'

const MiB = 1024 * 1024
/** Enough that the first socket read alone exceeds the in-flight limit. */
const READS = 20_000
const WRITES = 80

for (const [form, encode, replies] of [
  ['RESP', encodeWords, ['$-1\r\n', '+OK\r\n']],
  ['text', (words: string[]) => Buffer.from(`${words.join(' ')}\n`), ['Key not found\n', 'OK\n']],
] as const) {
  test(`R20: a ${form} client is not read while too many of its commands are in execution`, async (t) => {
    const executor = new FakeExecutor({ isHolding: true })
    const fixture = await fixtureFor(t, { inline: 'plain' }, executor)
    const client = await fixture.client()
    client.send(Buffer.concat(new Array(READS).fill(encode(['GET', 'k']))))
    await eventually(() => executor.held === limits.pipelineCommands)
    client.send(Buffer.concat(new Array(WRITES).fill(encode(['SET', 'k', 'v'.repeat(MiB / 16)]))))
    const witness = await fixture.client()
    for (let i = 0; i < 100; i++) {
      witness.command('PING')
      await witness.take('+PONG\r\n'.length)
    }
    const { bytesIn } = fixture.frontends.frontend.stats
    assert.ok(bytesIn < MiB, `${bytesIn} bytes were read`)
    executor.isHolding = false
    executor.release()
    const expected = replies[0].repeat(READS) + replies[1].repeat(WRITES)
    assert.ok((await client.take(expected.length)) === expected)
  })
}

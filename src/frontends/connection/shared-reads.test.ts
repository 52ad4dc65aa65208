/** Tests of the shared read buffer: this Node.js supports it, and connections copy what they keep. */
import assert from 'node:assert/strict'
import { after, describe, test } from 'node:test'
import { encodeWords, openFixture } from '../../testing/frontends/frontend-fixture.ts'
import { poisonedReads } from '../../testing/frontends/poison-reads.ts'

const fixture = await openFixture()
after(() => fixture.close())

describe('connections that read into one buffer', () => {
  test('this Node.js can: without it every read costs a sixth more', async () => {
    const client = await fixture.client()
    const before = poisonedReads
    for (let i = 0; i < 3; i++) {
      client.command('PING')
      await client.takeUntil('+PONG\r\n')
    }
    // The first bytes of a connection are read before its protocol is known.
    assert.equal(poisonedReads - before, 2)
  })

  test('commands of many connections, cut anywhere, stay apart', async () => {
    const clients = await Promise.all(Array.from({ length: 8 }, () => fixture.client()))
    const streams = clients.map((_, i) => {
      const value = Buffer.alloc(30_000 * (i % 3) + i, `${i}`)
      return Buffer.concat([
        encodeWords(['SET', `key-${i}`, value]),
        encodeWords(['MULTI']),
        encodeWords(['APPEND', `key-${i}`, `end-${i}`]),
        encodeWords(['GET', `key-${i}`]),
        encodeWords(['EXEC']),
        encodeWords(['CLIENT', 'SETNAME', `name-${i}`]),
        encodeWords(['CLIENT', 'GETNAME']),
      ])
    })
    for (let at = 0; at < 100_000; at += 997) {
      for (const [i, client] of clients.entries()) {
        const chunk = (streams[i] as Buffer).subarray(at, at + 997)
        if (chunk.length > 0) client.send(chunk)
      }
      await new Promise(setImmediate)
    }
    for (const [i, client] of clients.entries()) {
      const reply = await client.takeUntil(`name-${i}\r\n`)
      const value = `${`${i}`.repeat(30_000 * (i % 3) + i)}end-${i}`
      assert.ok(reply.includes(`$${value.length}\r\n${value}\r\n`), `client ${i}`)
    }
  })
})

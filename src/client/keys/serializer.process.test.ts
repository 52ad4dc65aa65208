/** Tests of the serializer option against a real node, next to a client without it. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { deserialize, serialize } from 'node:v8'
import type { TestCluster } from '../../testing/processes/cluster.ts'
import { openSharedCluster } from '../../testing/processes/shared-cluster.ts'
import { type Client, connect, type Serializer } from '../web.ts'

const serializer: Serializer = {
  stringify: (value) => JSON.stringify(serialize(value).toString('base64')),
  parse: (text) => deserialize(Buffer.from(JSON.parse(text), 'base64')),
}
let cluster: TestCluster
let rich: Client
let plain: Client

before(async () => {
  cluster = await openSharedCluster(1)
  const address = `127.0.0.1:${cluster.node(0).options.httpPort}`
  rich = await connect(address, { serializer, timeoutMs: 100_000 })
  plain = await connect(address, { timeoutMs: 100_000 })
})

after(async () => {
  await Promise.all([rich.close(), plain.close()])
  await cluster.close()
})

test('what JSON would change comes back as it was, and a client without the serializer throws', async () => {
  const cycle: unknown[] = []
  cycle.push(cycle)
  const nested = [{ at: [new Date(5)] }, { gone: undefined }, [Uint8Array.of(1)], cycle]
  for (const value of [new Date(5), 1n << 70n, new Map([[1, new Set([2])]]), Number.NaN, -0, ...nested]) {
    await rich.set('v', value)
    assert.deepEqual(await rich.get('v'), value)
    await assert.rejects(plain.get('v'), { code: 'BAD_VALUE', message: /requires the serializer/ })
  }
  await assert.rejects(rich.set('v', undefined), TypeError)
})

test('plain values are the same for both clients, also in conditions', async () => {
  for (const value of ['!text', Uint8Array.of(255), 1, null, { a: [true, 'b'] }]) {
    for (const [writer, reader] of [
      [rich, plain],
      [plain, rich],
    ] as const) {
      await writer.set('p', value)
      assert.deepEqual(await reader.get('p'), value)
      assert((await reader.transaction().if({ key: 'p', value }).commit()).succeeded)
    }
  }
})

test('updates, listings, watches, transactions and elections use the serializer', async () => {
  const changes = rich.watch({ key: 'n' })
  await changes.ready
  await rich.update<bigint>('n', () => 1n)
  assert.equal(await rich.update<bigint>('n', (n = 0n) => n + 1n), 2n)
  for await (const change of changes) {
    assert.equal(change.type === 'put' && change.entry.value, 1n)
    break
  }
  assert.equal((await rich.list({ prefix: 'n' }).next()).value?.value, 2n)
  const { results } = await rich
    .transaction()
    .if({ key: 'n', value: 2n })
    .then({ set: 'n', value: 3n }, { get: 'n' })
    .commit()
  assert.equal(results[1]?.entry?.value, 3n)
  const election = rich.election<Date>('e')
  await election.campaign(new Date(7))
  assert.deepEqual((await election.leader())?.value, new Date(7))
})

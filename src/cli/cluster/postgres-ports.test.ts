/** Tests of the PostgreSQL ports of a local cluster: the defaults, and what happens when they are in use. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import {
  adaptLayout,
  type ClusterLayout,
  HOST,
  loadLayout,
  newLayout,
  saveLayout,
} from '../../remote/cluster-layout.ts'
import { testDirectory } from '../../testing/test-directory.ts'
import { withFreePostgresPorts } from './postgres-ports.ts'

const portsIn = ({ nodes }: ClusterLayout): unknown[] => nodes.map(({ postgresPort }) => postgresPort)

test('P24: a new cluster uses 5432 to 5434, and one without the ports gets them only on request', () => {
  assert.deepEqual(portsIn(newLayout('x', {})), [5432, 5433, 5434])
  const without = newLayout('x', { postgresPort: 'off' })
  assert.deepEqual(portsIn(adaptLayout(without, {})), [undefined, undefined, undefined])
  assert.deepEqual(portsIn(adaptLayout(without, { postgresPort: 7000 })), [7000, 7001, 7002])
  assert.throws(() => newLayout('x', { postgresPort: 6380 }), /Port 6380 would be used twice/)
})

test('a stopped node leaves a port that is in use, unless the user chose it', async (t) => {
  const server = createServer().listen(0, HOST)
  t.after(() => server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const chosen = newLayout(testDirectory(), { nodes: 2, postgresPort: port - 1 })
  const down = new Set(['node2'])
  assert.equal(await withFreePostgresPorts(chosen, down), chosen)
  saveLayout({ ...chosen, canMovePostgres: true })
  const written = t.mock.method(process.stderr, 'write', () => true)
  const [running, moved] = portsIn(
    await withFreePostgresPorts(loadLayout(chosen.folder) as ClusterLayout, down),
  )
  assert.equal(running, port - 1)
  assert.deepEqual(written.mock.calls[0]?.arguments, [
    `Port ${port} is in use, so PostgreSQL clients connect to ${moved} instead.\n`,
  ])
  assert.notEqual(moved, port)
})

test('Sentinel ports are off until they are chosen, and are then kept', () => {
  const sentinelsIn = ({ nodes }: ClusterLayout): unknown[] => nodes.map(({ sentinelPort }) => sentinelPort)
  const off = newLayout('x', { nodes: 2 })
  const on = adaptLayout(off, { sentinelPort: 26_379 })
  assert.deepEqual(sentinelsIn(off), [undefined, undefined])
  assert.deepEqual(sentinelsIn(adaptLayout(on, {})), [26_379, 26_380])
  assert.deepEqual(adaptLayout(on, { sentinelPort: 'off' }), off)
  assert.throws(() => newLayout('x', { sentinelPort: 6380 }), /Port 6380 would be used twice/)
})

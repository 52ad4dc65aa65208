/** Tests that an uploaded file is replicated and durable. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { CHUNK_BYTES } from '../engine/files/file-records.ts'
import { SeededRandom } from '../lib/random.ts'
import { FileCluster } from '../testing/queries/file-cluster.ts'

test('a file of any size is read back on every node, also after a restart', () => {
  const cluster = new FileCluster()
  cluster.rows('CREATE TABLE docs (id INT PRIMARY KEY, a FILE, b FILE, note TEXT)')
  const random = new SeededRandom(1)
  const contents = [0, 1, CHUNK_BYTES, 3 * CHUNK_BYTES + 1].map((size) => random.bytes(size))
  for (const [id, a] of contents.entries())
    assert.equal(cluster.send(`INSERT INTO docs (id, a) VALUES (${id}, FILE("a"))`, { a }), 'ok')
  for (const machine of cluster.nodes.machines) machine.kill()
  cluster.nodes.startAll()
  for (const [id, bytes] of contents.entries()) {
    const ref = cluster.ref(`SELECT a FROM docs WHERE id = ${id}`)
    const sha256 = createHash('sha256').update(bytes).digest('hex')
    assert.deepEqual(ref, {
      id: ref.id,
      sub: 'f0001',
      name: 'a.txt',
      size: bytes.length,
      mime: 'text/plain',
      sha256,
    })
    for (const machine of cluster.nodes.machines) {
      cluster.gateway = machine
      assert.ok(cluster.download('docs', ref) === bytes.toString('latin1'))
    }
    assert.ok(cluster.read(cluster.open('docs', ref), 300_000) === bytes.toString('latin1', 300_000))
  }
})

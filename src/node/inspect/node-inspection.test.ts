/** Tests of how an inspection reports the files of a later version. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32 } from '../../lib/crc32.ts'
import { SeededRandom } from '../../lib/random.ts'
import { encodeIdentity, FORMAT_VERSION, newIdentity } from '../../storage/data-directory.ts'
import { EMPTY_MANIFEST, encodeManifest } from '../../storage/lsm/manifest.ts'
import { SimDisk } from '../../testing/sim/disk.ts'
import { SimWorld } from '../../testing/sim/world.ts'
import { inspectNode, type NodeReport } from './node-inspection.ts'

function inspected(files: Readonly<Record<string, Buffer>>): NodeReport {
  const medium = new SimDisk(new SimWorld(1), 'disk')
  for (const folder of ['/data', '/data/log', '/data/store']) medium.folders.makeFolder(folder)
  const disk = Object.assign(medium.jobDisk(), { list: (folder: string) => medium.folders.list(folder) })
  for (const [name, bytes] of Object.entries(files)) disk.open(`/data/${name}`, 'create').write(0, bytes)
  const work = inspectNode(disk, '/data')
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

test('R7: what a later version of this program wrote is newer, and not damaged', () => {
  const identity = newIdentity('n1', new SeededRandom(1), 0)
  const manifest = encodeManifest(EMPTY_MANIFEST)
  const end = manifest.length - 4
  manifest.writeUInt32LE(99, 8)
  manifest.writeUInt32LE(crc32(manifest.subarray(0, end)), end)
  const { findings } = inspected({
    IDENTITY: encodeIdentity({ ...identity, formatVersion: FORMAT_VERSION + 1 }),
    formation: Buffer.from('kvorum formation 99 00000000\n{}\n'),
    'store/manifest': manifest,
  })
  assert.deepEqual(
    findings.list.map(({ kind, file }) => `${kind} ${file}`),
    ['newer IDENTITY', 'newer formation', 'newer store/manifest'],
  )
})

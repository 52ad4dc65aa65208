/** In-memory backup of a simulated node, which a test can corrupt. */

import { must } from '../../lib/assert.ts'
import { saveAppliedState } from '../../replica/applied-state.ts'
import type { BackupHeader, BackupSource } from '../../storage/backup/types.ts'
import type { SimProcess } from '../sim/process.ts'
import { DATA_DIRECTORY, type Machine } from './machine.ts'
import type { SmallCluster } from './small-cluster.ts'

export class InMemoryBackup {
  head: BackupHeader
  manifest: Buffer
  readonly tables = new Map<string, Buffer>()

  /** Backs up everything that the machine has applied. */
  constructor(cluster: SmallCluster, machine: Machine) {
    const node = must(machine.node, 'node')
    const { engine, storage } = node
    const { store } = storage
    const { configuration } = must(node.group.replica, 'replica')
    let sealed = -1
    cluster.ask<boolean>(machine, (_node, answer) => {
      sealed = must(node.group.replica, 'replica').applier.index
      if (store.manifestIndex < sealed) store.seal(saveAppliedState({ engine, configuration }))
      answer(true)
    })
    cluster.until('the manifest', () => store.manifestIndex >= sealed)
    const snapshot = store.snapshot()
    const { index, term, manifest, files } = snapshot
    for (const { name } of files)
      this.tables.set(name, must(machine.sim.disk.peek(`${DATA_DIRECTORY}/store/${name}`), name))
    snapshot.release()
    this.manifest = manifest
    const { revision, engineLevel } = engine
    const timeMs = engine.wallTime.toWall(engine.stampMs)
    const { clusterId } = node.status()
    this.head = {
      ...{ clusterId, node: machine.name, revision, index, term, timeMs, engineLevel, version: '1.2.3' },
      ...{ keys: 0, rows: 0, lastChecksum: null },
    }
  }

  /** The backup as a source that `process` can read. */
  source(process: SimProcess): BackupSource {
    const { head, manifest, tables } = this
    return {
      head,
      manifest,
      read(table, offset, length, done) {
        const bytes = must(tables.get(table), table).subarray(offset, offset + length)
        process.schedule(0.1, 'backup is read', () => done(null, bytes))
      },
      release() {},
    }
  }
}

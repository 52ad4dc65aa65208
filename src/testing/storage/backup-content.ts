/**
 * Backup reader for tests: installs a backup's SSTables and manifest as a store on a simulated disk, and serves reads
 * from an engine on top of it.
 */

import { commandTable } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import { must } from '../../lib/assert.ts'
import { decodeMeta } from '../../replica/durable/meta.ts'
import { MISS } from '../../storage/lsm/types.ts'
import { StoreFixture } from './store-fixture.ts'

export class BackupContent {
  readonly engine: KvEngine
  readonly #fixture = new StoreFixture()

  /** `tables` must hold every SSTable that the manifest names, in full. */
  constructor(manifest: Buffer, tables: ReadonlyMap<string, Buffer>) {
    const fixture = this.#fixture
    const store = fixture.open()
    for (const [name, bytes] of tables) fixture.wait<void>((done) => store.receive(name, 0, bytes, done))
    fixture.wait<void>((done) => store.receiveComplete(manifest, done))
    fixture.wait<void>((done) => store.install(manifest, done))
    this.engine = new KvEngine(store)
    this.engine.load(decodeMeta(store.manifestMeta).engine)
  }

  /** The reply of a read, as RESP3 text. */
  read(name: string, ...args: readonly string[]): string {
    const spec = must(commandTable.get(name), name)
    const command = { spec, database: 0, args: args.map((arg) => Buffer.from(arg)) }
    const { engine } = this
    for (;;) {
      try {
        const outcome = engine.executeRead(command, engine.stampMs)
        if (outcome.kind !== 'reply') throw new Error(`${name} is answered later`)
        return outcome.reply.toString()
      } catch (error) {
        if (error !== MISS) throw error
        // The pin is never released, because the same keys may be read again.
        this.#fixture.wait((done) =>
          this.#fixture.store.fetch([...engine.missedKeys], [...engine.missedRanges], done),
        )
      }
    }
  }
}

/** CommandContext fixture for tests of the layers below the commands. Each run() acts as one command. */
import { internalCommands } from '../../engine/commands/command-table.ts'
import { CommandContext } from '../../engine/context.ts'
import { CollectionIds, type CollectionShape } from '../../engine/keyspace/collections/collection-ids.ts'
import { MapStore, MISS } from '../storage/map-store.ts'

export class ContextFixture {
  readonly store: MapStore
  readonly context: CommandContext
  #revision = 0

  constructor(shape: Partial<CollectionShape> = {}, store = new MapStore()) {
    this.store = store
    const none = () => null
    this.context = new CommandContext(
      store,
      internalCommands.noop,
      () => Buffer.alloc(0),
      none,
      new CollectionIds(shape),
      none,
    )
  }

  /** Commits the changes of `command`. After a miss, it runs the command again (R2). */
  run<T>(command: (context: CommandContext) => T): T {
    const { context } = this
    this.#revision++
    for (;;) {
      context.begin({
        spec: internalCommands.noop,
        database: 0,
        nowMs: 1_000,
        stampMs: 1_000,
        revision: this.#revision,
        writable: true,
        isOwn: false,
        work: 'command',
        rules: null,
      })
      try {
        const result = command(context)
        context.commit()
        this.store.release()
        return result
      } catch (error) {
        context.rollBack()
        if (error !== MISS) throw error
        this.store.fetch(context.rows.toFetch().keys, context.rows.missedRanges)
      }
    }
  }
}

/** Per-node state of the native API: the open listings and watches. */
import type { FrontendContext } from '../../context.ts'
import { ListingCursors } from './cursors.ts'

export class NativeApiState {
  readonly cursors: ListingCursors
  /** The open watches, which are ended at shutdown (R17). */
  readonly streams = new Set<{ finish(): void }>()

  constructor(frontend: FrontendContext) {
    this.cursors = new ListingCursors(frontend.clock)
    frontend.closeHooks.push(() => {
      for (const stream of this.streams) stream.finish()
      this.cursors.close()
    })
  }
}

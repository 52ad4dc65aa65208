/** Per-node state of the native API: the open listings and watches. */
import type { Door } from '../../door.ts'
import { Cursors } from './cursors.ts'

export class Native {
  readonly cursors: Cursors
  /** The open watches, which are ended at shutdown (R17). */
  readonly streams = new Set<{ finish(): void }>()

  constructor(door: Door) {
    this.cursors = new Cursors(door.clock)
    door.endings.push(() => {
      for (const stream of this.streams) stream.finish()
      this.cursors.close()
    })
  }
}

/**
 * Fetches several files at once, those of each lane one after the other: most of what a small file takes is waiting for
 * the disk. The lanes are few, for the store's reads wait in the same line.
 */

import { crc32 } from '../../lib/crc32.ts'
import type { FileFetcher } from './file-fetcher.ts'
import { type FilePlace, placeName } from './file-frames.ts'

const LANES = 3

export class FetchLanes implements Pick<FileFetcher, 'fetch' | 'chunk' | 'tick'> {
  readonly #lanes: readonly FileFetcher[]

  constructor(make: () => FileFetcher) {
    this.#lanes = Array.from({ length: LANES }, make)
  }

  fetch(...args: Parameters<FileFetcher['fetch']>): void {
    this.#laneOf(args[0]).fetch(...args)
  }

  chunk(...args: Parameters<FileFetcher['chunk']>): void {
    this.#laneOf(args[1]).chunk(...args)
  }

  tick(nowMs: number): void {
    for (const lane of this.#lanes) lane.tick(nowMs)
  }

  /** The same one for whatever is said of a file. */
  #laneOf(place: FilePlace): FileFetcher {
    return this.#lanes[crc32(Buffer.from(placeName(place))) % LANES] as FileFetcher
  }
}

/**
 * FetchLanes: fetches several files concurrently, one for each lane, because a small file's time is mostly spent
 * waiting for the disk. There are few lanes, since the store's reads share the same I/O queue.
 */

import { crc32 } from '../../lib/crc32.ts'
import type { FileFetcher } from './file-fetcher.ts'
import { type ExportFileRef, fileKey } from './file-frames.ts'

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

  /** All messages about one file go to the same lane. */
  #laneOf(ref: ExportFileRef): FileFetcher {
    return this.#lanes[crc32(Buffer.from(fileKey(ref))) % LANES] as FileFetcher
  }
}

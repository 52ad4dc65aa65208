/**
 * A read-ahead thread: reads blocks that the main thread will soon need and discards them, which loads them into the
 * page cache (read-ahead.ts).
 */
import { readSync } from 'node:fs'
import { parentPort, workerData } from 'node:worker_threads'
import { must } from '../../lib/assert.ts'
import {
  AWAITED,
  DISK_READ_SHARE,
  FILE_DESCRIPTOR,
  LENGTH,
  OFFSET_HIGH,
  OFFSET_LOW,
  QUEUED,
  readAheadSlab,
  slotAt,
  TAKEN,
} from './read-ahead-slab.ts'

const BUFFER_BYTES = 16 * 1024
const MILLION = 1_000_000
const LATEST_SHARE = 1 / 32

const { control, slots } = readAheadSlab(workerData as SharedArrayBuffer)
const port = must(parentPort, 'parent of the thread')
const buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES)
/** How much the process has read from disk so far. */
let diskReads = 0

function readRange(fd: number, offset: number, length: number): void {
  try {
    readSync(fd, buffer, 0, Math.min(length, BUFFER_BYTES), offset)
  } catch {
    // Whoever needs these bytes reads them too, and gets the error then.
    return
  }
  const { fsRead } = process.resourceUsage()
  const latest = fsRead === diskReads ? 0 : MILLION
  diskReads = fsRead
  const share = Atomics.load(control, DISK_READ_SHARE)
  // This may race with another thread, but one lost sample changes little.
  Atomics.store(control, DISK_READ_SHARE, Math.round(share + (latest - share) * LATEST_SHARE))
}

for (;;) {
  const number = Atomics.load(control, TAKEN)
  if (number === Atomics.load(control, QUEUED)) {
    Atomics.wait(control, QUEUED, number)
    continue
  }
  const at = slotAt(number)
  const word = (index: number): number => must(slots[at + index], 'word of a read-ahead slot')
  const fd = word(FILE_DESCRIPTOR)
  const offset = word(OFFSET_HIGH) * 2 ** 31 + word(OFFSET_LOW)
  const length = word(LENGTH)
  const next = (number + 1) | 0
  if (Atomics.compareExchange(control, TAKEN, number, next) !== number) continue
  // Notify before reading: the read takes no longer than the message, and a hung thread then blocks nobody.
  if (Atomics.load(control, AWAITED) === next) port.postMessage(null)
  readRange(fd, offset, length)
}

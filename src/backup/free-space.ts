/** Free-space check for a backup destination, which may share the disk of the data directory. */
import { codedError } from '../lib/coded-error.ts'
import type { Callback, Disk } from '../storage/disk.ts'

/** Backups must leave this multiple of the node's reserve free on its disk. */
const RESERVES = 2

export interface DataDisk {
  readonly disk: Disk
  /** The data directory. */
  readonly folder: string
  /** R6: the node's reserve on its disk. */
  readonly lowSpaceBytes: number
}

/** A destination on the data disk may fill it, except for the space that the node itself may need. */
export function checkRoom(
  { disk, folder, lowSpaceBytes }: DataDisk,
  destination: string,
  done: Callback,
): void {
  const reserveBytes = RESERVES * lowSpaceBytes
  disk.space(destination, (error, there) => {
    // Any problem with the destination is reported when it is used.
    if (error !== null || there.freeBytes >= reserveBytes) return done(null)
    disk.space(folder, (failure, here) => {
      const isSame =
        failure === null && here.totalBytes === there.totalBytes && here.freeBytes < 2 * reserveBytes
      const need = `the remaining ${reserveBytes} bytes are reserved for the node`
      const what = `${destination} is on the same disk as the data directory, and ${need}`
      done(isSame ? codedError('ENOSPC', what) : null)
    })
  })
}

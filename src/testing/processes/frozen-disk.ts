/**
 * A disk that can be made to hang: a loop-mounted filesystem that the kernel freezes. Until it is thawed, writes and
 * syncs block in the kernel and no signal interrupts them. Requires Linux and root.
 */
import { mkdir, rm, truncate, writeFile } from 'node:fs/promises'
import { runOrThrow } from './executables.ts'

export class FreezableDisk {
  readonly folder: string
  readonly #image: string
  #isFrozen = false

  private constructor(folder: string) {
    this.folder = folder
    this.#image = `${folder}.img`
  }

  /** Creates `folder` and mounts a new filesystem of `bytes` there. Returns null if that is not permitted. */
  static async mount(folder: string, bytes: number): Promise<FreezableDisk | null> {
    const disk = new FreezableDisk(folder)
    await mkdir(folder, { recursive: true })
    await writeFile(disk.#image, '')
    await truncate(disk.#image, bytes)
    try {
      await runOrThrow('mkfs.ext4', ['-q', '-F', disk.#image])
      await runOrThrow('mount', ['-o', 'loop', disk.#image, folder])
      return disk
    } catch {
      await rm(disk.#image, { force: true })
      return null
    }
  }

  async freeze(): Promise<void> {
    await runOrThrow('fsfreeze', ['--freeze', this.folder])
    this.#isFrozen = true
  }

  async thaw(): Promise<void> {
    if (!this.#isFrozen) return
    await runOrThrow('fsfreeze', ['--unfreeze', this.folder])
    this.#isFrozen = false
  }

  /** All processes that use the disk must have exited. */
  async unmount(): Promise<void> {
    await this.thaw()
    await runOrThrow('umount', ['-l', this.folder])
    await rm(this.#image, { force: true })
  }
}

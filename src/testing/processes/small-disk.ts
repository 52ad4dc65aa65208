/** A very small filesystem for a node: a tmpfs, with a filler file that takes and frees its space. Requires root. */
import { mkdir, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { runOrThrow } from './executables.ts'

const BLOCK = 64 * 1024

export class SmallDisk {
  readonly folder: string

  private constructor(folder: string) {
    this.folder = folder
  }

  /** Creates `folder` and mounts `bytes` there. Returns null if that is not permitted. */
  static async mount(folder: string, bytes: number): Promise<SmallDisk | null> {
    await mkdir(folder, { recursive: true })
    try {
      await runOrThrow('mount', ['-t', 'tmpfs', '-o', `size=${bytes}`, 'kvorum-test', folder])
      return new SmallDisk(folder)
    } catch {
      return null
    }
  }

  /** Uses up to `bytes` of space, or less if the disk fills up. */
  async fill(bytes = Number.POSITIVE_INFINITY): Promise<void> {
    const file = await open(join(this.folder, 'filler'), 'a')
    const block = Buffer.alloc(BLOCK, 1)
    try {
      for (let done = 0; done < bytes; done += BLOCK) await file.write(block)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
    } finally {
      await file.close()
    }
  }

  /** Frees all space that fill() took. */
  async free(): Promise<void> {
    await rm(join(this.folder, 'filler'), { force: true })
  }

  async unmount(): Promise<void> {
    await runOrThrow('umount', ['-l', this.folder])
  }
}

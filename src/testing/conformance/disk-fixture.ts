/** Fixture of the Disk conformance suite: the disk under test, with promise wrappers for common calls. */
import type { Disk, DiskFile, JobDisk, OpenMode } from '../../storage/disk.ts'
import { type ConditionWaiter, settle } from './harness.ts'

export interface DiskFixture extends ConditionWaiter {
  readonly disk: Disk
  readonly jobDisk: JobDisk
  /** The same disk as seen by another process. */
  readonly otherDisk: Disk
  /** An existing, empty directory. */
  readonly folder: string
  close(): Promise<void>
}

export class DiskHarness {
  readonly on: DiskFixture

  constructor(on: DiskFixture) {
    this.on = on
  }

  path(name: string): string {
    return `${this.on.folder}/${name}`
  }

  open(name: string, mode: OpenMode = 'create'): Promise<DiskFile> {
    return settle(this.on, (done) => this.on.disk.open(this.path(name), mode, done))
  }

  read(file: DiskFile, offset: number, length: number): Promise<Buffer> {
    return settle(this.on, (done) => file.read(offset, length, done))
  }

  write(file: DiskFile, offset: number, ...texts: string[]): Promise<void> {
    return settle(this.on, (done) =>
      file.write(
        offset,
        texts.map((text) => Buffer.from(text)),
        done,
      ),
    )
  }

  size(file: DiskFile): Promise<number> {
    return settle(this.on, (done) => file.size(done))
  }

  close(file: DiskFile): Promise<void> {
    return settle(this.on, (done) => file.close(done))
  }

  async list(): Promise<string[]> {
    const names = await settle<string[]>(this.on, (done) => this.on.disk.list(this.on.folder, done))
    return names.sort()
  }
}

/** Registers a test that runs against the disk. */
export type WithDisk = (title: string, body: (fixture: DiskHarness) => Promise<void>) => void

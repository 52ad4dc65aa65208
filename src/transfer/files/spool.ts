/**
 * A disk spool for data that arrives faster than it is consumed, or is unusable until complete. The files are unlinked
 * at once, so nothing remains however the process ends.
 */
import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bytesText } from '../../lib/bytes-text.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'

/** The size of one spool file. Each is deleted as soon as it has been read. */
const FILE_BYTES = 256 * 1024 * 1024
const WAITING_BYTES_MAX = 200e9
const READ_BYTES = 256 * 1024

export class TemporaryFile {
  readonly #descriptor: number
  size = 0

  constructor() {
    const path = join(tmpdir(), `kvorum-${randomUUID()}`)
    this.#descriptor = onDisk(() => openSync(path, 'wx+', 0o600))
    unlinkSync(path)
  }

  append(bytes: Buffer): void {
    onDisk(() => writeFileSync(this.#descriptor, bytes))
    this.size += bytes.length
  }

  read(at: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafeSlow(Math.min(length, this.size - at))
    return bytes.subarray(0, readSync(this.#descriptor, bytes, 0, bytes.length, at))
  }

  close(): void {
    closeSync(this.#descriptor)
  }
}

function onDisk<T>(action: () => T): T {
  try {
    return action()
  } catch (error) {
    const what = `Cannot write a temporary file in ${tmpdir()}: ${(error as Error).message}`
    throw new CliError(exitCodes.failed, what, 'set TMPDIR to a directory with more free space')
  }
}

/** A FIFO queue of bytes. */
export class Spool {
  readonly #files: TemporaryFile[] = []
  #readAt = 0
  #isEnded = false
  #failure: Error | null = null
  #wake = (): void => {}
  /** The number of bytes written and not yet read. */
  waiting = 0

  write(bytes: Buffer): void {
    if (this.#isEnded) return
    if (this.waiting > WAITING_BYTES_MAX) {
      throw new CliError(
        exitCodes.failed,
        `The data waiting to be written exceeds the limit of ${bytesText(WAITING_BYTES_MAX)}`,
      )
    }
    if ((this.#files.at(-1)?.size ?? FILE_BYTES) >= FILE_BYTES) this.#files.push(new TemporaryFile())
    this.#files.at(-1)?.append(bytes)
    this.waiting += bytes.length
    this.#wake()
  }

  /** `failure` is thrown after the remaining bytes have been read. */
  end(failure: Error | null = null): void {
    if (!this.#isEnded) this.#failure = failure
    this.#isEnded = true
    this.#wake()
  }

  async *chunks(): AsyncGenerator<Buffer> {
    while (this.waiting > 0 || !this.#isEnded) {
      if (this.waiting > 0) yield this.#read()
      else
        await new Promise<void>((resolve) => {
          this.#wake = resolve
        })
    }
    if (this.#failure !== null) throw this.#failure
  }

  close(): void {
    this.waiting = 0
    for (const file of this.#files.splice(0)) file.close()
    this.end()
  }

  #read(): Buffer {
    if (this.#readAt === this.#files[0]?.size) {
      this.#files.shift()?.close()
      this.#readAt = 0
    }
    const bytes = (this.#files[0] as TemporaryFile).read(this.#readAt, READ_BYTES)
    this.#readAt += bytes.length
    this.waiting -= bytes.length
    return bytes
  }
}

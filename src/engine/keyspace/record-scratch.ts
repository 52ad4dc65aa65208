/**
 * Scratch buffer for the records that commands write. Most commands write one small record, which is built in the same
 * memory each time. It is valid until the next command begins, so the store and listeners copy what they keep.
 */
const SCRATCH_BYTES = 1024

export class RecordScratch {
  readonly #memory = Buffer.alloc(SCRATCH_BYTES)
  /** Cached views of the start of the buffer, by length. */
  readonly #starts: (Buffer | null)[] = new Array(SCRATCH_BYTES + 1).fill(null)
  #isTaken = false

  /** A command begins. */
  begin(): void {
    this.#isTaken = false
  }

  /** Returns `size` uninitialized bytes. */
  take(size: number): Buffer {
    if (this.#isTaken || size > SCRATCH_BYTES) return Buffer.allocUnsafe(size)
    this.#isTaken = true
    this.#starts[size] ??= this.#memory.subarray(0, size)
    return this.#starts[size]
  }
}

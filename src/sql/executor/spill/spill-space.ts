/** SpillSpace (O12): the seam through which operators find out how much memory is left, and store what does not fit. */

import type { Pauses } from '../../expression/pauses.ts'

/** The handle of bytes in a temporary file. */
export interface SpilledBlock {
  readonly offset: number
  readonly length: number
  readonly checksum: number
}

/** It belongs to one execution, whose end frees all blocks. Reads and writes throw SqlFailure. */
export interface SpillSpace {
  /** The memory that an operator could have in all, given that it already has `heldBytes`. */
  availableTo(heldBytes: number): number
  write(bytes: Buffer): Pauses<SpilledBlock>
  read(block: SpilledBlock): Pauses<Buffer>
  free(block: SpilledBlock): void
}

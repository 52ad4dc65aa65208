/** SpillSpace (O12): the seam through which operators find out how much memory is left, and store what does not fit. */

import type { Pauses } from '../../expression/pauses.ts'

/** The handle of bytes in a temporary file, or the bytes themselves if they could not be written. */
export type SpilledBlock = FileBlock | Buffer

interface FileBlock {
  readonly offset: number
  readonly length: number
  readonly checksum: number
}

/** It belongs to one execution, whose end frees all blocks. Reads and writes throw SqlFailure. */
export interface SpillSpace {
  /** What an operator that holds `heldBytes` could have in all. With `ignoresOthers`, only its own query limits it. */
  availableTo(heldBytes: number, ignoresOthers?: boolean): number
  write(bytes: Buffer): Pauses<SpilledBlock>
  read(block: SpilledBlock): Pauses<Buffer>
  free(block: SpilledBlock): void
}

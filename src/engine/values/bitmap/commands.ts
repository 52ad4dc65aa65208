/** The bitmap commands. */
import type { CommandRow } from '../../commands/command.ts'
import { bitfield, bitfieldRo } from './bitfield.ts'
import { bitop } from './bitop.ts'
import { bitcount, bitpos, getbit, setbit } from './single-bits.ts'

export const bitmapCommands: readonly CommandRow[] = [
  setbit,
  getbit,
  bitcount,
  bitpos,
  bitop,
  bitfield,
  bitfieldRo,
]

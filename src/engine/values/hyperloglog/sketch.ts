/** Operations on a HyperLogLog in either encoding. Each charges its work to the cost meter (C13). */
import type { Int64 } from '../../../protocol/integers.ts'
import { SPARSE_LIMIT } from '../../cluster/settings.ts'
import type { CommandContext } from '../../context.ts'
import type { Work } from '../../state/work.ts'
import { estimate } from './estimate.ts'
import { DENSE_SIZE, encodeDense, isDense, mergeDense, REGISTERS, raiseDense } from './format.ts'
import { forEachRun, SparseEditor } from './sparse.ts'

/** The price of one pass over all registers. */
export const PASS_PRICE = 4 * REGISTERS
/** A register of a fabricated value can hold any 6 bits. */
const RANKS = 64

/** One byte for each register, all 0. */
export function newRegisters(work: Work): Uint8Array {
  work.allocate(REGISTERS)
  return new Uint8Array(REGISTERS)
}

/** Raises each of `registers` to its rank in `value`. Returns false if the value is corrupted. */
export function mergeInto(work: Work, registers: Uint8Array, value: Buffer): boolean {
  if (isDense(value)) {
    work.charge(PASS_PRICE)
    mergeDense(value, registers)
    return true
  }
  return forEachRun(work, value, (first, length, rank) => {
    if (rank === 0) return
    for (let i = first; i < first + length; i++) registers[i] = Math.max(registers[i] as number, rank)
  })
}

/** A dense copy of the value, or null if it is corrupted. */
export function toDense(work: Work, value: Buffer): Buffer | null {
  const registers = newRegisters(work)
  return mergeInto(work, registers, value) ? denseOf(work, value, registers) : null
}

/** A dense value with these registers and the header of `value`. */
export function denseOf(work: Work, value: Buffer, registers: Uint8Array): Buffer {
  work.allocate(DENSE_SIZE)
  work.charge(PASS_PRICE)
  return encodeDense(value, registers)
}

export function countRegisters(work: Work, registers: Uint8Array): Int64 {
  work.charge(PASS_PRICE)
  const histogram = new Int32Array(RANKS)
  for (let i = 0; i < REGISTERS; i++) (histogram[registers[i] as number] as number)++
  return estimate(histogram)
}

/** Null if the value is corrupted. */
export function countValue(work: Work, value: Buffer): Int64 | null {
  if (isDense(value)) {
    const registers = newRegisters(work)
    mergeInto(work, registers, value)
    return countRegisters(work, registers)
  }
  const histogram = new Int32Array(RANKS)
  const isValid = forEachRun(work, value, (_first, length, rank) => {
    histogram[rank] = (histogram[rank] as number) + length
  })
  return isValid ? estimate(histogram) : null
}

/** A copy of a value whose registers are raised one by one. It turns dense when the sparse encoding is full. */
export class SketchEditor {
  /** Whether any register was raised. */
  isChanged = false
  readonly #work: Work
  #copy: SparseEditor | Buffer

  constructor({ work, settings }: CommandContext, value: Buffer) {
    this.#work = work
    if (isDense(value)) work.allocate(DENSE_SIZE)
    this.#copy = isDense(value)
      ? Buffer.from(value)
      : new SparseEditor(work, value, settings.limit(SPARSE_LIMIT))
  }

  get value(): Buffer {
    return this.#copy instanceof SparseEditor ? this.#copy.value : this.#copy
  }

  /** Raises one register to at least `rank`. Returns false if the value is corrupted. */
  raise(index: number, rank: number): boolean {
    if (this.#copy instanceof SparseEditor) {
      const outcome = this.#copy.raise(index, rank)
      if (outcome === 'raised') this.isChanged = true
      if (outcome !== 'full') return outcome !== 'corrupted'
      const dense = toDense(this.#work, this.#copy.value)
      if (dense === null) return false
      this.#copy = dense
    }
    if (raiseDense(this.#copy, index, rank)) this.isChanged = true
    return true
  }
}

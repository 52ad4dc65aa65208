/**
 * The cost accounting of one run of a Lua script. CPU time and memory are counted, never measured, so a script ends at
 * the same point on every node. Everything is charged to the cost meter of the command, before the work is done.
 *
 * Cluster versions without the cost meter limited steps and allocated bytes instead. spend() and allocate() also count
 * toward those limits, so their amounts must not change. Other work goes through charge(), hold() and borrow().
 */
import type { CostMeter } from '../protocol/cost-meter.ts'
import { LuaExhausted } from './values.ts'

/** The limits of a cluster version without the cost meter. Each method throws LuaExhausted at its limit. */
export interface StepLimits {
  spend(steps: number): void
  /** `lastSteps` are spent first if the bytes exceed the limit. */
  take(bytes: number, lastSteps: number): void
}

/** The price of a step in units of the cost meter. A step is about one node of the syntax tree. */
export const STEP_COST = 40
/** The overhead of a string or table, and of each table entry. */
export const OBJECT_BYTES = 32
export const FIELD_BYTES = 32
/** One element of a JavaScript array that grows, with its copy while it does. */
export const SLOT_BYTES = 24
/** One part of a string that is joined later. */
const PART_BYTES = SLOT_BYTES + OBJECT_BYTES
const ALLOCATION_STEPS = 2
/** Bytes of library work that count for a step. */
const BYTES_PER_STEP = 32
/** The garbage collection cost per byte of small objects. */
const HELD_BYTE_COST = 2

export class LuaBudget {
  /** The run ends with LuaExhausted once the meter shows more than this. */
  stopAtCost = Number.POSITIVE_INFINITY
  readonly meter: CostMeter
  readonly #stepLimits: StepLimits | null
  #heldBytes = 0
  #borrowedBytes = 0

  constructor(meter: CostMeter, stepLimits: StepLimits | null) {
    this.meter = meter
    this.#stepLimits = stepLimits
  }

  /** False while an entry of an older cluster version is applied. */
  get isMetered(): boolean {
    return this.#stepLimits === null
  }

  spend(steps: number): void {
    this.#stepLimits?.spend(steps)
    this.meter.charge(steps * STEP_COST)
    if (this.meter.cost > this.stopAtCost) throw new LuaExhausted('the script was stopped')
  }

  /** Counts library work on `bytes`. */
  work(bytes: number): void {
    this.spend(1 + bytes / BYTES_PER_STEP)
  }

  /** Counts a new string or table. Garbage is not tracked, so every allocation counts until the run ends. */
  allocate(bytes: number): void {
    this.spend(ALLOCATION_STEPS + bytes / BYTES_PER_STEP)
    this.#take(bytes + OBJECT_BYTES, 0)
  }

  /** Counts a new entry of a table. */
  addField(steps: number): void {
    this.spend(steps)
    this.#take(FIELD_BYTES, ALLOCATION_STEPS)
  }

  /** Charges CPU time in units of the cost meter. */
  charge(units: number): void {
    this.meter.charge(units)
  }

  /** Charges memory until the run ends. */
  hold(bytes: number): void {
    this.meter.charge(bytes * HELD_BYTE_COST)
    this.meter.hold(bytes)
    this.#heldBytes += bytes
  }

  /** Charges memory until the current function call returns or fails. */
  borrow(bytes: number): void {
    this.meter.hold(bytes)
    this.#borrowedBytes += bytes
  }

  /** Appends a part to a string that the current library function will join. */
  addPart(parts: string[], part: string): void {
    this.charge(STEP_COST)
    this.borrow(PART_BYTES)
    parts.push(part)
  }

  /** Joins parts that allocate() has counted. They and the result exist at the same time. */
  join(parts: readonly string[]): string {
    const length = parts.reduce((sum, part) => sum + part.length, 0)
    this.charge(length)
    this.borrow(length)
    return parts.join('')
  }

  get borrowedBytes(): number {
    return this.#borrowedBytes
  }

  /** Releases what was borrowed since `borrowedBytes` was `mark`. */
  giveBack(mark: number): void {
    this.meter.release(this.#borrowedBytes - mark)
    this.#borrowedBytes = mark
  }

  /** The run has ended, and all its values are garbage. */
  releaseAll(): void {
    this.giveBack(0)
    this.meter.release(this.#heldBytes)
    this.#heldBytes = 0
  }

  #take(bytes: number, lastSteps: number): void {
    this.#stepLimits?.take(bytes, lastSteps)
    this.meter.hold(bytes)
    this.#heldBytes += bytes
  }
}

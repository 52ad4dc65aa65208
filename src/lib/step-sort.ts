/**
 * StepSort: an incremental, stable merge sort that can be suspended after any step. It sorts short runs as items
 * arrive, then merges them.
 */
import type { Slice } from './slice.ts'

type Compare<Item> = (a: Item, b: Item) => number

/** Items of one run: sorting them takes a fraction of a millisecond. */
const RUN = 512

export class StepSort<Item> {
  readonly #compare: Compare<Item>
  #run: Item[] = []
  /** The sorted runs, in order of arrival. */
  #runs: Item[][] = []
  /** The output of the current merge pass. These runs precede those in #runs. */
  #merged: Item[][] = []
  #merge: Merge<Item> | null = null

  constructor(compare: Compare<Item>) {
    this.#compare = compare
  }

  add(item: Item): void {
    this.#run.push(item)
    if (this.#run.length === RUN) this.#endRun()
  }

  /** Returns all items in order, or null if the slice ran out. No items may be added after the first call. */
  finish(slice: Slice): readonly Item[] | null {
    if (this.#run.length > 0) this.#endRun()
    for (;;) {
      if (this.#merge !== null) {
        if (!this.#merge.step(slice)) return null
        this.#merged.push(this.#merge.items)
        this.#merge = null
      }
      const [first, second] = this.#runs.splice(0, 2)
      if (first !== undefined && second !== undefined) {
        this.#merge = new Merge(first, second, this.#compare)
        continue
      }
      if (first !== undefined) this.#merged.push(first)
      this.#runs = this.#merged
      this.#merged = []
      if (this.#runs.length <= 1) return this.#runs[0] ?? []
    }
  }

  #endRun(): void {
    this.#runs.push(this.#run.sort(this.#compare))
    this.#run = []
  }
}

/** A stable merge of two sorted runs. */
class Merge<Item> {
  readonly items: Item[]
  readonly #first: readonly Item[]
  readonly #second: readonly Item[]
  readonly #compare: Compare<Item>
  #i = 0
  #j = 0

  constructor(first: readonly Item[], second: readonly Item[], compare: Compare<Item>) {
    this.items = new Array(first.length + second.length)
    this.#first = first
    this.#second = second
    this.#compare = compare
  }

  /** Returns true when the merge is complete. */
  step(slice: Slice): boolean {
    const first = this.#first
    const second = this.#second
    const { items } = this
    let i = this.#i
    let j = this.#j
    while (i + j < items.length && slice.shouldContinue()) {
      const takesFirst =
        j === second.length || (i < first.length && this.#compare(first[i] as Item, second[j] as Item) <= 0)
      items[i + j] = (takesFirst ? first[i++] : second[j++]) as Item
    }
    this.#i = i
    this.#j = j
    return i + j === items.length
  }
}

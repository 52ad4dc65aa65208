/**
 * Name directory: numbers the groups of a stream, or the consumers of a group. It is a dictionary whose payload is a
 * u48 number. A number is never used twice, so rows that await GC cannot be mistaken for those of a newer name.
 */
import type { Dictionary } from '../../../keyspace/collections/dictionary.ts'
import type { EntryForm } from '../../../keyspace/collections/entries.ts'
import {
  NestedCollection,
  type NestedHost,
  type NestedScope,
} from '../../../keyspace/collections/nested-collection.ts'
import { readU48, writeU48 } from '../../../keyspace/records.ts'
import type { Work } from '../../../state/work.ts'

const NUMBER_SIZE = 6
export const DIRECTORY_ENTRY: EntryForm = { end: (_entries, at) => at + NUMBER_SIZE }

export class NameDirectory {
  readonly #nested: NestedCollection
  readonly #names: Dictionary
  readonly #work: Work
  #isChanged = false

  constructor(host: NestedHost, scope: NestedScope) {
    this.#nested = new NestedCollection(host, scope, 'dictionary', false)
    this.#names = this.#nested.openDictionary(DIRECTORY_ENTRY)
    this.#work = host.work
  }

  get size(): number {
    return this.#nested.head.members
  }

  numberOf(name: Buffer): number | null {
    const payload = this.#names.get(name)
    return payload === null ? null : readU48(payload, 0)
  }

  /** All numbers, in no particular order. */
  numbers(): number[] {
    const numbers: number[] = []
    this.#work.objects(this.size)
    this.#names.each((entries, _nameAt, nameEnd) => numbers.push(readU48(entries, nameEnd)))
    return numbers
  }

  /** Adds a name that is not in the directory, and returns its number. */
  add(name: Buffer): number {
    const number = this.#nested.rows.takeNumber()
    this.set(name, number)
    return number
  }

  /** For a directory that lists numbers which another one has given out. */
  set(name: Buffer, number: number): void {
    const payload = Buffer.allocUnsafe(NUMBER_SIZE)
    writeU48(payload, 0, number)
    this.#names.set(name, payload)
    this.#isChanged = true
  }

  delete(name: Buffer): void {
    this.#names.delete(name)
    this.#isChanged = true
  }

  save(): void {
    if (!this.#isChanged) return
    this.#names.flush()
    this.#nested.save()
  }
}

/** Sorts in place by the bytes of the names, which is the order in which Redis lists groups and consumers. */
export function sortByName<T extends { readonly name: Buffer }>(work: Work, items: T[]): T[] {
  work.sort(
    items.length,
    items.reduce((sum, { name }) => sum + name.length, 0),
  )
  return items.sort((a, b) => a.name.compare(b.name))
}

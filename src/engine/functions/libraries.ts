/** What an engine keeps in memory about function libraries: their replicated totals, and a cache of the loaded ones. */
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import type { LoadedLibrary } from './loaded-library.ts'

/** In the order in which they are stored. */
const AMOUNTS = ['libraries', 'functions', 'codeBytes', 'heapBytes', 'runCost'] as const

/** What one library, or all of them, count toward the limits. */
export type LibraryUsage = Readonly<Record<(typeof AMOUNTS)[number], number>>

export const NO_LIBRARIES = usageOf(() => 0)

export function usageOf(amountOf: (name: keyof LibraryUsage) => number): LibraryUsage {
  return Object.fromEntries(AMOUNTS.map((name) => [name, amountOf(name)])) as LibraryUsage
}

export function writeUsage(writer: ByteWriter, usage: LibraryUsage): void {
  for (const name of AMOUNTS) writer.u64(usage[name])
}

export class Libraries {
  /** Includes the changes of the executing command. */
  totals = NO_LIBRARIES
  #committed = NO_LIBRARIES
  /**
   * The committed libraries that this node has loaded, by name. Loading is not charged, so a command that is undone or
   * attempted again must leave them here.
   */
  readonly #cache = new Map<string, LoadedLibrary>()
  /** The libraries that the executing command has stored, or removed (null). */
  readonly #staged = new Map<string, LoadedLibrary | null>()

  /** A stored library as the executing command sees it. `load` is called if this node has not loaded it yet. */
  get(name: string, load: () => LoadedLibrary): LoadedLibrary {
    const known = this.#staged.get(name) ?? this.#cache.get(name)
    if (known !== undefined) return known
    const library = load()
    this.#cache.set(name, library)
    return library
  }

  stage(name: string, library: LoadedLibrary | null): void {
    this.#staged.set(name, library)
  }

  commit(): void {
    this.#committed = this.totals
    if (this.#staged.size === 0) return
    for (const [name, library] of this.#staged) {
      if (library === null) this.#cache.delete(name)
      else this.#cache.set(name, library)
    }
    this.#staged.clear()
  }

  rollBack(): void {
    this.totals = this.#committed
    this.#staged.clear()
  }

  save(writer: ByteWriter): void {
    writeUsage(writer, this.#committed)
  }

  /** `reader` is null if the saved state predates functions. */
  load(reader: ByteReader | null): void {
    this.#committed = usageOf(() => reader?.u64() ?? 0)
    this.rollBack()
    this.#cache.clear()
  }
}

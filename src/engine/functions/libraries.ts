/** What an engine keeps in memory about function libraries: their replicated totals, and a cache of the loaded ones. */
import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'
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
  /** By name. It is not replicated state, and may hold the libraries of commands that were undone. */
  readonly #cache = new Map<string, LoadedLibrary>()
  #cacheBytes = 0

  cached(name: string, sha: string): LoadedLibrary | null {
    const library = this.#cache.get(name)
    return library?.sha === sha ? library : null
  }

  /** All stored libraries fit, so the cache overflows only with those of undone commands. */
  cache(library: LoadedLibrary): void {
    this.evict(library.name)
    if (
      this.#cacheBytes + library.heapBytes > limits.libraryMemoryBytes ||
      this.#cache.size >= limits.libraries
    )
      this.#evictAll()
    this.#cache.set(library.name, library)
    this.#cacheBytes += library.heapBytes
  }

  evict(name: string): void {
    this.#cacheBytes -= this.#cache.get(name)?.heapBytes ?? 0
    this.#cache.delete(name)
  }

  commit(): void {
    this.#committed = this.totals
  }

  rollBack(): void {
    this.totals = this.#committed
  }

  save(writer: ByteWriter): void {
    writeUsage(writer, this.#committed)
  }

  /** `reader` is null if the saved state predates functions. */
  load(reader: ByteReader | null): void {
    this.totals = usageOf(() => reader?.u64() ?? 0)
    this.commit()
    this.#evictAll()
  }

  #evictAll(): void {
    this.#cache.clear()
    this.#cacheBytes = 0
  }
}

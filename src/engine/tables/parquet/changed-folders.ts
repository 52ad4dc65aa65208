/**
 * Owners whose folders are to look different now, for the node that applied it: no part of the replicated state. A name
 * may stand here in vain.
 */

/** Beyond it, who looks after folders has to go through all. */
const OWNERS_MAX = 20_000

export class ChangedFolders {
  #owners = new Map<string, Set<string>>()
  #size = 0
  #losses = 0

  /** Grows when changes came that nobody was told of here: with a saved state, or too many of them. */
  get losses(): number {
    return this.#losses
  }

  /** `folder`: of all owners in the table. */
  add(folder: string, owner: string): void {
    const owners = this.#owners.get(folder) ?? new Set()
    this.#owners.set(folder, owners)
    if (owners.has(owner)) return
    owners.add(owner)
    if (++this.#size > OWNERS_MAX) this.lose()
  }

  has(folder: string): boolean {
    return this.#owners.has(folder)
  }

  /** By their folders. */
  take(): ReadonlyMap<string, ReadonlySet<string>> {
    const owners = this.#owners
    this.#owners = new Map()
    this.#size = 0
    return owners
  }

  lose(): void {
    this.take()
    this.#losses++
  }
}

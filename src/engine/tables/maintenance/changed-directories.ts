/**
 * Dirty set of the owners whose export directories need updating on this node. It is not replicated state, and it may
 * contain owners that need no work.
 */

/** Beyond this many owners, the set is dropped and all directories must be checked. */
const OWNERS_MAX = 20_000

export class ChangedDirectories {
  readonly #owners = new Map<string, Set<string>>()
  #size = 0
  #losses = 0

  /** Increases whenever changes were not tracked: after loading a saved state, or when there were too many. */
  get losses(): number {
    return this.#losses
  }

  /** `folder` is the directory template shared by all owners of the table. */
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

  /** Removes the owners of the selected directories from the set, and returns them. */
  take(isSelected: (folder: string) => boolean = () => true): ReadonlyMap<string, ReadonlySet<string>> {
    const taken = new Map([...this.#owners].filter(([folder]) => isSelected(folder)))
    for (const [folder, { size }] of taken) {
      this.#owners.delete(folder)
      this.#size -= size
    }
    return taken
  }

  lose(): void {
    this.take()
    this.#losses++
  }
}

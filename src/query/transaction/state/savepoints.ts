/** Savepoints: the earlier states of a transaction that it can return to, and the memory that only they keep. */

import type { WriteSet } from '../../../engine/write-plans/write-set.ts'
import type { SchemaDraft } from '../../../sql/ddl/schema-draft.ts'

interface VersionedState {
  readonly writeSet: WriteSet
  readonly draft: SchemaDraft
}

export interface SavedState<State> {
  state: State
  /** The holder's last command. */
  readonly command: number
  /** That of the write set when the savepoint was made. */
  readonly supersededBytes: number
  /** The memory of the records that only earlier savepoints keep. */
  earlierBytes: number
}

export class Savepoints<State extends VersionedState> {
  readonly #all: SavedState<State>[] = []

  get last(): State | undefined {
    return this.#all.at(-1)?.state
  }

  /** Oldest first. */
  get writeSets(): WriteSet[] {
    return this.#all.map(({ state }) => state.writeSet)
  }

  add(state: State, command: number): SavedState<State> {
    const { writeSet } = state
    const earlierBytes = keptUpTo(this.#all.at(-1), writeSet)
    const savepoint = { state, command, supersededBytes: writeSet.supersededBytes, earlierBytes }
    this.#all.push(savepoint)
    return savepoint
  }

  /** Forgets the savepoint and all later ones. */
  release(savepoint: SavedState<State>): void {
    const at = this.#all.lastIndexOf(savepoint)
    if (at >= 0) this.#all.length = at
  }

  releaseAfter(savepoint: SavedState<State>): void {
    this.#all.length = this.#all.lastIndexOf(savepoint) + 1
  }

  clear(): void {
    this.#all.length = 0
  }

  /** Replaces each write set with one that means the same, but may have fewer records. */
  shrink(smaller: (writeSet: WriteSet) => WriteSet): void {
    for (const [at, savepoint] of this.#all.entries()) {
      const writeSet = smaller(savepoint.state.writeSet)
      if (writeSet !== savepoint.state.writeSet) savepoint.state = { ...savepoint.state, writeSet }
      savepoint.earlierBytes = keptUpTo(this.#all[at - 1], writeSet, savepoint.supersededBytes)
    }
  }

  /** The memory that they need in addition to that of the current state. */
  bytesBesides({ writeSet, draft }: State): number {
    const oldest = this.#all[0]?.state
    if (oldest === undefined) return 0
    const copiesOf = (now: WriteSet | SchemaDraft, first: typeof now): number =>
      this.#all.length * Math.max(now.heldBytes, first.heldBytes)
    return (
      Math.min(copiesOf(writeSet, oldest.writeSet), keptUpTo(this.#all.at(-1), writeSet)) +
      Math.min(copiesOf(draft, oldest.draft), draft.supersededBytes - oldest.draft.supersededBytes)
    )
  }
}

/** A savepoint keeps what was replaced before the next version, but no more than it has of the changed tables. */
function keptUpTo(
  savepoint: SavedState<VersionedState> | undefined,
  next: WriteSet,
  supersededBytes: number = next.supersededBytes,
): number {
  if (savepoint === undefined) return 0
  const replacedBytes = Math.max(0, supersededBytes - savepoint.supersededBytes)
  return savepoint.earlierBytes + Math.min(savepoint.state.writeSet.bytesNotIn(next), replacedBytes)
}

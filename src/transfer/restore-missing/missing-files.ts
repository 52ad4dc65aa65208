/**
 * Restore of the files of rows. A file that the cluster still has keeps its reference. One that is gone is uploaded
 * again from the backup, and so gets a new id.
 */
import { type FileRef, storedFileIn } from '../../sql/types/file-ref.ts'
import type { MatchedColumn } from './matched-table.ts'
import type { OfflineNode } from './offline-node.ts'
import type { RowTexts } from './sql-link.ts'

/** How many new references are kept for later rows that share their files. */
const REMEMBERED_MAX = 50_000

/** The files that a row refers to. */
export interface RowFiles {
  /** The file id in each column that has one, by the index of the column. */
  readonly ids: ReadonlyMap<number, string>
  /** By id, which also names the part of the upload. */
  readonly files: ReadonlyMap<string, File>
}

export class MissingFiles {
  /** The indexes of the FILE columns. */
  readonly #columns: readonly number[]
  readonly #node: OfflineNode
  /** The new references, by the ids in the backup. */
  readonly #uploaded = new Map<string, string>()

  constructor(columns: readonly MatchedColumn[], node: OfflineNode) {
    this.#columns = columns.flatMap(({ column }, at) => (column.type.kind === 'file' ? [at] : []))
    this.#node = node
  }

  /** The row with the new references of the files that have been uploaded. */
  current(row: RowTexts): RowTexts {
    if (this.#uploaded.size === 0) return row
    const refs = this.#refsOf(row)
    return row.map((text, at) => this.#uploaded.get(refs.get(at)?.id ?? '') ?? text)
  }

  /** Reads the files of a row that have not been uploaded yet. */
  async of(row: RowTexts): Promise<RowFiles> {
    const [ids, files] = [new Map<number, string>(), new Map<string, File>()]
    for (const [at, ref] of this.#refsOf(row)) {
      if (this.#uploaded.has(ref.id)) continue
      const file =
        files.get(ref.id) ?? new File([...(await this.#node.chunks(ref))], ref.name, { type: ref.mime })
      // A reference from before files were stored has no chunks.
      if (file.size !== ref.size) continue
      ids.set(at, ref.id)
      files.set(ref.id, file)
    }
    return { ids, files }
  }

  /** `refs` are the new values of the columns in `ids`, in their order. */
  noteUploaded({ ids }: RowFiles, refs: readonly unknown[]): void {
    if (this.#uploaded.size >= REMEMBERED_MAX) this.#uploaded.clear()
    for (const [at, id] of [...ids.values()].entries()) this.#uploaded.set(id, `${refs[at]}`)
  }

  #refsOf(row: RowTexts): ReadonlyMap<number, FileRef> {
    return new Map(
      this.#columns.flatMap((at) => {
        const ref = storedFileIn(row[at] ?? '')
        return ref === null ? [] : [[at, ref] as const]
      }),
    )
  }
}

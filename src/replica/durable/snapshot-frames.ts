/**
 * The frames of a Raft snapshot transfer (json-frame.ts has the encoding). The receiver pulls: it sends `begin` to the
 * leader, gets the manifest and its list of files, requests the missing chunks one by one, and sends `end`. The
 * manifest or the chunk follows the JSON.
 */
import type { SnapshotFile } from '../../storage/lsm/types.ts'

export type SnapshotRequest =
  /** `index` is the lowest acceptable snapshot index. */
  | { readonly kind: 'begin'; readonly index: number }
  | {
      readonly kind: 'chunk'
      readonly transfer: number
      readonly name: string
      readonly offset: number
      /** The maximum chunk size. */
      readonly bytes: number
    }
  | { readonly kind: 'end'; readonly transfer: number; readonly ok: boolean }

export type SnapshotReply =
  | {
      readonly kind: 'manifest'
      readonly transfer: number
      readonly index: number
      readonly term: number
      readonly files: readonly SnapshotFile[]
    }
  | { readonly kind: 'chunk'; readonly transfer: number; readonly name: string; readonly offset: number }
  /** The transfer is not known (any more): begin again. */
  | { readonly kind: 'gone'; readonly transfer: number }
  /** The sender cannot read its files and sends nothing more. */
  | { readonly kind: 'failed'; readonly transfer: number }

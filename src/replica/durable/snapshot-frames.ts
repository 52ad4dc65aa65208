/**
 * What the frames of a snapshot transfer say (json-frame.ts has their form). The receiver pulls: it begins at the
 * leader, gets the manifest with its list of files, asks for the chunks it lacks one after the other, and ends. Behind
 * the JSON stands the manifest, or a chunk.
 */
import type { SnapshotFile } from '../../storage/store/types.ts'

export type SnapshotRequest =
  /** `index`: an older snapshot is of no use. Older receivers do not say it. */
  | { readonly kind: 'begin'; readonly index?: number }
  | {
      readonly kind: 'chunk'
      readonly transfer: number
      readonly name: string
      readonly offset: number
      /** How much is wanted at most. Older receivers do not say it, older senders do not look. */
      readonly bytes?: number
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
  /** The sender cannot read its files: nothing more comes from it. Receivers that do not know this wait in vain. */
  | { readonly kind: 'failed'; readonly transfer: number }

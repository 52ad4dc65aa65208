/**
 * ObjectStore seam: the prefix of an S3 bucket that the operator has set aside for Parquet exports. Names are relative
 * to that prefix. Every call ends within a bounded time, and no error contains credentials.
 */
import type { Callback } from './disk.ts'

export interface TaggedObject {
  readonly bytes: Buffer
  /** The ETag, which changes with the contents. */
  readonly tag: string
}

export interface ObjectStore {
  /** s3://BUCKET or s3://BUCKET/PREFIX. */
  readonly location: string
  /** The names of the objects and directories that are directly in a directory, unsorted. */
  list(folder: string, done: Callback<string[]>): void
  /** Null if there is no such object. */
  get(name: string, done: Callback<TaggedObject | null>): void
  put(name: string, bytes: Buffer, done: Callback): void
  /** Compare-and-swap. Fails with CONFLICT unless the object has this tag, or is absent if `tag` is null. */
  swap(name: string, tag: string | null, bytes: Buffer, done: Callback): void
  /** A missing object is not an error. */
  remove(name: string, done: Callback): void
}

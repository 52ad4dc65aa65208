/** FileRef: the value of a FILE column, which is JSON text in the form that KalamDB uses. */

export interface FileRef {
  readonly id: string
  /** KalamDB's subfolder. It has no meaning here. */
  readonly sub: string
  readonly name: string
  readonly size: number
  readonly mime: string
  /** In hexadecimal. */
  readonly sha256: string
}

export const FILE_SUBFOLDER = 'f0001'

/** The ids of stored files are random, and longer than any of KalamDB's, which have 64 bits. */
export const FILE_ID_DIGITS = 30
const STORED_ID = new RegExp(`^\\d{${FILE_ID_DIGITS}}$`)

/** Any other id is an external reference: text that describes a file which is kept elsewhere. */
export function isStoredFileId(id: string): boolean {
  return STORED_ID.test(id)
}

/** `text` must be a value of the type FILE. */
export function parseFileRef(text: string): FileRef {
  return JSON.parse(text) as FileRef
}

/** Equal references have the same text. */
export function fileRefText({ id, sub, name, size, mime, sha256 }: FileRef): string {
  return JSON.stringify({ id, sub, name, size, mime, sha256 })
}

/** The reference in a FILE cell; null if it is an external one. */
export function storedFileIn(text: string): FileRef | null {
  try {
    const ref = parseFileRef(text)
    return typeof ref.id === 'string' && isStoredFileId(ref.id) ? ref : null
  } catch {
    // Replicas call this for whatever a row holds, and must not fail on it.
    return null
  }
}

/**
 * File names in the store's directory. An SSTable is `<prefix>-<number>.tbl`. The prefix identifies the node that wrote
 * it, and that node never reuses a number, so a name means the same bytes on every node.
 */

export const MANIFEST_NAME = 'manifest'
export const MANIFEST_NEW_NAME = 'manifest.new'
const SSTABLE_SUFFIX = '.tbl'
/** The suffix of a file that is being received from another node. */
export const PART_SUFFIX = '.part'

export function sstableName(prefix: string, number: number): string {
  return `${prefix}-${number}${SSTABLE_SUFFIX}`
}

/** Whether the store may have created this file, and so may remove it at startup. */
export function isStoreFile(name: string): boolean {
  return (
    name === MANIFEST_NEW_NAME || name.endsWith(SSTABLE_SUFFIX) || name.endsWith(SSTABLE_SUFFIX + PART_SUFFIX)
  )
}

/** Names come from other nodes, so only plain SSTable names may be used in paths. */
export function isSSTableName(name: string): boolean {
  return /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,200}\.tbl$/.test(name)
}

/** The file number of an SSTable written by this node (even if it is being received), or 0. */
export function numberOf(name: string, prefix: string): number {
  if (!name.startsWith(`${prefix}-`)) return 0
  const number = Number.parseInt(name.slice(prefix.length + 1), 10)
  return Number.isSafeInteger(number) ? number : 0
}

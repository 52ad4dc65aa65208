/** Measures the disk space of SQL indexes by reading a node's SSTables. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { indexAt, tableAt } from '../../../sql/rows/storage-keys.ts'
import { MANIFEST_NAME } from '../../../storage/lsm/file-names.ts'
import { decodeManifest } from '../../../storage/lsm/manifest.ts'
import { decodeFooter, decodeMeta, FOOTER_SIZE } from '../../../storage/lsm/sstable-format.ts'

/**
 * The bytes of each indexed table's index entries, in the order in which the tables were created. Each block includes
 * its share of its file's Bloom filter and block index. The store must be flushed, and no compaction may be running.
 */
export function indexSizes(dataDirectory: string): number[] {
  const read = (name: string): Buffer => readFileSync(join(dataDirectory, 'store', name))
  const sizes = new Map<number, number>()
  for (const { info, lower } of decodeManifest(read(MANIFEST_NAME)).runs.flatMap((run) => run.tables)) {
    const { name, size, smallest } = info
    const file = read(name)
    const layout = decodeFooter(file.subarray(-FOOTER_SIZE), name, size)
    const { index } = decodeMeta(file.subarray(layout.filterOffset, layout.footerOffset), layout, name)
    for (let block = index.find(lower); block < index.count; block++) {
      const key = index.separator(block) || smallest
      if (indexAt(key) === null) continue
      const bytes = (index.blockSize(block) * size) / layout.filterOffset
      sizes.set(tableAt(key), (sizes.get(tableAt(key)) ?? 0) + bytes)
    }
  }
  return [...sizes].sort(([a], [b]) => a - b).map(([, bytes]) => bytes)
}

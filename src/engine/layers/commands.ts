/** The commands that stage and merge a layer. The commit between them is in commit-layer.ts. */

import { must } from '../../lib/assert.ts'
import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { RecordBlockCursor } from '../../lib/record-block.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, OK_REPLY } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { kindAt, kinds, tableAt } from '../../sql/rows/storage-keys.ts'
import { failedReply } from '../../sql/write-format/outcome.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { LAYERS_LEVEL } from '../history/versions.ts'
import { layerLock } from '../locks/lock-request.ts'
import { LAYERS_SESSION } from '../locks/lock-view.ts'
import { blockKey, blocksOf, finalBlock, LARGE_BLOCK_BYTES, LOG_KEYS, MESSAGE_KEYS } from './layer-format.ts'
import { mergeMessages } from './layer-messages.ts'
import type { CommittedLayer } from './layers.ts'

/**
 * L5: the arguments after the layer's id are the last key of a block, the block, and so on. It checks for itself
 * whether it needs disk space (L12).
 */
const stageLayer = internalCommand(86, 'internal|stagelayer', {
  syntax: 'layer:string [block:string]...',
  does: 'write',
  level: LAYERS_LEVEL,
  summary: 'Stores records that a large transaction has yet to commit.',
  execute: (context, [first, ...blocks]) => {
    const { layers, locks, rows } = context
    const refusal = context.growthRefused ? refusalOnLowDisk(context, blocks) : null
    if (refusal !== null) return refusal
    context.mayGrow = true
    const id = toByteString(first as Buffer)
    if (!locks.holds(layerLock(id, 'exclusive'))) return failedReply(new SqlFailure('LOCKS_LOST'), 0)
    for (let at = 0; at < blocks.length; at += 2)
      rows.put(blockKey(id, toByteString(blocks[at] as Buffer)), blocks[at + 1] as Buffer)
    layers.setStagedBlocks(id, layers.stagedBlocks(id) + blocks.length / 2)
    return OK_REPLY
  },
})

/** L9: it continues at the replicated cursor, so it does no harm if two leaders propose it. It cannot fail. */
const mergeLayer = internalCommand(87, 'internal|mergelayer', {
  syntax: 'layer:string',
  does: 'write',
  isNeverRefused: true,
  level: LAYERS_LEVEL,
  summary: 'Moves some records of a committed layer into their tables.',
  execute: (context, [id]) => {
    const layer = context.layers.merging.find((each) => each.id === toByteString(id as Buffer))
    if (layer !== undefined) mergeStep(context, layer)
    return OK_REPLY
  },
})

export const layerCommands = { stageLayer, mergeLayer }

export function mergeCommand({ id }: CommittedLayer): { readonly code: number; readonly args: Buffer[] } {
  return { code: mergeLayer.code, args: [fromByteString(id)] }
}

/** Deletions free space only after their merge, so those that are under way must be too small to fill the disks. */
function refusalOnLowDisk({ layers, engineLevel }: CommandContext, args: readonly Buffer[]): Buffer | null {
  const blocks = args.filter((_arg, at) => at % 2 === 1)
  const addsData = (block: Buffer, at: number): boolean => {
    const lastKey = toByteString(args[2 * at] as Buffer)
    const kind = lastKey < MESSAGE_KEYS ? kindAt(lastKey) : null
    if (kind !== kinds.row && kind !== kinds.index) return false
    for (const record = new RecordBlockCursor(block); record.next();) if (record.start >= 0) return true
    return false
  }
  if (engineLevel < RELEASE_19_LEVEL || blocks.some(addsData)) return errorCodeReply('DISK_FULL')
  // Only the number of stored blocks is known, so they count as being as large as these.
  const blockBytes = blocks.reduce((sum, { length }) => sum + length, 0) / blocks.length
  if ((layers.storedBlocks + blocks.length) * blockBytes <= limits.sqlLowDiskLayerBytes) return null
  const values = [`${limits.sqlLowDiskLayerBytes}`, `${limits.sqlChangedRows}`]
  return failedReply(new SqlFailure('LAYER_DISK_FULL', values), 0)
}

function mergeStep(context: CommandContext, layer: CommittedLayer): void {
  const { rows, tables, layers, lockTable } = context
  const { from, to } = blocksOf(layer.id)
  const found = rows.range(layer.cursor, to, limits.sqlMergeBlocks, LARGE_BLOCK_BYTES)
  const merged: Buffer[] = []
  let { cursor, mergedBlocks } = layer
  for (const { key, value } of found) {
    const isLarge = value.length >= LARGE_BLOCK_BYTES
    const block = isLarge ? must(rows.get(key), 'block of a layer') : value
    const lastKey: ByteString = key.slice(from.length)
    if (lastKey >= LOG_KEYS) context.replication.fill(layer.id, block)
    else if (lastKey >= MESSAGE_KEYS) mergeMessages(context, layer, block)
    // M8: in a shard, the table may have been dropped despite the layer's lock.
    else if (tables.definitions.tableById(tableAt(lastKey)) !== null) merged.push(finalBlock(layer, block))
    rows.put(key, null)
    cursor = `${key}\0`
    mergedBlocks++
    if (isLarge) break
  }
  rows.putAtCommit((put) => {
    for (const block of merged) put(block)
  })
  for (const { length } of merged) rows.wrote(length)
  const rest = found.length > 0 && mergedBlocks < layer.blocks ? [{ ...layer, cursor, mergedBlocks }] : []
  // L12: the next flush deletes the SSTables that a range tombstone covers. Otherwise the layer would need room twice.
  const parts = (blocks: number): number => Math.floor(blocks / limits.sqlFreedBlocks)
  if (parts(mergedBlocks) > (rest.length > 0 ? parts(layer.mergedBlocks) : 0))
    rows.dropRange({ from, to: cursor })
  layers.setMerging(layers.merging.flatMap((each) => (each === layer ? rest : each)))
  if (rest.length === 0)
    lockTable.end([must(lockTable.holder(LAYERS_SESSION, layer.firstSeq), 'holder of a layer')])
}

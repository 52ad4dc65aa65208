/** LayerStager (L5): packs records into blocks, and sends them to a layer in `stagelayer` commands. */

import { errorOfAnyResult } from '../../../api/command-error.ts'
import { layerCommands } from '../../../engine/layers/commands.ts'
import { PROVISIONAL_SEQ } from '../../../engine/layers/layer-format.ts'
import { type ByteString, fromByteString } from '../../../lib/bytes.ts'
import { RecordBatch } from '../../../lib/record-batch.ts'
import { limits } from '../../../protocol/limits.ts'
import type { Pauses } from '../../../sql/expression/pauses.ts'
import { checkCanceled, type TransactionWork, withoutEffect, writeUncommitted } from '../work.ts'

/** A command is sent once it has the bytes of this many blocks. Replicas only copy them. */
const COMMAND_BLOCKS = 64

/** Takes records in ascending order. No other stream of the layer may have keys between its first and its last. */
export class RecordStream {
  /** The current block. endRecord() must follow each record that is written to it. */
  readonly out = new RecordBatch()
  readonly #onBlock: (lastKey: ByteString, block: Buffer) => void

  constructor(onBlock: (lastKey: ByteString, block: Buffer) => void) {
    this.#onBlock = onBlock
  }

  add(key: ByteString, value: Buffer | null): void {
    this.out.add(key, value)
    this.endRecord()
  }

  endRecord(): void {
    if (this.out.size >= limits.sqlLayerBlockBytes) this.endBlock()
  }

  /** Must follow the last record. */
  endBlock(): void {
    const { out } = this
    if (out.count > 0) this.#onBlock(out.key(out.count - 1), Buffer.from(out.written))
    out.clear()
  }
}

export class LayerStager {
  readonly run: TransactionWork
  readonly id: ByteString
  blocks = 0
  seqCount = 0
  messageCount = 0
  logStreams = 0
  logBytes = 0
  /** The last key and the contents of each block that has not been sent. */
  #unsent: Buffer[] = []
  #unsentBytes = 0

  /** The transaction must have the layer's lock. */
  constructor(run: TransactionWork, id: ByteString) {
    this.run = run
    this.id = id
  }

  openStream(): RecordStream {
    return new RecordStream((lastKey, block) => this.addBlock(lastKey, block))
  }

  addBlock(lastKey: ByteString, block: Buffer): void {
    this.#unsent.push(fromByteString(lastKey), block)
    this.#unsentBytes += block.length
    this.blocks++
  }

  takeSeq(): number {
    return PROVISIONAL_SEQ + this.seqCount++
  }

  /** Must follow each batch of records. It gives other clients their turn, and throws if the statement is canceled. */
  *endBatch(): Pauses {
    const { progress } = this.run.call.transaction
    progress.phase = 'staging'
    progress.stagedRows = this.seqCount
    progress.stagedBlocks = this.blocks
    if (this.#unsentBytes >= COMMAND_BLOCKS * limits.sqlLayerBlockBytes) yield* this.flush()
    if (!this.run.host.scheduler.currentSlice.shouldContinue()) yield 'again'
    checkCanceled(this.run.call)
  }

  *flush(): Pauses {
    if (this.#unsent.length === 0) return
    const args = [fromByteString(this.id), ...this.#unsent]
    this.#unsent = []
    this.#unsentBytes = 0
    const command = { spec: layerCommands.stageLayer, database: 0, args }
    const error = errorOfAnyResult(yield* writeUncommitted(this.run, command))
    if (error !== null) throw withoutEffect(error)
  }
}

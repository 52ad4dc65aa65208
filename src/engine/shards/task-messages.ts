/**
 * Task messages (M12) and their encodings. Orders go from the meta group to all shards in catalog records (M7), and
 * answers return in outboxes (M13). Both therefore arrive exactly once and in order.
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { CommandContext } from '../context.ts'
import { readExportDirectory, writeExportDirectory } from '../tables/maintenance/codec.ts'
import type { ExportDirectory, TableJob } from '../tables/maintenance/definitions.ts'
import { END_STATES, type EndState } from '../tables/maintenance/job-steps.ts'
import { addToOutbox, OutboxKind } from './outbox.ts'
import { NO_CAUSE, readTaskId, type ShardTaskId, writeTaskId } from './task-list.ts'

export type TaskOrder =
  | { readonly kind: 'begin' | 'end'; readonly task: ShardTaskId }
  | { readonly kind: 'purge'; readonly owner: string }
  | { readonly kind: 'directory'; readonly directory: ExportDirectory }

export interface ShardTaskResult extends Pick<TableJob, 'message' | 'files' | 'rows' | 'node' | 'holders'> {
  readonly kind: 'result'
  readonly task: ShardTaskId
  readonly state: EndState
  readonly cause: Buffer
}

export type TaskAnswer =
  | ShardTaskResult
  /** Nothing is left of the account with this revision, or of its predecessors. */
  | { readonly kind: 'purged'; readonly name: string; readonly revision: number }
  /** A flush needs the table's export directory, and suggests `folder`. */
  | { readonly kind: 'directory'; readonly tableId: number; readonly folder: string }

/** The positions in these lists are part of the format. */
const ORDERS = ['begin', 'end', 'purge', 'directory'] as const
const ANSWERS = ['result', 'purged', 'directory'] as const

export function taskResult(task: ShardTaskId, state: EndState, message = ''): ShardTaskResult {
  return { kind: 'result', task, state, message, cause: NO_CAUSE, files: 0, rows: 0, node: '', holders: [] }
}

export function sendOrder({ catalog }: CommandContext, order: TaskOrder): void {
  const writer = new ByteWriter()
  writer.u8(ORDERS.indexOf(order.kind))
  if (order.kind === 'purge') writer.text(order.owner)
  else if (order.kind === 'directory') writeExportDirectory(writer, order.directory)
  else writeTaskId(writer, order.task)
  catalog.addTaskOrder(writer.finish())
}

export function decodeTaskOrder(bytes: Buffer): TaskOrder {
  const reader = new ByteReader(bytes)
  const kind = ORDERS[reader.u8()] as TaskOrder['kind']
  if (kind === 'purge') return { kind, owner: reader.text() }
  if (kind === 'directory') return { kind, directory: readExportDirectory(reader) }
  return { kind, task: readTaskId(reader) }
}

export function sendAnswer(context: CommandContext, answer: TaskAnswer): void {
  addToOutbox(context, OutboxKind.task, encodeTaskAnswer(answer))
}

export function encodeTaskAnswer(answer: TaskAnswer): Buffer {
  const writer = new ByteWriter()
  writer.u8(ANSWERS.indexOf(answer.kind))
  switch (answer.kind) {
    case 'purged':
      writer.text(answer.name)
      writer.u64(answer.revision)
      break
    case 'directory':
      writer.u32(answer.tableId)
      writer.text(answer.folder)
      break
    case 'result':
      writeTaskId(writer, answer.task)
      writer.u8(END_STATES.indexOf(answer.state))
      writer.text(answer.message)
      writer.bytes(answer.cause)
      writer.u64(answer.files)
      writer.u64(answer.rows)
      writer.text(answer.node)
      writer.list(answer.holders, (holder) => writer.text(holder))
  }
  return writer.finish()
}

export function decodeTaskAnswer(bytes: Buffer): TaskAnswer {
  const reader = new ByteReader(bytes)
  const kind = ANSWERS[reader.u8()] as TaskAnswer['kind']
  if (kind === 'purged') return { kind, name: reader.text(), revision: reader.u64() }
  if (kind === 'directory') return { kind, tableId: reader.u32(), folder: reader.text() }
  return {
    kind,
    task: readTaskId(reader),
    state: END_STATES[reader.u8()] as EndState,
    message: reader.text(),
    cause: Buffer.from(reader.bytes()),
    files: reader.u64(),
    rows: reader.u64(),
    node: reader.text(),
    holders: reader.list(() => reader.text()),
  }
}

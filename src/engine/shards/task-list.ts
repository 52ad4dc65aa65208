/**
 * Task list (M12): the work on sharded tables that the meta group has ordered. The meta group lists a task until it
 * ends, and a shard until it has sent its result. It is replicated state, which can be rolled back to commit() (R2).
 */

import type { ByteReader } from '../../lib/byte-reader.ts'
import type { ByteWriter } from '../../lib/byte-writer.ts'
import { UndoMap } from '../tables/maintenance/undo-map.ts'

/** The positions in this list are part of the format. */
const KINDS = ['backfill', 'flush', 'compact', 'cleanup'] as const

export interface ShardTaskId {
  /** A backfill does all the work that the table's definition asks for: validation, or the removal of an index. */
  readonly kind: (typeof KINDS)[number]
  readonly tableId: number
  /** The number of the record that began it. A table has at most one task of each kind. */
  readonly record: number
}

export interface ShardTask extends ShardTaskId {
  /** The export job that stands for the task in this group; 0 if there is none. */
  readonly job: number
  /** In the meta group: the shards whose results are missing. After a failure, none is needed. */
  readonly waiting: readonly number[]
  /** In the meta group: why a backfill has failed, and the error reply. Both are empty otherwise. */
  readonly problem: string
  readonly cause: Buffer
}

export const NO_CAUSE = Buffer.alloc(0)

export class ShardTaskList {
  readonly #tasks = new UndoMap<number, ShardTask>()
  /** M23: the tasks whose places others took before they had ended. Only a recovery causes that, so it is not saved. */
  readonly superseded: ShardTaskId[] = []

  /** In no particular order. */
  get all(): Iterable<ShardTask> {
    return this.#tasks.values()
  }

  of(tableId: number, kind: ShardTask['kind']): ShardTask | null {
    return this.#tasks.get(keyOf({ tableId, kind }))
  }

  /** Null if the task has ended, even if another has taken its place. */
  find({ tableId, kind, record }: ShardTaskId): ShardTask | null {
    const task = this.of(tableId, kind)
    return task?.record === record ? task : null
  }

  put(task: ShardTaskId & Partial<ShardTask>): void {
    const former = this.of(task.tableId, task.kind)
    if (former !== null && former.record !== task.record) this.superseded.push(former)
    this.#tasks.set(keyOf(task), { job: 0, waiting: [], problem: '', cause: NO_CAUSE, ...task })
  }

  delete(task: ShardTaskId): void {
    this.#tasks.delete(keyOf(task))
  }

  /** A restore forgets the export jobs of every group. Backfills continue. */
  forgetExports(): void {
    for (const task of [...this.all]) if (task.kind !== 'backfill') this.delete(task)
  }

  commit(): void {
    this.#tasks.commit()
  }

  rollBack(): void {
    this.#tasks.rollBack()
  }

  save(writer: ByteWriter): void {
    const sorted = [...this.all].sort((a, b) => keyOf(a) - keyOf(b))
    writer.list(sorted, (task) => {
      writeTaskId(writer, task)
      writer.u64(task.job)
      writer.list(task.waiting, (shard) => writer.u8(shard))
      writer.text(task.problem)
      writer.bytes(task.cause)
    })
  }

  load(reader: ByteReader): void {
    this.#tasks.clear()
    for (let left = reader.u32(); left > 0; left--) {
      this.put({
        ...readTaskId(reader),
        job: reader.u64(),
        waiting: reader.list(() => reader.u8()),
        problem: reader.text(),
        cause: Buffer.from(reader.bytes()),
      })
    }
  }
}

function keyOf({ tableId, kind }: Omit<ShardTaskId, 'record'>): number {
  return tableId * KINDS.length + KINDS.indexOf(kind)
}

export function writeTaskId(writer: ByteWriter, { kind, tableId, record }: ShardTaskId): void {
  writer.u8(KINDS.indexOf(kind))
  writer.u32(tableId)
  writer.u64(record)
}

export function readTaskId(reader: ByteReader): ShardTaskId {
  return { kind: KINDS[reader.u8()] as ShardTaskId['kind'], tableId: reader.u32(), record: reader.u64() }
}

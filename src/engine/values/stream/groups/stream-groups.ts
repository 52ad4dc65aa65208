/**
 * The consumer groups of one stream. They have a collection id of their own, which the stream's record names, because a
 * large trim moves the entries to a new id. Below it, each of these is a nested collection:
 *
 *   (no path)                     the directory of groups          directory.ts
 *   member g                      group g                          consumer-group.ts
 *   member g, directory 0         the directory of its consumers
 *   member g, directory 1         those with pending entries
 *   member g, member c            its consumer c                   consumer.ts
 *
 * Reading, acknowledging and claiming entries therefore do not write the stream's record, and XADD touches no group.
 */
import type { CommandContext } from '../../../context.ts'
import type { Collection } from '../../../keyspace/collections/collection.ts'
import type { CollectionHead } from '../../../keyspace/collections/head.ts'
import { innerScope, type NestedScope } from '../../../keyspace/collections/nested-collection.ts'
import { scheduleNestedRemoval } from '../../../keyspace/collections/removal-mark.ts'
import { RowKind } from '../../../keyspace/collections/row-keys.ts'
import { openStream } from '../entries.ts'
import { ConsumerGroup } from './consumer-group.ts'
import { NameDirectory, sortByName } from './directory.ts'

/** After add() or destroy(), save this and the stream's record. Each group that has changed is saved by itself. */
export class StreamGroups {
  readonly #context: CommandContext
  readonly #head: CollectionHead
  readonly #physicalDatabase: number
  #directory: NameDirectory | null = null

  /** `head` is that of a stream in the current database. */
  constructor(context: CommandContext, head: CollectionHead) {
    this.#context = context
    this.#head = head
    this.#physicalDatabase = context.databases.idOf(context.database)
  }

  get count(): number {
    return this.#head.groupsId === 0 ? 0 : this.#names.size
  }

  /** Each call opens the group again, so save it before the next. */
  find(name: Buffer): ConsumerGroup | null {
    const number = this.#head.groupsId === 0 ? null : this.#names.numberOf(name)
    return number === null ? null : this.#open(number, null)
  }

  /** All groups, by name. */
  all(): ConsumerGroup[] {
    if (this.#head.groupsId === 0) return []
    const groups: ConsumerGroup[] = []
    this.#context.rows.needEach(this.#names.numbers(), (number) => groups.push(this.#open(number, null)))
    return sortByName(this.#context.work, groups)
  }

  /** The stream must not have a group of that name. */
  add(name: Buffer): ConsumerGroup {
    if (this.#head.groupsId === 0) this.#head.groupsId = this.#context.collections.take()
    return this.#open(this.#names.add(name), name)
  }

  /** The collection GC removes the group's rows. With the last group, saving the record releases the id (C10). */
  destroy(group: ConsumerGroup): void {
    if (this.count === 1) {
      this.#head.groupsId = 0
      this.#directory = null
      return
    }
    this.#names.delete(group.name)
    scheduleNestedRemoval(this.#context.rows, group.scope, 'rows')
  }

  save(): void {
    this.#directory?.save()
  }

  get #scope(): NestedScope {
    return { physicalDatabase: this.#physicalDatabase, id: this.#head.groupsId, path: '' }
  }

  get #names(): NameDirectory {
    this.#directory ??= new NameDirectory(this.#context, this.#scope)
    return this.#directory
  }

  #open(number: number, newName: Buffer | null): ConsumerGroup {
    return new ConsumerGroup(this.#context, innerScope(this.#scope, RowKind.member, number), newName)
  }
}

export interface OpenedGroup {
  readonly stream: Collection
  readonly group: ConsumerGroup
}

/** The group of the stream at `key`, null if either is missing, or the error reply for a key of another type. */
export function openGroup(context: CommandContext, key: Buffer, name: Buffer): OpenedGroup | null | Buffer {
  const stream = openStream(context, key)
  if (stream === null || Buffer.isBuffer(stream)) return stream
  const group = new StreamGroups(context, stream.head).find(name)
  return group === null ? null : { stream, group }
}

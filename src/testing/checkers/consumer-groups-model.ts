/**
 * Linearizability model of consumer groups, as part of ordered-collections-model.ts. It has no clock, so claims must
 * have a minimum idle time of 0.
 */
import type { CollectionsReply } from './collections-model.ts'

/** A stream's ids and values as rows, or the rows of its groups: [group, last id] and [group, id, consumer]. */
type ModelRows = readonly (readonly string[])[]

const FAILED = 'ERR'

/** The number that orders an id. The workload's ids differ in their milliseconds. */
export function numberOf(id: string): number {
  return Number(id.split('-')[0])
}

/** `args` start with the group. Returns the new rows of all groups, and the reply. */
export function onGroups(
  entries: ModelRows,
  rows: ModelRows,
  name: string,
  [group = '', ...args]: readonly string[],
): [ModelRows, CollectionsReply] {
  const others = rows.filter(([one]) => one !== group)
  const last = rows.find((row) => row[0] === group && row.length === 2)?.[1]
  if (name === 'xgroup|create')
    return last === undefined ? [[...rows, [group, '0']].sort(), 'OK'] : [rows, FAILED]
  if (name === 'xgroup|destroy') return [others, last === undefined ? 0 : 1]
  if (last === undefined) return [rows, name === 'xack' ? 0 : FAILED]
  const model = new GroupModel(
    entries,
    last,
    rows.filter((row) => row[0] === group && row.length === 3),
  )
  const reply = model.run(name, args)
  const pending = [...model.owners].map((pair) => [group, ...pair])
  return [[...others, [group, model.last], ...pending].sort(), reply]
}

class GroupModel {
  last: string
  /** The consumer of each pending id. */
  readonly owners: Map<string, string>
  readonly #entries: ModelRows

  constructor(entries: ModelRows, last: string, pending: ModelRows) {
    this.#entries = entries
    this.last = last
    this.owners = new Map(pending.map(([, id = '', consumer = '']) => [id, consumer]))
  }

  run(name: string, args: readonly string[]): CollectionsReply {
    const [first = ''] = args
    switch (name) {
      case 'xgroup|setid':
        this.last = first
        return 'OK'
      case 'xgroup|delconsumer':
        return this.#release(this.#idsOf(first))
      case 'xack':
        return this.#release(args)
      case 'xreadgroup':
        return this.#read(first, args)
      case 'xclaim':
        return this.#claim(first, args.slice(2)).claimed
      case 'xautoclaim': {
        const ids = this.#idsOf(null).filter((id) => numberOf(id) >= numberOf(args[2] ?? ''))
        const count = Number(args[4])
        const { claimed, dropped } = this.#claim(first, ids.slice(0, count))
        return [ids[count] ?? '0-0', claimed, dropped]
      }
      default:
        return this.#summary()
    }
  }

  /** The arguments are those of XREADGROUP … COUNT count STREAMS key id, from the consumer on. */
  #read(consumer: string, [, , count, , key = '', after]: readonly string[]): CollectionsReply {
    if (after !== '>') {
      const ids = this.#idsOf(consumer).slice(0, Number(count))
      return [key, ids.map((id) => this.#entry(id) ?? [id, null])]
    }
    const found = this.#entries
      .filter(([id = '']) => numberOf(id) > numberOf(this.last))
      .slice(0, Number(count))
    for (const [id = ''] of found) {
      this.owners.set(id, consumer)
      this.last = id
    }
    return found.length === 0 ? null : [key, found]
  }

  #claim(consumer: string, ids: readonly string[]): { claimed: ModelRows; dropped: string[] } {
    const pending = ids.filter((id) => this.owners.has(id))
    for (const id of pending) this.owners.set(id, consumer)
    const dropped = pending.filter((id) => this.#entry(id) === undefined)
    this.#release(dropped)
    return { claimed: pending.map((id) => this.#entry(id)).filter((entry) => entry !== undefined), dropped }
  }

  #summary(): CollectionsReply {
    const ids = this.#idsOf(null)
    const consumers = [...new Set(this.owners.values())]
      .sort()
      .map((name) => [name, this.#idsOf(name).length])
    return [ids.length, ids[0] ?? null, ids.at(-1) ?? null, ids.length === 0 ? null : consumers]
  }

  #release(ids: readonly string[]): number {
    return ids.filter((id) => this.owners.delete(id)).length
  }

  #entry(id: string): readonly string[] | undefined {
    return this.#entries.find(([one]) => one === id)
  }

  /** The pending ids of one consumer, or with null of all, in order. */
  #idsOf(consumer: string | null): string[] {
    const ids = [...this.owners].filter(([, owner]) => (consumer ?? owner) === owner).map(([id]) => id)
    return ids.sort((a, b) => numberOf(a) - numberOf(b))
  }
}

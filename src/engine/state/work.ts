/**
 * C13: how many rows and entries of collections one command may look at or change, so that no command holds up every
 * replica for long. The numbers follow from the state and the command alone: all replicas refuse alike.
 */
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { WorkSize } from '../commands/command.ts'
import { CommandAborted } from './abort.ts'

const WAY_ON = 'nothing was changed: take smaller steps, or go through it with SCAN, HSCAN or SSCAN'

/** plain: a read by itself, which no other replica runs. */
export type WorkKind = 'plain' | 'command' | 'transaction'

/** The cluster's own commands, and DEL and its like, which leave rows for later, look at few. */
export function workOf({ work }: { readonly work: WorkSize }, writable: boolean): WorkKind {
  if (work === 'others') return 'transaction'
  return writable ? 'command' : 'plain'
}

/** Refuses what would hold too many members at once, plain reads too: a large collection does not fit into the heap. */
export function assureRoomFor(members: number): void {
  if (members > limits.gatheredMembers) throw new CommandAborted(tooMany(limits.gatheredMembers, 'members'))
}

export class Work {
  #rowsMax = Number.POSITIVE_INFINITY
  #entriesMax = Number.POSITIVE_INFINITY
  #rows = 0
  #entries = 0
  #lookupsMax = Number.POSITIVE_INFINITY
  /** Entries that were gone through or looked for since the command began. */
  lookups = 0

  /** A command begins. */
  begin(kind: WorkKind): void {
    this.#rows = 0
    this.#entries = 0
    this.#rowsMax = kind === 'transaction' ? limits.transactionRows : limits.commandRows
    if (kind === 'plain') this.#rowsMax = Number.POSITIVE_INFINITY
    this.#entriesMax = kind === 'plain' ? Number.POSITIVE_INFINITY : limits.commandEntries
    this.#lookupsMax = kind === 'plain' ? Number.POSITIVE_INFINITY : limits.commandLookups
    this.lookups = 0
  }

  /** One more command of a transaction or script: entries are counted for each. */
  next(): void {
    this.#entries = 0
  }

  rows(count: number): void {
    this.#rows += count
    if (this.#rows > this.#rowsMax) throw new CommandAborted(tooMany(this.#rowsMax, 'rows'))
  }

  look(entries: number): void {
    this.lookups += entries
    if (this.lookups > this.#lookupsMax) throw new CommandAborted(tooMany(this.#lookupsMax, 'entries'))
  }

  entries(count: number): void {
    this.expect(count)
    this.#entries += count
  }

  /** Refuses at once what will change so many more entries. */
  expect(entries: number): void {
    if (this.#entries + entries <= this.#entriesMax) return
    throw new CommandAborted(tooMany(this.#entriesMax, 'entries'))
  }
}

function tooMany(limit: number, what: string): Buffer {
  return errorCodeReply('TOO_LARGE', `more than ${limit} ${what} in one step; ${WAY_ON}`)
}

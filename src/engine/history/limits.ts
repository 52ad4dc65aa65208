/**
 * The limits on rows and entries that applied before the cost meter. A cluster below COST_METER_LEVEL, and the replay
 * of its log, must refuse exactly what those versions refused, so neither the numbers nor the texts may change.
 */
import { errorCodeReply } from '../../protocol/reply.ts'
import { CommandAborted } from '../state/abort.ts'

export const LEGACY_LIMITS = {
  /** Rows that a command reads or changes; the same for a transaction or script. */
  commandRows: 16_384,
  transactionRows: 65_536,
  /** Entries of collections that a command changes. */
  changedEntries: 65_536,
  /** Entries that a command, transaction or script visits or looks up. */
  visitedEntries: 4 * 1024 * 1024,
  /** Members that a command holds at once. */
  gatheredMembers: 262_144,
} as const

/** The limit on an entry's writes. It counts values only, also those that were replaced. */
export const LEGACY_ENTRY_BYTES = 256 * 1024 * 1024

const ADVICE = 'nothing was changed: take smaller steps, or go through it with SCAN, HSCAN or SSCAN'

/** 'plain' is a standalone read, which no other replica runs. */
export type WorkKind = 'plain' | 'command' | 'transaction'

export function workOf(runsCommands: boolean, writable: boolean): WorkKind {
  if (runsCommands) return 'transaction'
  return writable ? 'command' : 'plain'
}

export class LegacyLimits {
  readonly #kind: WorkKind
  #rows = 0
  #changed = 0
  visited = 0

  constructor(kind: WorkKind) {
    this.#kind = kind
  }

  /** Changed entries are counted separately for each command of a transaction or script. */
  nextCommand(): void {
    this.#changed = 0
  }

  rows(count: number): void {
    this.#rows += count
    const { commandRows, transactionRows } = LEGACY_LIMITS
    this.#check(this.#rows, this.#kind === 'transaction' ? transactionRows : commandRows, 'rows')
  }

  visit(entries: number): void {
    this.visited += entries
    this.#check(this.visited, LEGACY_LIMITS.visitedEntries, 'entries')
  }

  change(entries: number): void {
    this.expectChanges(entries)
    this.#changed += entries
  }

  expectChanges(entries: number): void {
    this.#check(this.#changed + entries, LEGACY_LIMITS.changedEntries, 'entries')
  }

  /** This limit applies to plain reads too. */
  gather(members: number): void {
    if (members > LEGACY_LIMITS.gatheredMembers) throw tooMany(LEGACY_LIMITS.gatheredMembers, 'members')
  }

  #check(count: number, limit: number, what: string): void {
    if (count > limit && this.#kind !== 'plain') throw tooMany(limit, what)
  }
}

function tooMany(limit: number, what: string): CommandAborted {
  return new CommandAborted(errorCodeReply('TOO_LARGE', `more than ${limit} ${what} in one step; ${ADVICE}`))
}

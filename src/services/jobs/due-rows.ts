/**
 * What lies in order of time and is to be removed when its time has come: keys, fields of hashes, leases, and what
 * owners have deleted in tables. The expirer goes through each; the engine judges each row once more where the command
 * applies.
 */
import { internalCommands } from '../../engine/commands/command-table.ts'
import { encodeDueFields } from '../../engine/keyspace/collections/field-expiry.ts'
import { fieldExpiryUntil } from '../../engine/keyspace/collections/row-keys.ts'
import type { KeyRange } from '../../engine/keyspace/keys.ts'
import { endedMost } from '../../engine/leases/commands.ts'
import { leaseEndsUntil, leaseOfEnd } from '../../engine/leases/lease.ts'
import { dueRange } from '../../engine/owners/due.ts'
import { wasFull } from '../../engine/owners/sweep.ts'
import type { Row } from '../../engine/state/store.ts'
import type { Engine } from '../../engine/types.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { OwnCommand } from '../../replica/clients/pending.ts'
import { type Catalogue, isOwned } from '../../sql/schema/definition.ts'

export interface DueRows {
  /** The rows that are due at `nowMs`. */
  range(nowMs: number): KeyRange
  /** Removes what they stand for; null when that is nothing. */
  command(rows: readonly Row[]): OwnCommand | null
  /** The command, whose reply this is, has left something that is due. */
  hasMore?(reply: Buffer): boolean
}

export function dueKeys(engine: Engine): DueRows {
  return {
    range: (nowMs) => engine.expiryRange(nowMs),
    command: (rows) => {
      const due = rows
        .map(({ key, value }) => engine.parseExpiryRow(key, value))
        .filter((one) => one !== null)
      return due.length === 0 ? null : engine.expireCommand(due)
    },
  }
}

/** `stampMs`, but null while no table has owners: then nobody looks for their work. */
export function whileOwned(
  { tables }: Pick<Engine, 'tables'>,
  stampMs: () => number | null,
): () => number | null {
  let known: Catalogue | null = null
  let isOwnedNow = false
  return () => {
    const { catalogue } = tables
    if (catalogue !== known) isOwnedNow = catalogue.tables.some(isOwned)
    known = catalogue
    return isOwnedNow ? stampMs() : null
  }
}

/** Rows of owners. */
export const dueOwners: DueRows = {
  range: dueRange,
  command: (rows) => ({
    code: internalCommands.sweep.code,
    args: rows.map(({ key }) => fromByteString(key)),
  }),
  hasMore: wasFull,
}

/** Fields of hashes. */
export const dueFields: DueRows = {
  range: fieldExpiryUntil,
  command: (rows) => ({ code: internalCommands.expireFields.code, args: encodeDueFields(rows) }),
}

/** Leases, with their keys. */
export const dueLeases: DueRows = {
  range: leaseEndsUntil,
  command: (rows) => ({
    code: internalCommands.endLeases.code,
    args: rows.map(({ key }) => Buffer.from(String(leaseOfEnd(key)))),
  }),
  hasMore: endedMost,
}

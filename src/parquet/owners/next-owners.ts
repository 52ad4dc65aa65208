/**
 * Finds the owners in a USER table whose files must be written, in batches and in name order. It reads lists that
 * writes maintain, so other owners are never visited.
 */

import type { ExportDirectory } from '../../engine/tables/maintenance/definitions.ts'
import {
  type OwnerCounts,
  type OwnerDirectory,
  OwnerRecords,
  ownerOfRecord,
  ownerPart,
  readCounts,
  readOwnerDirectory,
} from '../../engine/tables/maintenance/owner-records.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Callback } from '../../storage/disk.ts'
import type { PinnedState } from '../../storage/lsm/types.ts'
import { lookUp } from '../changed-rows.ts'

/** 'folder' lists the owners whose files have other columns than the table, or are to be merged. */
export type OwnerList = 'folder' | 'unwritten' | 'due'

export interface PendingOwner {
  readonly name: string
  /** The owner's key in the list. */
  readonly cursor: ByteString
  readonly folder: OwnerDirectory | null
  readonly counts: OwnerCounts
}

export interface NextOwners {
  readonly owners: readonly PendingOwner[]
  /** The key at which the list continues; null at its end. */
  readonly next: ByteString | null
}

export interface OwnerSearch {
  readonly pin: PinnedState
  readonly archive: ExportDirectory
  readonly list: OwnerList
  /** '' starts at the beginning. */
  readonly from: ByteString
  readonly limit: number
  readonly isCompaction: boolean
  readonly rewritesAll: boolean
}

function needsRewrite(
  { archive, isCompaction, rewritesAll }: OwnerSearch,
  folder: OwnerDirectory | null,
): boolean {
  return (
    folder !== null && (rewritesAll || folder.first < archive.first || (isCompaction && folder.files > 1))
  )
}

export function findOwners(search: OwnerSearch, done: Callback<NextOwners>): void {
  const { pin, archive, list, from, limit } = search
  const records = new OwnerRecords(archive.tableId)
  const range = records.range(list)
  const listKeys: ByteString[] = []
  let next: ByteString | null = null
  pin.scan(
    { from: from === '' ? range.from : from, to: range.to, reverse: false },
    ({ key, value }) => {
      if (list === 'folder' && !needsRewrite(search, readOwnerDirectory(value))) return true
      listKeys.push(key)
      if (listKeys.length < limit) return true
      next = `${key}\0`
      return false
    },
    (error) => {
      if (error !== null || listKeys.length === 0) return done(error, { owners: [], next: null })
      const names = listKeys.map(ownerOfRecord)
      const parts = names.map(ownerPart)
      const keys = [
        ...parts.map((part) => records.folder(part)),
        ...parts.map((part) => records.counts(part)),
      ]
      lookUp(pin, keys, (failure, values) => {
        if (failure !== null) return done(failure, undefined)
        const owners = names.map((name, i) => {
          const folder = readOwnerDirectory(values[i] ?? null)
          return {
            name,
            cursor: listKeys[i] as ByteString,
            folder,
            counts: readCounts(values[names.length + i] ?? null),
          }
        })
        done(null, { owners, next })
      })
    },
    'high',
  )
}

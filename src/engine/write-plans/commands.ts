/** Internal commands that change table rows. Frontends never build them: query/ turns statements into write plans. */

import { internalCommand } from '../commands/command.ts'
import {
  BULK_BUILD_LEVEL,
  BULK_LOAD_LEVEL,
  POSTGRES_LEVEL,
  SQL_LEVEL,
  TRAILERS_LEVEL,
  TRANSACTIONS_LEVEL,
} from '../history/versions.ts'
import { backfillRows } from './backfill.ts'
import { buildIndex } from './build-index.ts'
import { commitTransaction } from './commit.ts'
import { drawValues } from './draw.ts'
import { fillHidden } from './fill-hidden.ts'
import { reserveIds } from './reserve-ids.ts'
import { runWritePlans } from './run.ts'
import { stageRecords } from './stage.ts'
import { storeEntries } from './store-entries.ts'
import { removeTombstones } from './tombstone-gc.ts'

const changeRows = internalCommand(30, 'internal|changerows', {
  runsCommands: true,
  syntax: 'head:string [statement:string]...',
  does: 'grow',
  level: SQL_LEVEL,
  summary: 'Changes rows of tables.',
  execute: runWritePlans,
})

/** The same for write plans that only delete, which are still allowed when disk space is low (R6). */
const deleteRows = internalCommand(31, 'internal|deleterows', {
  runsCommands: true,
  syntax: 'head:string [statement:string]...',
  does: 'write',
  level: SQL_LEVEL,
  summary: 'Deletes rows of tables.',
  execute: runWritePlans,
})

/** It checks for itself whether it needs disk space (R6). */
const commit = internalCommand(61, 'internal|commit', {
  runsCommands: true,
  syntax: 'head:string [section:string]...',
  does: 'write',
  level: TRANSACTIONS_LEVEL,
  summary: 'Stores the changes of a transaction.',
  execute: commitTransaction,
})

const stage = internalCommand(70, 'internal|stage', {
  syntax: 'table:string count:string records:string [more:string]...',
  does: 'grow',
  level: BULK_LOAD_LEVEL,
  summary: 'Stores rows that a large transaction has yet to commit.',
  execute: stageRecords,
})

const reserve = internalCommand(33, 'internal|reserveids', {
  syntax: '[count:string]',
  does: 'write',
  level: SQL_LEVEL,
  summary: 'Reserves IDs for a node.',
  execute: reserveIds,
})

const draw = internalCommand(60, 'internal|draw', {
  syntax: 'draws:string [drafted:string]',
  does: 'write',
  level: POSTGRES_LEVEL,
  summary: 'Advances or sets sequences for a query.',
  execute: drawValues,
})

const backfillIndexes = internalCommand(34, 'internal|fillindexes', {
  syntax: 'table:string [key:string]...',
  does: 'write',
  level: SQL_LEVEL,
  summary: 'Backfills indexes and validates new constraints.',
  execute: backfillRows,
})

const build = internalCommand(68, 'internal|buildindex', {
  syntax: 'table:string [key:string]...',
  does: 'grow',
  level: TRANSACTIONS_LEVEL,
  summary: 'Stores the entries of an index that a transaction has yet to commit.',
  execute: buildIndex,
})

const store = internalCommand(74, 'internal|storeentries', {
  syntax: 'head:string entries:string',
  does: 'grow',
  level: BULK_BUILD_LEVEL,
  summary: 'Stores sorted entries of a new index.',
  execute: storeEntries,
})

const fill = internalCommand(75, 'internal|fillhidden', {
  syntax: 'rows:string',
  does: 'grow',
  level: TRAILERS_LEVEL,
  summary: 'Stores the values of new hidden columns in old rows.',
  execute: fillHidden,
})

const tombstoneGc = internalCommand(35, 'internal|forgetrows', {
  syntax: 'deletions:string',
  does: 'write',
  isNeverRefused: true,
  level: SQL_LEVEL,
  summary: 'Removes the tombstones of deleted rows.',
  execute: removeTombstones,
})

export const writePlanCommands = {
  reserveIds: reserve,
  draw,
  changeRows,
  deleteRows,
  commit,
  stage,
  backfillIndexes,
  buildIndex: build,
  storeEntries: store,
  fillHidden: fill,
  tombstoneGc,
}

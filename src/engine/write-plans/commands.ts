/** Internal commands that change table rows. Frontends never build them: query/ turns statements into write plans. */

import { internalCommand } from '../commands/command.ts'
import { SQL_LEVEL } from '../level.ts'
import { fillRows } from './fill.ts'
import { forgetDeletions } from './forget.ts'
import { reserveIds } from './reserve-ids.ts'
import { runPrograms } from './run.ts'

const changeRows = internalCommand(30, 'internal|changerows', {
  runsCommands: true,
  syntax: 'head:string [statement:string]...',
  does: 'grow',
  level: SQL_LEVEL,
  summary: 'Changes rows of tables.',
  execute: runPrograms,
})

/** The same for write plans that only delete, which are still allowed when disk space is low (R6). */
const deleteRows = internalCommand(31, 'internal|deleterows', {
  runsCommands: true,
  syntax: 'head:string [statement:string]...',
  does: 'write',
  level: SQL_LEVEL,
  summary: 'Deletes rows of tables.',
  execute: runPrograms,
})

const reserve = internalCommand(33, 'internal|reserveids', {
  syntax: '',
  does: 'write',
  level: SQL_LEVEL,
  summary: 'Gives ids to a node.',
  execute: reserveIds,
})

const fillIndexes = internalCommand(34, 'internal|fillindexes', {
  syntax: 'table:string [key:string]...',
  does: 'write',
  level: SQL_LEVEL,
  summary: 'Puts rows into indexes, and judges new constraints.',
  execute: fillRows,
})

const forgetRows = internalCommand(35, 'internal|forgetrows', {
  syntax: 'deletions:string',
  does: 'write',
  isNeverRefused: true,
  level: SQL_LEVEL,
  summary: 'Forgets deleted rows.',
  execute: forgetDeletions,
})

export const programCommands = { reserveIds: reserve, changeRows, deleteRows, fillIndexes, forgetRows }

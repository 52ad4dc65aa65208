/** OPEN, FETCH, MOVE and CLOSE in PL/pgSQL (F41). A cursor variable holds the name of a portal. */

import { notSupported, SqlFailure } from '../../../sql/errors/failure.ts'
import { detachedText } from '../../../sql/functions/characters.ts'
import type { ParsedStatement } from '../../../sql/parser/syntax.ts'
import type { PlFetch, PlOpening, PlVariable } from '../../../sql/plpgsql/syntax.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import { privilegeKey } from '../../privileges/holders.ts'
import { RowCursor } from '../../session/row-cursor.ts'
import type { Routine, RoutineRun } from '../routine-run.ts'
import { type Evaluator, rowTypeOf } from './evaluator.ts'

const REFCURSOR: SqlType = { kind: 'text', variant: 'refcursor' }
const INT: SqlType = { kind: 'int' }
/** The memory of a cursor, apart from its rows and texts. */
const CURSOR_BYTES = 1_024

export interface OpenedCursor {
  readonly name: string
  readonly cursor: RowCursor
  readonly bytes: number
}

/** The caller counts the memory of a cursor that `isForLoop`, because the loop can outlast the portal. */
export function* openCursor(
  evaluator: Evaluator,
  { cursor: variable, query, isScrollable }: PlOpening,
  isForLoop = false,
): Routine<OpenedCursor> {
  const { run, variables } = evaluator
  const { portals, executor } = run
  const given = nameIn(evaluator, variable)
  if (!given && variable.isConstant) throw new SqlFailure('CONSTANT_ASSIGNED', [variable.name])
  const name = given ? detachedText(given) : portals.newName()
  portals.makeRoom(name)
  const { columns, rows, bytes: rowBytes } = yield* evaluator.query(query, Number.POSITIVE_INFINITY)
  if (columns === null) throw new SqlFailure('NOT_A_CURSOR_QUERY')
  // A function in the query may have opened cursors too.
  portals.makeRoom(name)
  const text = query.kind === 'static' ? (query.sql.parsed as ParsedStatement).text : ''
  const bytes = CURSOR_BYTES + 2 * (name.length + text.length) + rowBytes
  const release = isForLoop ? () => {} : hold(run, bytes)
  const author = executor.routine?.definition.author
  const cursor = new RowCursor({
    text,
    columns,
    rows,
    isScrollable,
    author,
    privileges: privilegesOf(run),
    release,
  })
  cursor.isHoldable = isForLoop
  portals.add(name, cursor)
  if (!given) variables.set({ variable, field: null }, REFCURSOR, name)
  return { name, cursor, bytes }
}

/** Returns the function that releases the memory. The rows outlast the routine. */
function hold({ session, host, memory: own, shared }: RoutineRun, bytes: number): () => void {
  if (session.connection.portals() === null) {
    own.take(bytes, 'The cursor')
    shared.keptBytes += bytes
    return () => {
      shared.keptBytes -= bytes
      own.resize(Math.max(0, own.bytes - bytes), '')
    }
  }
  const memory = host.transactionMemory.open(session.principal)
  memory.take(bytes, 'The cursor')
  return () => memory.release()
}

export function* fetchRow(
  evaluator: Evaluator,
  { cursor: variable, direction, count, factor, targets }: PlFetch,
): Routine {
  const times =
    factor === null ? 1 : yield* evaluator.required(factor, INT, 'relative or absolute cursor position')
  const { cursor } = cursorIn(evaluator, variable)
  const rows = cursor.move({ direction, count: count * (times as number) })
  evaluator.run.slice.weigh?.(rows.length)
  evaluator.rowCount = rows.length
  evaluator.setFound(rows.length > 0)
  if (targets.length === 0) return
  const type = rowTypeOf(cursor, 'FETCH')
  yield* evaluator.conversions.finish(() => evaluator.variables.setRow(targets, type, rows[0]))
}

export function closeCursor(evaluator: Evaluator, variable: PlVariable): void {
  const { name, cursor } = cursorIn(evaluator, variable)
  if (cursor.isHoldable) throw new SqlFailure('CURSOR_IN_LOOP', [name])
  evaluator.run.portals.close(name)
}

function nameIn({ variables }: Evaluator, variable: PlVariable): string | null {
  const { type, value } = variables.get({ variable, field: null })
  if (type.kind === 'text' && type.variant === 'refcursor') return value as string | null
  throw new SqlFailure('ROUTINE_TYPE', [`variable "${variable.name}" must be of type cursor or refcursor`])
}

/** For a statement that changes the cursor. F26: no code can read what other code opened with other privileges. */
function cursorIn(evaluator: Evaluator, variable: PlVariable): Omit<OpenedCursor, 'bytes'> {
  const { run } = evaluator
  const name = nameIn(evaluator, variable)
  if (name === null) throw new SqlFailure('NULL_IN_ROUTINE', [`cursor variable "${variable.name}"`])
  const cursor = name === '' ? null : run.portals.get(name)
  if (cursor === null) throw new SqlFailure('UNKNOWN_CURSOR', [name])
  if (!(cursor instanceof RowCursor))
    throw notSupported('using a cursor of DECLARE in PL/pgSQL', 'open it with OPEN')
  const author = run.executor.routine?.definition.author
  if (
    author !== undefined &&
    author !== cursor.contents.author &&
    privilegesOf(run) !== cursor.contents.privileges
  )
    throw new SqlFailure('NOT_PERMITTED', [
      `use the cursor '${name}', which was opened with other privileges`,
    ])
  run.portals.noteChange(name)
  return { name, cursor }
}

function privilegesOf({ executor }: RoutineRun): string {
  const actor = executor.currentActor()
  if (actor === null) throw new SqlFailure('PRIVILEGES_CHANGED')
  return privilegeKey(actor)
}

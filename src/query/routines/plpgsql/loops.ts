/** The FOR and FOREACH loops of PL/pgSQL, as iterators that assign the loop's variables. */

import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { PlFor, PlReference } from '../../../sql/plpgsql/syntax.ts'
import { countOfShape, dimensionsOf, withShape } from '../../../sql/types/array-shape.ts'
import { postgresTypeText } from '../../../sql/types/postgres/builtin-types.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import { contentBytesOf, type Value } from '../../../sql/types/value.ts'
import type { Routine } from '../routine-run.ts'
import { openCursor } from './cursors.ts'
import { type Evaluator, rowTypeOf } from './evaluator.ts'
import { ANY_RECORD } from './variables.ts'

const INT: SqlType = { kind: 'int' }

export interface Iterations {
  readonly count: number
  /** The memory of what the loop goes through. */
  readonly bytes: number
  readonly assign: (index: number) => void
  /** Called when the loop is left, in whatever way. */
  readonly end?: () => void
}

type LoopOf<Kind> = Extract<PlFor, { kind: Kind }>

export function iterationsOf(evaluator: Evaluator, loop: PlFor): Routine<Iterations> {
  if (loop.kind === 'for range') return overRange(evaluator, loop)
  if (loop.kind === 'for cursor') return overCursor(evaluator, loop)
  return loop.kind === 'foreach' ? overArray(evaluator, loop) : overRows(evaluator, loop)
}

function* overRange(evaluator: Evaluator, loop: LoopOf<'for range'>): Routine<Iterations> {
  const { variables } = evaluator
  const { variable, isReverse } = loop
  const from = (yield* evaluator.required(loop.from, INT, 'lower bound of FOR loop')) as number
  const to = (yield* evaluator.required(loop.to, INT, 'upper bound of FOR loop')) as number
  const size =
    loop.step === null ? 1 : ((yield* evaluator.required(loop.step, INT, 'BY value of FOR loop')) as number)
  if (size <= 0) throw new SqlFailure('LOOP_STEP')
  const step = isReverse ? -size : size
  const count = Math.floor((to - from) / step) + 1
  const target = { variable, field: null }
  variables.declare(variable, INT, from)
  return { count, bytes: 0, assign: (index) => variables.set(target, INT, from + index * step) }
}

function* overArray(evaluator: Evaluator, { array, targets, slice }: LoopOf<'foreach'>): Routine<Iterations> {
  const items = (yield* evaluator.value(array)) as readonly Value[] | null
  const { type, variables } = evaluator
  const invalid = (message: string): SqlFailure => new SqlFailure('ROUTINE_TYPE', [message])
  if (items === null) throw new SqlFailure('NULL_IN_ROUTINE', ['FOREACH expression'])
  if (type.kind !== 'array')
    throw invalid(`FOREACH expression must yield an array, not type ${postgresTypeText(type)}`)
  const shape = dimensionsOf(items)
  if (slice > shape.length)
    throw new SqlFailure('ARRAY_SUBSCRIPT', [
      `slice dimension (${slice}) is out of the valid range 0..${shape.length}`,
    ])
  const first = targets[0] as PlReference
  const takesArray = targets.length === 1 && variables.declaredType(first).kind === 'array'
  if (takesArray && slice === 0) throw invalid('FOREACH loop variable must not be of an array type')
  if (!takesArray && slice > 0) throw invalid('FOREACH ... SLICE loop variable must be of an array type')
  const { element } = type
  const inner = shape.slice(shape.length - slice)
  const size = countOfShape(inner)
  const assign = (index: number): void => {
    const item = items[index] ?? null
    if (takesArray)
      variables.set(first, type, withShape(items.slice(index * size, (index + 1) * size), inner))
    else if (targets.length === 1) variables.set(first, element, item)
    else if (element.kind === 'record') variables.setRow(targets, element, (item ?? []) as readonly Value[])
    else throw invalid('cannot assign non-composite value to a row variable')
  }
  return { count: items.length / size, bytes: contentBytesOf(items), assign }
}

/** F5: the rows are read beforehand, so the body may change or drop what they come from. */
function* overRows(evaluator: Evaluator, { query, targets }: LoopOf<'for rows'>): Routine<Iterations> {
  const result = yield* evaluator.query(query, Number.POSITIVE_INFINITY)
  const { rows, bytes } = result
  const type = rowTypeOf(result, 'FOR')
  const assign = (index: number): void => evaluator.variables.setRow(targets, type, rows[index])
  if (rows.length === 0) yield* evaluator.conversions.finish(() => assign(0))
  return { count: rows.length, bytes, assign }
}

/** F41: the body may move the cursor, so the number of iterations is known only one step ahead. */
function* overCursor(evaluator: Evaluator, loop: LoopOf<'for cursor'>): Routine<Iterations> {
  const { variables, run } = evaluator
  const { name, cursor, bytes } = yield* openCursor(evaluator, loop, true)
  const type = rowTypeOf(cursor, 'FOR')
  let done = 0
  variables.declare(loop.variable, ANY_RECORD, null)
  return {
    bytes,
    get count() {
      return done + Number(cursor.hasNext)
    },
    assign: () => {
      variables.set(
        { variable: loop.variable, field: null },
        type,
        cursor.move({ direction: 'forward', count: 1 })[0] ?? null,
      )
      done++
    },
    end: () => {
      if (run.portals.get(name) === cursor) run.portals.close(name)
    },
  }
}

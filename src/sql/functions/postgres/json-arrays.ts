/** The conversion of nested JSON arrays to the dimensions of an SQL array. */

import { SqlFailure } from '../../errors/failure.ts'
import {
  type ArrayShape,
  checkDimensionCount,
  checkShapesAllowed,
  compareShapes,
  type ShapeSource,
} from '../../types/array-shape.ts'
import { checkElements } from '../../types/postgres/array-text.ts'
import { shortened } from '../../types/value.ts'
import { type JsonSpan, jsonKind, membersOf } from '../json-text.ts'

/**
 * Visits the elements and returns the shape. As in PostgreSQL, the first element determines the number of dimensions,
 * and arrays that lie deeper are elements. Throws SqlFailure.
 */
export function visitJsonArray(
  text: string,
  array: JsonSpan,
  source: ShapeSource,
  visit: (element: JsonSpan) => void,
): ArrayShape {
  let dimensions = 0
  const malformed = (): SqlFailure =>
    new SqlFailure('MALFORMED_LITERAL', ['array', shortened(text.slice(array.start, array.end))])
  const read = (list: JsonSpan, depth: number): ArrayShape => {
    checkDimensionCount(depth)
    let length = 0
    let inner: ArrayShape | undefined
    for (const member of membersOf(text, list)) {
      checkElements(++length)
      const isArray = jsonKind(text, member) === 'array'
      if (dimensions === 0 && !isArray) dimensions = depth
      if (depth === dimensions) {
        visit(member)
        continue
      }
      checkShapesAllowed(source)
      if (!isArray) throw malformed()
      const shape = read(member, depth + 1)
      if (inner !== undefined && compareShapes(shape, inner) !== 0) throw malformed()
      inner = shape
    }
    dimensions ||= depth
    return [length, ...(inner ?? [])]
  }
  return read(array, 1)
}

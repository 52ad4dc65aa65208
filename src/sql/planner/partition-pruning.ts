/**
 * Partition pruning (F23) by the conditions on the first key column. The planner prunes with the values that it may
 * assume, and each run of the scan prunes again with all values, such as now() and the columns of an outer row.
 */

import { NULL_SLOT, type PartitionMap, type SlotRange } from '../binder/partition-map.ts'
import type { Expression } from '../expression/expression.ts'
import { elementOf } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { allBounds, type ColumnConstraints, IS_NULL } from './constraints.ts'
import type { ValueTest } from './index-matching.ts'

export type KeyConstraint = ReturnType<ColumnConstraints['get']>

/** Returns the slots of a value or of the elements of an array, or null if they are unknown. */
type SlotsOf = (value: Expression) => readonly number[] | null

/** Each assumed value is tested whenever the cached plan is used. */
const MAX_ASSUMED_POINTS = 16

/** NULL equals nothing, so it has no slot here. */
function slotsOfValue(map: PartitionMap, { type }: Expression, value: Value): readonly number[] {
  const values = type.kind === 'array' ? ((value ?? []) as readonly Value[]).flat(6) : [value]
  return [...new Set(values.filter((one) => one !== null).map((one) => map.slotOf(one as Value)))]
}

function allowedSlots(map: PartitionMap, constraint: KeyConstraint, slotsOf: SlotsOf): readonly SlotRange[] {
  let [first, last] = [constraint?.isNotNull ? 0 : NULL_SLOT, map.lastSlot]
  for (const end of ['low', 'high'] as const) {
    for (const { value, isIncluded, isPattern } of allBounds(constraint?.[end])) {
      const slots = isPattern || !map.isOrdered ? null : slotsOf(value)
      if (slots === null) continue
      const [slot] = slots
      if (slot === undefined) return []
      // An odd slot has no other value.
      const excluded = isIncluded ? 0 : slot % 2
      if (end === 'low') first = Math.max(first, slot + excluded)
      else last = Math.min(last, slot - excluded)
    }
  }
  if (!constraint?.points) return [[first, last]]
  const points = [...new Set(constraint.points)].map((point) =>
    point === IS_NULL ? [NULL_SLOT] : map.hasSlotsFor(elementOf(point.type)) ? slotsOf(point) : null,
  )
  if (points.includes(null)) return [[first, last]]
  return points
    .flatMap((slots) => slots ?? [])
    .flatMap((slot) => (slot < first || slot > last ? [] : [[slot, slot]]))
}

/** The plan then serves only values in the same slots as the present ones. */
export function plannedSlots(
  map: PartitionMap,
  constraint: KeyConstraint,
  holds: ValueTest,
): readonly SlotRange[] {
  const isShort = new Set(constraint?.points).size <= MAX_ASSUMED_POINTS
  return allowedSlots(map, isShort ? constraint : constraint && { ...constraint, points: null }, (part) => {
    let planned: readonly number[] | null = null
    const isKnown = holds(part, (value) => {
      const slots = slotsOfValue(map, part, value).toSorted((a, b) => a - b)
      planned ??= slots
      return `${slots}` === `${planned}`
    })
    return isKnown ? planned : null
  })
}

export function slotsOfRun(
  map: PartitionMap,
  constraint: KeyConstraint,
  values: readonly Value[],
): readonly SlotRange[] {
  return allowedSlots(map, constraint, (part) => {
    if (part.kind === 'constant') return slotsOfValue(map, part, part.value)
    return part.kind === 'value' ? slotsOfValue(map, part, values[part.index] as Value) : null
  })
}

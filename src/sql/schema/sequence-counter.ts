/** Sequence counters (P6): the state of a sequence, and how statements change it. Replicas and gateways share this. */

import { SqlFailure } from '../errors/failure.ts'
import type { SequenceCounter } from '../expression/sequence-access.ts'
import type { Integer } from '../types/value.ts'
import type { Definitions } from './definition.ts'
import type { SequenceDefinition } from './objects.ts'

/** F27: the OID may be that of any object in any database, so the error shows a name only if `isVisible` allows it. */
export function sequenceOf(
  definitions: Definitions,
  oid: number,
  isVisible?: () => boolean,
): SequenceDefinition {
  const found = definitions.objectByOid(oid) ?? definitions.tableByOid(oid)
  if (found?.kind === 'sequence') return found
  if (found === null) throw new SqlFailure('NO_SUCH_RELATION', [`${oid}`])
  throw new SqlFailure('WRONG_OBJECT_KIND', [isVisible?.() ? found.name : `${oid}`, 'a sequence', ''])
}

/** The counter after one more value is drawn, or null if the sequence has none left. */
export function advanced(
  { increment, min, max, isCyclic }: SequenceDefinition,
  { value, isCalled }: SequenceCounter,
): SequenceCounter | null {
  const next = isCalled ? value + increment : value
  if (next >= min && next <= max) return { value: next, isCalled: true }
  return isCyclic ? { value: increment > 0n ? min : max, isCalled: true } : null
}

/** The counter once it has been replaced, or has advanced by `count` values or to its end. */
export function afterDraw(
  sequence: SequenceDefinition,
  start: SequenceCounter,
  { replacement, count }: { readonly replacement: SequenceCounter | null; readonly count: number },
): SequenceCounter {
  let counter = replacement ?? start
  for (let left = count; left > 0; left--) counter = advanced(sequence, counter) ?? counter
  return counter
}

export function exhausted({ name, increment, min, max }: SequenceDefinition): SqlFailure {
  const values = increment > 0n ? ['maximum', name, `${max}`] : ['minimum', name, `${min}`]
  return new SqlFailure('SEQUENCE_EXHAUSTED', values)
}

export function isSameCounter(a: SequenceCounter, b: SequenceCounter | undefined): boolean {
  return a.value === b?.value && a.isCalled === b.isCalled
}

/** Records a value as the most recently drawn one. */
export function noteDrawn(drawn: Map<number, Integer>, oid: number, value: Integer): void {
  // Deleting moves it to the end, but also makes a small map reallocate its table.
  if (drawn.size > 1) drawn.delete(oid)
  drawn.set(oid, value)
}

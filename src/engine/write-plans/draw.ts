/** Drawing from sequences at apply (P6): for write plans, and for queries through the `draw` command. */

import type { SequenceAccess } from '../../sql/expression/sequence-access.ts'
import { decodeObject, encodeObject } from '../../sql/schema/object-codec.ts'
import type { SequenceDefinition } from '../../sql/schema/objects.ts'
import {
  advanced,
  afterDraw,
  exhausted,
  isSameCounter,
  noteDrawn,
  sequenceOf,
} from '../../sql/schema/sequence-counter.ts'
import { integerOf } from '../../sql/types/integer.ts'
import type { Integer } from '../../sql/types/value.ts'
import { decodeDraws, encodeDrawReply } from '../../sql/write-plan/draw-request.ts'
import { PLAN_AGAIN } from '../../sql/write-plan/outcome.ts'
import type { CommandContext } from '../context.ts'
import type { Tables } from '../tables/tables.ts'

/** Meter charges. */
const SEQUENCE_COST = 5_000
const VALUE_COST = 150

/** A plan that fails is rolled back with its counters, so it draws nothing. */
export class WritePlanSequences implements SequenceAccess {
  readonly #tables: Tables
  readonly drawn = new Map<number, Integer>()

  constructor(tables: Tables) {
    this.#tables = tables
  }

  next(oid: number): Integer {
    const { catalogue, sequences } = this.#tables
    const sequence = sequenceOf(catalogue, oid)
    const counter = advanced(sequence, sequences.counterOf(sequence))
    if (counter === null) throw exhausted(sequence)
    sequences.put(sequence, counter)
    const value = integerOf(counter.value)
    noteDrawn(this.drawn, oid, value)
    return value
  }
}

/** With `drafted`, the sender's transaction has altered a sequence, and its own definitions count (P21). */
export function drawValues(context: CommandContext, [request, drafted]: readonly Buffer[]): Buffer {
  const { catalogue, sequences } = context.tables
  const draws = decodeDraws(request as Buffer)
  const definitions: SequenceDefinition[] = []
  for (const { oid, definition, count } of draws) {
    context.meter.charge(SEQUENCE_COST + VALUE_COST * count)
    const stored = catalogue.objectByOid(oid)
    const sequence = drafted === undefined ? stored : decodeObject(definition)
    if (stored?.kind !== 'sequence' || sequence?.kind !== 'sequence') return PLAN_AGAIN
    if (stored.restarts !== sequence.restarts || !encodeObject(sequence).equals(definition)) return PLAN_AGAIN
    definitions.push(sequence)
  }
  const counters = definitions.map((sequence) => sequences.counterOf(sequence))
  const isApplied = draws.every(
    ({ expected }, at) => expected === null || isSameCounter(expected, counters[at]),
  )
  for (const [at, { replacement, count }] of isApplied ? draws.entries() : []) {
    if (replacement === null && count === 0) continue
    const sequence = definitions[at] as SequenceDefinition
    sequences.put(sequence, afterDraw(sequence, sequences.counterOf(sequence), { replacement, count }))
    context.touch()
  }
  return encodeDrawReply({ isApplied, counters })
}

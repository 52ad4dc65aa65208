/** Drawing from sequences at apply (P6): for write plans, and for queries through the `draw` command. */

import type { SequenceAccess, SequenceCounter } from '../../sql/expression/sequence-access.ts'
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
import {
  changesCounter,
  decodeDraws,
  encodeDrawReply,
  type SequenceDraw,
} from '../../sql/write-format/draw-request.ts'
import { PLAN_AGAIN } from '../../sql/write-format/outcome.ts'
import type { CommandContext } from '../context.ts'
import { FIXES_18_LEVEL, SEQUENCE_LOCKS_LEVEL } from '../history/versions.ts'
import { objectLock } from '../locks/lock-request.ts'
import { checkMetaGroup } from '../shards/own-rows.ts'

/** Meter charges. */
const SEQUENCE_COST = 5_000
const VALUE_COST = 150

/** A plan that fails is rolled back with its counters, so it draws nothing. */
export class WritePlanSequences implements SequenceAccess {
  readonly #context: CommandContext
  readonly drawn = new Map<number, Integer>()

  constructor(context: CommandContext) {
    this.#context = context
  }

  readonly #showsNames = (): boolean => this.#context.engineLevel < FIXES_18_LEVEL

  next(oid: number): Integer {
    const { definitions, sequences } = this.#context.tables
    checkMetaGroup(this.#context.sharding, 'sequences')
    if (!this.drawn.has(oid)) requireLock(this.#context, oid)
    const sequence = sequenceOf(definitions, oid, this.#showsNames)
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
  return applyDraws(context, decodeDraws(request as Buffer), drafted !== undefined)
}

/** Whether each sequence has the definition and the counter that its draw expects. */
export function areAsExpected({ tables }: CommandContext, draws: readonly SequenceDraw[]): boolean {
  return draws.every(({ oid, definition, expected }) => {
    const sequence = tables.definitions.objectByOid(oid)
    if (sequence?.kind !== 'sequence' || !encodeObject(sequence).equals(definition)) return false
    return expected !== null && isSameCounter(expected, tables.sequences.counterOf(sequence))
  })
}

export function applyDraws(
  context: CommandContext,
  draws: readonly SequenceDraw[],
  isDrafted: boolean,
): Buffer {
  const { definitions, sequences } = context.tables
  checkMetaGroup(context.sharding, 'sequences')
  for (const { oid } of draws.filter(changesCounter)) requireLock(context, oid)
  const drawnFrom: SequenceDefinition[] = []
  for (const { oid, definition, count } of draws) {
    context.meter.charge(SEQUENCE_COST + VALUE_COST * count)
    const stored = definitions.objectByOid(oid)
    const sequence = isDrafted ? decodeObject(definition) : stored
    if (stored?.kind !== 'sequence' || sequence?.kind !== 'sequence') return PLAN_AGAIN
    if (stored.restarts !== sequence.restarts || !encodeObject(sequence).equals(definition)) return PLAN_AGAIN
    drawnFrom.push(sequence)
  }
  const counters = drawnFrom.map((sequence) => sequences.counterOf(sequence))
  const isApplied = draws.every(({ expected }, at) => expected === null || isCurrent(expected, counters[at]))
  for (const [at, { replacement, count }] of isApplied ? draws.entries() : []) {
    if (!changesCounter({ replacement, count })) continue
    const sequence = drawnFrom[at] as SequenceDefinition
    const counter = afterDraw(sequence, sequences.counterOf(sequence), { replacement, count })
    sequences.put(sequence, counter, replacement !== null && context.engineLevel >= SEQUENCE_LOCKS_LEVEL)
    context.touch()
  }
  return encodeDrawReply({ isApplied, counters })
}

function isCurrent(expected: SequenceCounter, stored: SequenceCounter | undefined): boolean {
  const { generation } = expected
  return (
    isSameCounter(expected, stored) && (generation === undefined || generation === (stored?.generation ?? 0))
  )
}

/** P14: a transaction that has altered the sequence counts at its gateway node, and its commit replaces the counter. */
function requireLock({ locks, engineLevel }: CommandContext, oid: number): void {
  if (locks.isChecking && engineLevel >= SEQUENCE_LOCKS_LEVEL) locks.require(objectLock(oid, 'shared'))
}

/** The functions of replication slots and of logical messages (D5). They run only on the gateway node. */

import { notSupported, SqlFailure } from '../../errors/failure.ts'
import type { ReplicationAccess, SlotChanges } from '../../expression/replication-access.ts'
import { type Pauses, Suspension, type Waiter, waiting } from '../../expression/suspension.ts'
import { lsnOf, lsnPosition } from '../../types/kinds/lsn.ts'
import type { Integer, Value } from '../../types/value.ts'
import { declaredType, define, type FunctionSignature, type SqlFunction, signature } from '../function.ts'
import { defineSet, type SetFunction, type SetRows } from '../set-function.ts'
import type { FunctionSet } from './function-set.ts'

export const EMIT_MESSAGE = 'pg_logical_emit_message'

function accessOf({ frame }: Waiter, name: string): ReplicationAccess {
  const { replication } = frame.context
  if (replication === undefined) throw notSupported(`${name}() in this statement`, 'call it in a SELECT')
  return replication
}

function returning(parameters: string, columns: Readonly<Record<string, string>>): FunctionSignature[] {
  const fields = Object.entries(columns).map(([name, type]) => ({ name, type: declaredType(type) }))
  return [signature(`${parameters} -> record`, () => ({ kind: 'record', fields }))]
}

/** It is strict. */
function waitingFunction(
  number: number,
  name: string,
  signatures: string | readonly FunctionSignature[],
  run: (access: ReplicationAccess, ...args: never[]) => Pauses<Value>,
): SqlFunction {
  return define(
    number,
    name,
    signatures,
    (_call, args) =>
      waiting(name, args, function* (waiter, values) {
        return values.includes(null) ? null : yield* run(accessOf(waiter, name), ...(values as never[]))
      }),
    { isFrozen: false, stability: 'never', waits: true, steps: { call: 5_000, character: 10 } },
  )
}

/** Every slot survives a failover, whatever the last argument says. */
function* createSlot(
  access: ReplicationAccess,
  name: string,
  plugin: string,
  isTemporary = false,
  isTwoPhase = false,
): Pauses<Value> {
  if (isTwoPhase) throw notSupported('a two-phase replication slot')
  return [name, lsnOf(yield* access.createSlot(name, plugin, isTemporary))]
}

function* advanceSlot(access: ReplicationAccess, name: string, upTo: Integer): Pauses<Value> {
  const position = Number(lsnPosition(upTo))
  if (position === 0) throw new SqlFailure('INVALID_ARGUMENT', ['invalid target WAL LSN'])
  return [name, lsnOf(yield* access.advanceSlot(name, position))]
}

function* dropSlot(access: ReplicationAccess, name: string): Pauses<Value> {
  yield* access.dropSlot(name)
  return ''
}

/** The commit of a message is always durable, so the argument `flush` changes nothing. */
function* emitMessage(
  access: ReplicationAccess,
  isTransactional: boolean,
  prefix: string,
  content: string | Buffer,
): Pauses<Value> {
  return lsnOf(yield* access.emit(isTransactional, prefix, Buffer.from(content)))
}

function optionPairs(words: readonly (string | null)[]): [name: string, value: string][] {
  if (words.includes(null)) throw new SqlFailure('INVALID_ARGUMENT', ['array must not contain nulls'])
  if (words.length % 2 !== 0)
    throw new SqlFailure('INVALID_ARGUMENT', ['array must have even number of elements'])
  return words.flatMap((word, at) => (at % 2 === 0 ? [[word as string, words[at + 1] as string]] : []))
}

/** Only one read of the log is in memory at a time, however large its transaction is. */
function rowsOf(changes: SlotChanges, keep: (bytes: number) => void): SetRows {
  let kept = 0
  function* load(): Pauses {
    const bytes = yield* changes.load()
    keep(bytes - kept)
    kept = bytes
  }
  const next = (): IteratorResult<readonly Value[]> => {
    const change = changes.next()
    if (change === null) throw new Suspension(load())
    if (change === undefined) return { done: true, value: undefined }
    return { value: [lsnOf(change.position), change.xid, change.data] }
  }
  return { [Symbol.iterator]: () => ({ next }) }
}

type ChangesArguments = readonly [string | null, Integer | null, number | null, ...(string | null)[]]

function changesFunction(name: string, consumes: boolean): SetFunction {
  const columns = { lsn: 'pg_lsn', xid: 'xid', data: 'bytes' }
  const traits = { columns: Object.keys(columns), isStrict: false }
  return {
    ...defineSet(name, returning('name pg_lsn int [text*]', columns), () => [], traits),
    *run(waiter, args, keep) {
      const [slot, upTo, count, ...words] = args as ChangesArguments
      if (slot === null) throw new SqlFailure('NULL_SLOT_NAME')
      // As in PostgreSQL, zero is no limit either.
      const changes = yield* accessOf(waiter, name).openChanges({
        slot,
        upTo: Number(upTo === null ? 0 : lsnPosition(upTo)) || Number.POSITIVE_INFINITY,
        maxChanges: count || Number.POSITIVE_INFINITY,
        options: optionPairs(words),
        consumes,
      })
      return rowsOf(changes, keep)
    },
  }
}

const functions = [
  waitingFunction(
    6110,
    'pg_create_logical_replication_slot',
    returning('name name [boolean] [boolean] [boolean]', { slot_name: 'name', lsn: 'pg_lsn' }),
    createSlot,
  ),
  waitingFunction(6111, 'pg_drop_replication_slot', 'name -> void', dropSlot),
  waitingFunction(
    6112,
    'pg_replication_slot_advance',
    returning('name pg_lsn', { slot_name: 'name', end_lsn: 'pg_lsn' }),
    advanceSlot,
  ),
  waitingFunction(
    6113,
    EMIT_MESSAGE,
    'boolean text text [boolean] -> pg_lsn, boolean text bytes [boolean] -> pg_lsn',
    emitMessage,
  ),
]

const setFunctions = [
  changesFunction('pg_logical_slot_peek_binary_changes', false),
  changesFunction('pg_logical_slot_get_binary_changes', true),
]

export const replicationSet: FunctionSet = {
  title: 'Logical replication',
  hides: [],
  functions,
  setFunctions,
}

export const REPLICATION_FUNCTIONS: ReadonlySet<string> = new Set(
  [...functions, ...setFunctions].flatMap(({ names }) => names),
)

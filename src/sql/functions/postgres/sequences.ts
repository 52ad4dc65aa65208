/** Functions of the `postgres` dialect: sequences (P6). expression/bind-sequence-call.ts supplies their OIDs. */

import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext, Waiter } from '../../expression/expression.ts'
import { gatewayOf } from '../../expression/gateway-state.ts'
import type { Pauses } from '../../expression/pauses.ts'
import type { SequenceAccess, WaitingSequences } from '../../expression/sequence-access.ts'
import { waiting } from '../../expression/suspension.ts'
import { sequenceOf } from '../../schema/sequence-counter.ts'
import { sequenceNamed, serialSequenceName } from '../../schema/sequence-names.ts'
import { integerOf } from '../../types/integer.ts'
import type { Integer, Value } from '../../types/value.ts'
import { type CompileCall, define } from '../function.ts'
import type { FunctionSet } from './function-set.ts'
import { SEQUENCE } from './sequence-numbers.ts'

/** Compiles a function that returns NULL if one of its first `required` arguments is. */
function withContext(
  required: number,
  evaluate: (context: StatementContext, ...args: never[]) => Value,
): CompileCall {
  const call = evaluate as (context: StatementContext, ...args: Value[]) => Value
  return (_call, args) => (row, frame) => {
    const values = args.map((arg) => arg(row, frame))
    return values.slice(0, required).includes(null) ? null : call(frame.context, ...values)
  }
}

function refuse(): never {
  throw new SqlFailure('NOT_SUPPORTED', ['using a sequence here', 'call the function in a SELECT of its own'])
}

function accessOf({ sequences }: StatementContext): SequenceAccess {
  return sequences ?? refuse()
}

/** Compiles a strict function that waits in a query (F4). `elsewhere` compiles it for write plans. */
function inQuery(
  name: string,
  evaluate: (sequences: WaitingSequences, ...args: never[]) => Pauses<Value>,
  elsewhere: CompileCall = () => refuse,
): CompileCall {
  const run = evaluate as (sequences: WaitingSequences, ...args: Value[]) => Pauses<Value>
  function* strictly({ frame }: Waiter, values: readonly Value[]): Pauses<Value> {
    return values.includes(null) ? null : yield* run(frame.context.waitingSequences ?? refuse(), ...values)
  }
  return (call, args) => {
    const atOnce = elsewhere(call, args)
    const wait = waiting(name, args, (waiter, values) => strictly(waiter, values))
    return (row, frame) =>
      frame.context.waitingSequences === undefined ? atOnce(row, frame) : wait(row, frame)
  }
}

/** OID 0 stands for any sequence. */
function lastDrawn(drawn: ReadonlyMap<number, Integer>, oid: number): Integer | null {
  return (oid === 0 ? [...drawn.values()].at(-1) : drawn.get(oid)) ?? null
}

/** As in PostgreSQL, lastval() has no value once its sequence is dropped. */
function sessionValue(context: StatementContext, oid: number): Integer | null {
  const { session, definitions } = gatewayOf(context, 'currval')
  const isVisible = (): boolean => context.catalogs?.nameOf('regclass', oid) != null
  const wanted =
    oid === 0 ? ([...session.sequenceValues.keys()].at(-1) ?? 0) : sequenceOf(definitions, oid, isVisible).oid
  return definitions.objectByOid(wanted) === null ? null : (session.sequenceValues.get(wanted) ?? null)
}

/** `earlier` is the session's value from before the statement. */
function currentValue(context: StatementContext, oid: number, earlier: Integer | null): Integer {
  const value =
    context.waitingSequences === undefined
      ? (lastDrawn(accessOf(context).drawn, oid) ?? earlier)
      : sessionValue(context, oid)
  if (value !== null) return value
  const name = context.catalogs?.nameOf('regclass', oid) ?? `${oid}`
  throw new SqlFailure('NOTHING_DRAWN', [oid === 0 ? 'lastval' : `currval of sequence "${name}"`])
}

function* setValue(
  sequences: WaitingSequences,
  oid: number,
  value: Integer,
  isCalled = true,
): Pauses<Integer> {
  yield* sequences.set(oid, { value: BigInt(value), isCalled })
  return value
}

const AT_APPLY = { stability: 'never', steps: { call: 10 } } as const
const AT_GATEWAY = { ...AT_APPLY, isFrozen: false, waits: true } as const
const STABLE = { stability: 'statement', isFrozen: false, steps: { call: 200, character: 1 } } as const

export const sequenceSet: FunctionSet = {
  title: 'Sequences',
  hides: [],
  functions: [
    define(
      SEQUENCE.next,
      'nextval',
      'oid -> bigint',
      inQuery(
        'nextval',
        (sequences, oid: number, isDefault?: boolean) => sequences.next(oid, isDefault),
        withContext(1, (context, oid: number) => accessOf(context).next(oid)),
      ),
      { ...AT_APPLY, waits: true },
    ),
    define(SEQUENCE.set, 'setval', 'oid bigint [boolean] -> bigint', inQuery('setval', setValue), AT_GATEWAY),
    define(
      SEQUENCE.current,
      'currval',
      'oid [bigint] -> bigint',
      withContext(1, (context, oid: number, earlier?: Integer) =>
        currentValue(context, oid, earlier ?? null),
      ),
      AT_APPLY,
    ),
    define(
      SEQUENCE.last,
      'lastval',
      '[bigint] -> bigint',
      withContext(0, (context, earlier?: Integer) => currentValue(context, 0, earlier ?? null)),
      AT_APPLY,
    ),
    define(SEQUENCE.ofSession, 'session_sequence_value', 'oid -> bigint', withContext(1, sessionValue), {
      ...STABLE,
      isSpecialForm: true,
    }),
    define(
      SEQUENCE.named,
      'sequence_named',
      'text -> oid',
      withContext(1, (context, name: string) => sequenceNamed(gatewayOf(context, 'nextval'), name).oid),
      { ...STABLE, isSpecialForm: true },
    ),
    define(
      SEQUENCE.lastValue,
      'pg_sequence_last_value',
      'oid -> bigint',
      inQuery('pg_sequence_last_value', function* (sequences, oid: number) {
        const { value, isCalled } = yield* sequences.read(oid)
        return isCalled ? integerOf(value) : null
      }),
      AT_GATEWAY,
    ),
    define(
      SEQUENCE.counter,
      'pg_sequence_counter',
      'oid -> bigint',
      inQuery('pg_sequence_counter', function* (sequences, oid: number) {
        return integerOf((yield* sequences.read(oid)).value)
      }),
      AT_GATEWAY,
    ),
    define(
      SEQUENCE.ofColumn,
      'pg_get_serial_sequence',
      'text text -> text',
      withContext(2, (context, table: string, column: string) => {
        // This fails for a table that the caller may not see.
        context.catalogs?.oidNamed('regclass', table)
        return serialSequenceName(gatewayOf(context, 'pg_get_serial_sequence'), table, column)
      }),
      STABLE,
    ),
  ],
}

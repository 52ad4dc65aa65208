/** Functions of the `postgres` dialect: sequences (P6). expression/bind-sequence-call.ts supplies their OIDs. */

import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext } from '../../expression/expression.ts'
import { gatewayOf } from '../../expression/gateway-state.ts'
import type { SequenceAccess, SequenceCounter } from '../../expression/sequence-access.ts'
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

function counterOf(context: StatementContext, oid: number): SequenceCounter {
  return accessOf(context).read?.(oid) ?? refuse()
}

/** OID 0 stands for any sequence. */
function lastDrawn(drawn: ReadonlyMap<number, Integer>, oid: number): Integer | null {
  return (oid === 0 ? [...drawn.values()].at(-1) : drawn.get(oid)) ?? null
}

/** `earlier` is the session's value from before the statement. */
function currentValue(context: StatementContext, oid: number, earlier: Integer | null): Integer {
  const value = lastDrawn(accessOf(context).drawn, oid) ?? earlier
  if (value !== null) return value
  const name = context.catalogs?.nameOf('regclass', oid) ?? `${oid}`
  throw new SqlFailure('NOTHING_DRAWN', [oid === 0 ? 'lastval' : `currval of sequence "${name}"`])
}

function setValue(context: StatementContext, oid: number, value: Integer, isCalled = true): Integer {
  const access = accessOf(context)
  if (access.set === undefined) refuse()
  access.set(oid, { value: BigInt(value), isCalled })
  return value
}

const AT_APPLY = { stability: 'never', steps: { call: 10 } } as const
const AT_GATEWAY = { ...AT_APPLY, isFrozen: false } as const
const STABLE = { stability: 'statement', isFrozen: false, steps: { call: 200, character: 1 } } as const

export const sequenceSet: FunctionSet = {
  title: 'Sequences',
  hides: [],
  functions: [
    define(
      SEQUENCE.next,
      'nextval',
      'oid -> bigint',
      withContext(1, (context, oid: number) => accessOf(context).next(oid)),
      AT_APPLY,
    ),
    define(SEQUENCE.set, 'setval', 'oid bigint [boolean] -> bigint', withContext(3, setValue), AT_GATEWAY),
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
    define(
      SEQUENCE.ofSession,
      'session_sequence_value',
      'oid -> bigint',
      withContext(1, (context, oid: number) => {
        const { session, definitions } = gatewayOf(context, 'currval')
        return lastDrawn(session.sequenceValues, oid === 0 ? 0 : sequenceOf(definitions, oid).oid)
      }),
      { ...STABLE, isSpecialForm: true },
    ),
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
      withContext(1, (context, oid: number) => {
        const { value, isCalled } = counterOf(context, oid)
        return isCalled ? integerOf(value) : null
      }),
      AT_GATEWAY,
    ),
    define(
      SEQUENCE.counter,
      'pg_sequence_counter',
      'oid -> bigint',
      withContext(1, (context, oid: number) => integerOf(counterOf(context, oid).value)),
      AT_GATEWAY,
    ),
    define(
      1859,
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

/** Functions and operators of pg_lsn, and the current position of the replication log (D2). */

import { notSupported, SqlFailure } from '../../errors/failure.ts'
import { waiting } from '../../expression/suspension.ts'
import { lsnOf, lsnPosition } from '../../types/kinds/lsn.ts'
import { finiteNumeric, roundNumeric } from '../../types/numeric.ts'
import { exactSum, negatedNumeric, wholeNumeric } from '../../types/numeric-arithmetic.ts'
import type { Decimal, Integer, Value } from '../../types/value.ts'
import { type CompileCall, define, type SqlFunction, strict } from '../function.ts'
import type { FunctionSet } from './function-set.ts'

/** A position is readable only once it is durable, so the three are the same. */
export const CURRENT_POSITIONS = [
  'pg_current_wal_lsn',
  'pg_current_wal_flush_lsn',
  'pg_current_wal_insert_lsn',
]

function fromNumeric(value: Decimal): Integer {
  const { units } = roundNumeric(finiteNumeric(value, 'pg_lsn'), 0)
  if (units !== BigInt.asUintN(64, units)) throw new SqlFailure('LSN_OUT_OF_RANGE')
  return lsnOf(units)
}

function moved(start: Integer, bytes: Decimal): Integer {
  return fromNumeric(exactSum(wholeNumeric(lsnPosition(start)), finiteNumeric(bytes, 'pg_lsn')))
}

function distance(a: Integer, b: Integer): Decimal {
  return wholeNumeric(BigInt(a) - BigInt(b))
}

/** The gateway evaluates these, so replicas need no costs for long numbers. */
function arithmetic(
  number: number,
  name: string,
  signature: string,
  evaluate: (...args: never[]) => Value,
): SqlFunction {
  return define(number, name, signature, strict(evaluate), {
    isFrozen: false,
    steps: { call: 5_000, character: 150 },
  })
}

function currentPosition(name: string): CompileCall {
  return (_call, args) =>
    waiting(name, args, function* (waiter) {
      const end = waiter.frame.context.logEnd?.(waiter)
      if (end === undefined) throw notSupported(`${name}() outside a statement`)
      return lsnOf(yield* end)
    })
}

export const logPositionSet: FunctionSet = {
  title: 'Log positions',
  hides: [],
  functions: [
    arithmetic(6100, '-', 'pg_lsn pg_lsn -> numeric', distance),
    arithmetic(6101, 'pg_wal_lsn_diff', 'pg_lsn pg_lsn -> numeric', distance),
    arithmetic(6102, '+', 'pg_lsn numeric -> pg_lsn', moved),
    arithmetic(6103, '+', 'numeric pg_lsn -> pg_lsn', (bytes: Decimal, start: Integer) =>
      moved(start, bytes),
    ),
    arithmetic(6104, '-', 'pg_lsn numeric -> pg_lsn', (start: Integer, bytes: Decimal) =>
      moved(start, negatedNumeric(bytes)),
    ),
    arithmetic(6105, 'pg_lsn', 'numeric -> pg_lsn', fromNumeric),
    // No node is a standby.
    define(6106, 'pg_last_wal_receive_lsn,pg_last_wal_replay_lsn', '-> pg_lsn', () => () => null, {
      isFrozen: false,
      stability: 'statement',
    }),
    ...CURRENT_POSITIONS.map((name, at) =>
      define(6107 + at, name, '-> pg_lsn', currentPosition(name), {
        isFrozen: false,
        stability: 'never',
        waits: true,
      }),
    ),
  ],
}

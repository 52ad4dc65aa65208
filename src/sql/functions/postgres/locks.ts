/** Advisory locks, and the functions that find and end a blocker. They run only on the gateway node (P5). */

import { SqlFailure } from '../../errors/failure.ts'
import type {
  AdvisoryAccess,
  AdvisoryCall,
  AdvisoryKey,
  BackendAccess,
} from '../../expression/lock-access.ts'
import type { Pauses } from '../../expression/pauses.ts'
import { waiting } from '../../expression/suspension.ts'
import type { Integer, Value } from '../../types/value.ts'
import { type CompileCall, define, type SqlFunction } from '../function.ts'
import type { FunctionSet } from './function-set.ts'
import { onGateway } from './session.ts'

export const RESET_STATEMENTS = 'pg_stat_statements_reset'
/** A reset visits every entry. */
const RESET_COST = 1_000_000
const FIRST_NUMBER = 2100
const CALLS = [
  ['pg_advisory_lock', 'lock', 'session'],
  ['pg_advisory_xact_lock', 'lock', 'transaction'],
  ['pg_try_advisory_lock', 'try', 'session'],
  ['pg_try_advisory_xact_lock', 'try', 'transaction'],
  ['pg_advisory_unlock', 'unlock', 'session'],
] as const

function required<Access>(access: Access | undefined, name: string): Access {
  if (access !== undefined) return access
  throw new SqlFailure('NOT_SUPPORTED', [`${name}() in this statement`, 'call it in a SELECT'])
}

function keyOf([first = 0, second]: readonly Integer[]): AdvisoryKey {
  if (second === undefined) return { value: BigInt.asUintN(64, BigInt(first)), isPair: false }
  const half = (value: Integer): bigint => BigInt.asUintN(32, BigInt(value))
  return { value: (half(first) << 32n) | half(second), isPair: true }
}

function waitingFunction(
  number: number,
  name: string,
  signatures: string,
  run: (locks: AdvisoryAccess, args: readonly Value[], author?: number) => Pauses<Value>,
): SqlFunction {
  const compile: CompileCall = ({ author }, args) =>
    waiting(name, args, ({ frame }, values) =>
      run(required(frame.context.advisoryLocks, name), values, author),
    )
  return define(number, name, signatures, compile, { isFrozen: false, stability: 'never', waits: true })
}

function advisoryFunction(number: number, name: string, call: AdvisoryCall): SqlFunction {
  const result = call.action === 'lock' ? 'void' : 'boolean'
  const signatures = `bigint -> ${result}, int int -> ${result}`
  return waitingFunction(number, name, signatures, function* (locks, args, author) {
    if (args.includes(null)) return null
    const isDone = yield* locks.call(call, keyOf(args as readonly Integer[]), author)
    return result === 'void' ? '' : isDone
  })
}

export const advisorySet: FunctionSet = {
  title: 'Advisory locks',
  functions: [
    ...CALLS.flatMap(([name, action, scope], at) => [
      advisoryFunction(FIRST_NUMBER + 2 * at, name, { action, scope, mode: 'exclusive' }),
      advisoryFunction(FIRST_NUMBER + 2 * at + 1, `${name}_shared`, { action, scope, mode: 'shared' }),
    ]),
    waitingFunction(1912, 'pg_advisory_unlock_all', '-> void', function* (locks, _args, author) {
      yield* locks.unlockAll(author)
      return ''
    }),
  ],
  hides: [],
}

function backendFunction(
  number: number,
  name: string,
  result: string,
  evaluate: (backends: BackendAccess, processId: number) => Value,
): SqlFunction {
  return onGateway(number, name, `int -> ${result}`, 'never', (_gateway, [id], { backends }) =>
    id === null ? null : evaluate(required(backends, name), id as number),
  )
}

export const backendSet: FunctionSet = {
  title: 'Other connections',
  functions: [
    backendFunction(2120, 'pg_blocking_pids', 'int[]', (backends, id) => backends.blockers(id)),
    backendFunction(1909, 'pg_cancel_backend', 'boolean', (backends, id) => backends.signal(id, 'cancel')),
    backendFunction(1910, 'pg_terminate_backend', 'boolean', (backends, id) =>
      backends.signal(id, 'terminate'),
    ),
    onGateway(
      2121,
      RESET_STATEMENTS,
      '-> void, oid -> void, oid oid -> void, oid oid bigint -> void',
      'never',
      (_gateway, args, context) => {
        if (args.includes(null)) return null
        const [userId = 0, databaseId = 0, queryId = 0] = args
        context.meter?.charge(RESET_COST)
        required(context.backends, RESET_STATEMENTS).resetStatements(
          Number(userId),
          Number(databaseId),
          `${queryId}`,
        )
        return ''
      },
    ),
  ],
  hides: [],
}

export const ADVISORY_FUNCTIONS = namesOf(advisorySet)
export const BACKEND_FUNCTIONS = namesOf(backendSet)

function namesOf({ functions }: FunctionSet): ReadonlySet<string> {
  return new Set(functions.flatMap(({ names }) => names))
}

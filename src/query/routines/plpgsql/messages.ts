/** RAISE and ASSERT: the statements of PL/pgSQL that report errors and notices. */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { SQLSTATE_FORM, statesOfCondition } from '../../../sql/plpgsql/conditions.ts'
import type { PlAction, PlRaise } from '../../../sql/plpgsql/syntax.ts'
import type { ErrorReport } from '../../../sql/printer/error-report.ts'
import type { Value } from '../../../sql/types/value.ts'
import { type Routine, RoutineError } from '../routine-run.ts'
import type { Evaluator } from './evaluator.ts'

export function* raise(evaluator: Evaluator, { level, condition, parts, args, options }: PlRaise): Routine {
  const print = printerOf(evaluator)
  const given: Record<string, string> = condition === null ? {} : { errcode: condition.name }
  if (parts !== null) given.message = parts[0] as string
  for (const [at, arg] of args.entries())
    given.message += print(yield* evaluator.value(arg)) + parts?.[at + 1]
  for (const [name, option] of options) {
    const value = yield* evaluator.value(option)
    if (value === null) throw new SqlFailure('NULL_IN_ROUTINE', ['RAISE statement option'])
    if (name in given)
      throw new SqlFailure('ROUTINE_SYNTAX', [`RAISE option already specified: ${name.toUpperCase()}`])
    given[name] = print(value)
  }
  const { errcode, ...fields } = given
  const named = errcode === undefined || SQLSTATE_FORM.test(errcode) ? errcode : statesOfCondition(errcode)[0]
  const code = named !== undefined && named !== SUCCESS ? named : (DEFAULT_STATES[level] ?? SUCCESS)
  const report = { code, message: errcode ?? code, ...fields }
  if (level === 'exception') throw raised(report)
  evaluator.run.notice({ severity: level.toUpperCase() as ErrorReport['severity'], ...report })
}

const SUCCESS = '00000'
const DEFAULT_STATES: Readonly<Record<string, string>> = { exception: 'P0001', warning: '01000' }

export function* checkAssertion(
  evaluator: Evaluator,
  { condition, message }: Extract<PlAction, { kind: 'assert' }>,
): Routine {
  if (evaluator.run.session.setting('plpgsql.check_asserts') === 'off') return
  if (evaluator.holds(yield* evaluator.value(condition))) return
  const value = message && (yield* evaluator.value(message))
  throw raised({ code: 'P0004', message: value === null ? 'assertion failed' : printerOf(evaluator)(value) })
}

function raised(report: Omit<ErrorReport, 'severity'>): RoutineError {
  const failure = new SqlFailure('RAISED', [report.message, report.hint ?? ''])
  return new RoutineError({ kind: 'sql', failure }, true, { severity: 'ERROR', ...report })
}

/** It prints the value that was evaluated last, and limits the length of all that it has printed. */
function printerOf(evaluator: Evaluator): (value: Value) => string {
  let length = 0
  return (value) => {
    const text = value === null ? '<NULL>' : evaluator.conversions.print(value, evaluator.type)
    length += text.length
    if (length <= limits.sqlDefinitionBytes) return text
    throw new SqlFailure('QUERY_TOO_LARGE', ['The message of RAISE', `${limits.sqlDefinitionBytes}`])
  }
}

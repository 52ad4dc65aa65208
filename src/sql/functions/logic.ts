/** Logical and conditional forms with short-circuit evaluation: AND, OR, CASE, COALESCE and others. */

import { must } from '../../lib/assert.ts'
import type { EvalFrame, Evaluate } from '../expression/expression.ts'
import type { Tuple, Value } from '../types/value.ts'
import { isEqual } from './comparison.ts'
import { type CompileCall, define, type SqlFunction, specialForm } from './function.ts'
import { FUNCTION } from './function-numbers.ts'

/** AND or OR of any number of conditions. `decisive` ends the evaluation; otherwise any NULL yields NULL. */
function connective(decisive: boolean): CompileCall {
  return (_call, args) => {
    const [first, second] = args
    if (args.length === 2 && first !== undefined && second !== undefined) {
      return (row, frame) => {
        const a = first(row, frame)
        if (a === decisive) return decisive
        const b = second(row, frame)
        if (b === decisive) return decisive
        return a === null || b === null ? null : !decisive
      }
    }
    return (row, frame) => {
      let result: Value = !decisive
      for (const arg of args) {
        const value = arg(row, frame)
        if (value === decisive) return decisive
        if (value === null) result = null
      }
      return result
    }
  }
}

/** The arguments are: when, then, when, then, …, else. */
const compileCase: CompileCall = (_call, args) => (row, frame) => {
  let at = 0
  for (; at + 1 < args.length; at += 2) {
    if (run(args, at, row, frame) === true) return run(args, at + 1, row, frame)
  }
  return run(args, at, row, frame)
}

/** The arguments are: operand, when, then, when, then, …, else. */
const compileSwitch: CompileCall = (call, args) => {
  const type = must(call.args[0], 'operand').type
  const isSame = isEqual(type)
  return (row, frame) => {
    const operand = run(args, 0, row, frame)
    let at = 1
    for (; at + 1 < args.length; at += 2) {
      if (operand === null) continue
      const when = run(args, at, row, frame)
      if (when !== null && isSame(operand, when)) return run(args, at + 1, row, frame)
    }
    return run(args, at, row, frame)
  }
}

function run(args: readonly Evaluate[], at: number, row: Tuple, frame: EvalFrame): Value {
  return (args[at] as Evaluate)(row, frame)
}

const coalesce: CompileCall = (_call, args) => (row, frame) => {
  for (const arg of args) {
    const value = arg(row, frame)
    if (value !== null) return value
  }
  return null
}

const nullIf: CompileCall = (call, args) => {
  const isSame = isEqual(must(call.args[0], 'argument').type)
  return (row, frame) => {
    const value = run(args, 0, row, frame)
    if (value === null) return null
    const other = run(args, 1, row, frame)
    return other !== null && isSame(value, other) ? null : value
  }
}

/** Compiles a predicate on one value. Its result is never NULL. */
function test(holds: (value: Value) => boolean): CompileCall {
  return (_call, [arg]) => {
    const operand = must(arg, 'operand')
    return (row, frame) => holds(operand(row, frame))
  }
}

const not: CompileCall = (_call, [arg]) => {
  const operand = must(arg, 'operand')
  return (row, frame) => {
    const value = operand(row, frame)
    return value === null ? null : !value
  }
}

export const logicFunctions: readonly SqlFunction[] = [
  define(FUNCTION.and, 'and', 'boolean boolean* -> boolean', connective(false), specialForm),
  define(FUNCTION.or, 'or', 'boolean boolean* -> boolean', connective(true), specialForm),
  define(FUNCTION.not, 'not', 'boolean -> boolean', not, specialForm),
  define(
    FUNCTION.isNull,
    'is null',
    'any -> boolean',
    test((value) => value === null),
    specialForm,
  ),
  define(
    FUNCTION.isTrue,
    'is true',
    'boolean -> boolean',
    test((value) => value === true),
    specialForm,
  ),
  define(
    FUNCTION.isFalse,
    'is false',
    'boolean -> boolean',
    test((value) => value === false),
    specialForm,
  ),
  define(FUNCTION.case, 'case', 'boolean same [same*] -> first', compileCase, specialForm),
  define(FUNCTION.switch, 'case of', 'same same same* -> first', compileSwitch, specialForm),
  define(FUNCTION.coalesce, 'coalesce,ifnull,nvl', 'same* -> first', coalesce),
  define(FUNCTION.nullIf, 'nullif', 'same same -> first', nullIf),
]

/** The functions that the binder puts in for a collation (D18). No statement can call them by name. */

import { must } from '../../../lib/assert.ts'
import type { Evaluate } from '../../expression/expression.ts'
import { type CollatedConverter, converterOf, uncollatedValue } from '../../types/collated-parts.ts'
import { type CompileCall, define, type SqlFunction, specialForm, strict } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'
import { caseForms } from './case-forms.ts'

/** The order may have been hoisted, so it is read late. */
const toCollated: CompileCall = (call, args) => {
  const [operand, orderOf] = args as [Evaluate, Evaluate]
  const { type } = must(call.args[0], 'operand')
  let last: { readonly order: string; readonly convert: CollatedConverter } | undefined
  return (row, frame) => {
    const value = operand(row, frame)
    if (value === null) return null
    const order = orderOf(row, frame) as string
    if (last?.order !== order) last = { order, convert: converterOf(type, order) }
    return last.convert(value)
  }
}

export const collationFunctions: readonly SqlFunction[] = [
  define(FUNCTION.collated, 'collated', 'any text -> collated', toCollated, {
    ...specialForm,
    steps: { call: 500 },
  }),
  define(FUNCTION.collatedText, 'text', 'any -> text', strict(uncollatedValue), specialForm),
  ...caseForms,
]

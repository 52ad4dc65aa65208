/** Generator of the tables in docs/sql-functions.md, from the function table that expressions are bound against. */

import { aggregateFunctions } from '../sql/functions/aggregates.ts'
import type { FunctionSignature, ParameterType, SqlFunction } from '../sql/functions/function.ts'
import { functionGroups } from '../sql/functions/function-table.ts'
import { code, table } from './markdown.ts'

/** Names for parameters that accept more than one type. */
const WORDS: Readonly<Partial<Record<ParameterType, string>>> = {
  whole: 'WHOLE',
  any: 'ANY',
  shown: 'ANY',
  same: 'SAME',
}

/** Special syntax forms have no function name and are documented separately. */
export function functionTables(): string {
  return functionGroups
    .map(({ title, functions }) => {
      const named = functions.filter(({ names }) => names.length > 0)
      return `### ${title}\n\n${table(['', 'Gives', 'Also called'], rowsOf(named))}`
    })
    .join('\n\n')
}

export function aggregateTable(): string {
  return table(['', 'Gives', 'Also called'], rowsOf(aggregateFunctions))
}

/** One row per name, covering all of its overloads. */
function rowsOf(functions: readonly Pick<SqlFunction, 'names' | 'signatures'>[]): string[][] {
  const rows = new Map<string, { calls: string[]; results: Set<string>; others: string }>()
  for (const { names, signatures } of functions) {
    const [name = '', ...others] = names
    const aliases = others.map((other) => code(other.toUpperCase())).join(' ')
    const key = `${name}${isOperator(name) ? '' : '()'}`
    const found = rows.get(key) ?? { calls: [], results: new Set(), others: aliases }
    found.calls.push(...signatures.map((signature) => code(callText(name, signature))))
    for (const signature of signatures) found.results.add(code(resultText(signature)))
    rows.set(key, found)
  }
  return Array.from(rows.values(), ({ calls, results, others }) => [
    calls.join(' '),
    [...results].join(' '),
    others,
  ])
}

function isOperator(name: string): boolean {
  return /^[^a-z]/.test(name)
}

/** SUBSTRING(TEXT, WHOLE [, WHOLE]); CONCAT([ANY …]) */
function callText(name: string, { parameters, required, isVariadic }: FunctionSignature): string {
  if (isOperator(name)) {
    const [left = '', right] = parameters.map(parameterText)
    return right === undefined ? `${name} ${left}` : `${left} ${name} ${right}`
  }
  if (name === 'count' && parameters.length === 0) return 'COUNT(*)'
  let text = ''
  for (const [at, parameter] of parameters.entries()) {
    const isMany = isVariadic && at === parameters.length - 1
    const shown = `${at === 0 ? '' : ', '}${parameterText(parameter)}${isMany ? ' …' : ''}`
    text += at < required ? shown : `${at === 0 ? '' : ' '}[${shown}]`
  }
  return `${name.toUpperCase()}(${text})`
}

function parameterText(parameter: ParameterType): string {
  return WORDS[parameter] ?? parameter.toUpperCase()
}

/** The result type, read from the signature's text. */
function resultText({ text, parameters }: FunctionSignature): string {
  const result = text.split('->')[1]?.trim() ?? ''
  if (result === 'first') return parameterText(parameters[0] ?? 'any')
  return result === 'widest' ? 'WHOLE' : result.toUpperCase()
}

/** The functions and operators of SQL/JSON paths. */

import { SqlFailure } from '../../../errors/failure.ts'
import { type JsonObject, parseTree } from '../../../types/json-tree.ts'
import { type Jsonb, nestedJsonb } from '../../../types/jsonb.ts'
import { tryJsonPath } from '../../../types/postgres/jsonpath/canonical.ts'
import { parseJsonPath } from '../../../types/postgres/jsonpath/parser.ts'
import type { Value } from '../../../types/value.ts'
import { type CompileCall, define, type FunctionChoice, type SqlFunction } from '../../function.ts'
import { membersOf, rootSpan } from '../../json-text.ts'
import { defineSet, type SetFunction, type Spend } from '../../set-function.ts'
import { canonicalArray, invalidArgument } from '../json-values.ts'
import { accessorPathFunctions, accessorsOf } from './accessor-paths.ts'
import { PathEvaluator } from './evaluator.ts'

type PathArguments = [document: Jsonb, path: string, variables?: Jsonb, isSilent?: boolean]
type Answer = (evaluator: PathEvaluator, isSilent: boolean) => Value

const PARAMETERS = 'jsonb jsonpath [jsonb] [boolean]'
const steps = { call: 5_000, character: 60 }

function evaluatorOf(
  [document, path, given]: PathArguments,
  spend: Spend,
  isOperator = false,
): PathEvaluator {
  const variables = given?.text ?? '{}'
  if (!variables.startsWith('{')) throw invalidArgument('"vars" argument is not an object')
  return new PathEvaluator(
    parseJsonPath(path),
    parseTree(document.text),
    isOperator ? null : (parseTree(variables) as JsonObject),
    spend,
  )
}

const exists: Answer = (evaluator, isSilent) => evaluator.exists(isSilent)
const first: Answer = (evaluator, isSilent) => evaluator.items(isSilent, 1).map(nestedJsonb)[0] ?? null
const array: Answer = (evaluator, isSilent) => nestedJsonb(canonicalArray(evaluator.items(isSilent)))
const match: Answer = (evaluator, isSilent) => {
  const text = evaluator.items(isSilent, 2).join()
  if (text === 'true' || text === 'false') return text === 'true'
  if (text === 'null' || isSilent) return null
  throw new SqlFailure('JSON_PATH_SINGLETON', ['single boolean result is expected'])
}

/**
 * Replicas evaluate `number`, for paths that are known when the call is bound and have no regular expression. The
 * gateway node evaluates the next number. `ofAccessors` is the equivalent in accessor-paths.ts.
 */
function definePath(
  number: number,
  name: string,
  result: string,
  answer: Answer,
  ofAccessors?: number,
): SqlFunction[] {
  const isOperator = name.startsWith('@')
  const compile: CompileCall = (_call, args) => (row, frame) => {
    const values = args.map((arg) => arg(row, frame))
    if (values.includes(null)) return null
    const evaluator = evaluatorOf(
      values as PathArguments,
      (spent) => frame.context.spend?.(spent),
      isOperator,
    )
    return answer(evaluator, isOperator || values[3] === true)
  }
  const bindsAs: FunctionChoice = (text, _clusterVersion, argumentCount) => {
    const path = tryJsonPath(text)
    if (path === null) return number + 1
    if (ofAccessors !== undefined && argumentCount === 2 && accessorsOf(path) !== null) return ofAccessors
    return parseJsonPath(path).needsGateway ? number + 1 : number
  }
  const signature = `${isOperator ? 'jsonb jsonpath' : PARAMETERS} -> ${result}`
  return [
    { ...define(number, name, signature, compile, { steps }), bindsAs },
    define(number + 1, name, signature, compile, { steps, isFrozen: false, isSpecialForm: true }),
  ]
}

export const pathFunctions: readonly SqlFunction[] = [
  ...accessorPathFunctions,
  ...definePath(3310, '@?', 'boolean', exists, 1370),
  ...definePath(3312, '@@', 'boolean', match),
  ...definePath(3314, 'jsonb_path_exists', 'boolean', exists, 1370),
  ...definePath(3316, 'jsonb_path_match', 'boolean', match),
  ...definePath(3318, 'jsonb_path_query_first', 'jsonb', first, 1371),
  ...definePath(3320, 'jsonb_path_query_array', 'jsonb', array, 1372),
]

/** Between rows, the items are kept as one text, which takes far less memory than their trees. */
export const pathQuery: SetFunction = defineSet(
  'jsonb_path_query',
  `${PARAMETERS} -> jsonb, jsonb text -> jsonb`,
  function* (args: PathArguments, _call, spend, _context, keep) {
    const text = canonicalArray(evaluatorOf(args, spend).items(args[3] ?? false))
    keep(2 * text.length)
    for (const { start, end } of membersOf(text, rootSpan(text))) yield [nestedJsonb(text.slice(start, end))]
  },
)

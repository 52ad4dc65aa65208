/** Functions of the `postgres` dialect for strings and bytes, where the classic ones are missing or differ. */

import { postgresRegexFunctions, regexFunctions, regexSetFunctions } from '../regex-functions.ts'
import type { FunctionSet } from './function-set.ts'

export const stringSet: FunctionSet = {
  title: 'Strings',
  functions: [...regexFunctions, ...postgresRegexFunctions],
  hides: [],
  setFunctions: regexSetFunctions,
}

/** Functions of the `postgres` dialect: strings. */

import type { FunctionSet } from './function-set.ts'

export const stringSet: FunctionSet = { title: 'Strings', functions: [], hides: [] }

/** Functions of the `postgres` dialect: numbers. */

import type { FunctionSet } from './function-set.ts'

export const numberSet: FunctionSet = { title: 'Numbers', functions: [], hides: [] }

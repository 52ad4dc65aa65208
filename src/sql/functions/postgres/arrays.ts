/** Functions of the `postgres` dialect: arrays. */

import type { FunctionSet } from './function-set.ts'

export const arraySet: FunctionSet = { title: 'Arrays', functions: [], hides: [] }

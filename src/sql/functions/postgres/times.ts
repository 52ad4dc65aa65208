/** Functions of the `postgres` dialect: times. */

import type { FunctionSet } from './function-set.ts'

export const timeSet: FunctionSet = { title: 'Times', functions: [], hides: [] }

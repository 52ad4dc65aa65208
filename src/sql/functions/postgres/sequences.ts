/** Functions of the `postgres` dialect: sequences. */

import type { FunctionSet } from './function-set.ts'

export const sequenceSet: FunctionSet = { title: 'Sequences', functions: [], hides: [] }

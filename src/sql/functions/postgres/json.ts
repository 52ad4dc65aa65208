/** Functions of the `postgres` dialect: json. */

import type { FunctionSet } from './function-set.ts'

export const jsonSet: FunctionSet = { title: 'JSON', functions: [], hides: [] }

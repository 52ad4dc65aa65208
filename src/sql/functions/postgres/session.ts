/** Functions of the `postgres` dialect: session. */

import type { FunctionSet } from './function-set.ts'

export const sessionSet: FunctionSet = { title: 'Session', functions: [], hides: [] }

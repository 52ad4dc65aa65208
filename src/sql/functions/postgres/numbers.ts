/** Functions of the `postgres` dialect: numbers. */

import { postgresCastFunctions } from './casts.ts'
import type { FunctionSet } from './function-set.ts'

export const numberSet: FunctionSet = { title: 'Numbers', functions: postgresCastFunctions, hides: [18] }

/** Functions of the `postgres` dialect: catalog. */

import type { FunctionSet } from './function-set.ts'

export const catalogSet: FunctionSet = { title: 'Catalogs', functions: [], hides: [] }

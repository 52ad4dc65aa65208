/** Spilling (L1): moves the records of a large write set from memory to the transaction's temporary file. */

import { NO_PAUSE, type Pauses } from '../../sql/expression/pauses.ts'
import { checkCanceled, type TransactionWork } from './work.ts'

/** Must run between local runs. It throws if the file cannot take the records, and then changes nothing. */
export function spillIfDue({ call }: Pick<TransactionWork, 'call'>): Pauses {
  return call.transaction.isSpillDue ? call.transaction.spill(() => checkCanceled(call)) : NO_PAUSE
}

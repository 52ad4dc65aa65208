/** Internal commands for MULTI/EXEC and WATCH. */
import { exec, execRead, receivers, watch } from './transaction.ts'

export const transactionCommands = { exec, execRead, receivers, watch }

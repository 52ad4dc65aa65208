/** Confirmation prompt for irreversible operations. */

import { createInterface } from 'node:readline/promises'
import { usageError } from '../remote/cli-error.ts'

/** Throws if standard input is not a terminal. */
export async function confirm(question: string): Promise<boolean> {
  if (!process.stdin.isTTY)
    throw usageError('This command requires confirmation, but standard input is not a terminal', 'add --yes')
  const lines = createInterface({ input: process.stdin, output: process.stderr })
  try {
    return /^y(es)?$/i.test((await lines.question(question)).trim())
  } finally {
    lines.close()
  }
}

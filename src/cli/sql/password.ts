/** The password prompt: reads from the terminal without echo. */

import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { CliError, exitCodes, usageError } from '../exit.ts'

export async function askPassword(): Promise<string> {
  if (process.stdin.isTTY !== true) {
    throw usageError('A password can be asked for on a terminal only', 'KVORUM_PASSWORD_FILE')
  }
  process.stderr.write('Password: ')
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() })
  const lines = createInterface({ input: process.stdin, output: silent, terminal: true })
  try {
    return await new Promise((resolve, reject) => {
      lines.once('line', resolve)
      lines.once('close', () => reject(new CliError(exitCodes.interrupted, 'No password was given')))
    })
  } finally {
    lines.close()
    process.stderr.write('\n')
  }
}

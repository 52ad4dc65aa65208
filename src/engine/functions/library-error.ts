/** The error that rejects a FUNCTION command. It is thrown before the command has changed anything. */
import { errorCodeReply } from '../../protocol/reply.ts'

/** An error text may quote arguments, and is truncated to this length. */
const TEXT_MAX = 1_024

export class LibraryError extends Error {
  readonly reply: Buffer

  /** A text stands for its latin1 bytes, and gets the prefix ERR. */
  constructor(problem: string | Buffer) {
    super('The library was rejected')
    this.reply =
      typeof problem === 'string'
        ? Buffer.from(`-ERR ${problem.slice(0, TEXT_MAX).replace(/[\r\n]/g, ' ')}\r\n`, 'latin1')
        : problem
  }
}

/** `what` is followed by the amount, as in 'library is'. */
export function checkLimit(what: string, amount: number, unit: string, limit: number, remedy = ''): void {
  if (amount <= limit) return
  throw new LibraryError(errorCodeReply('TOO_LARGE', `${what} ${amount} ${unit}, limit is ${limit}${remedy}`))
}

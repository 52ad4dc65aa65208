/** Reply helpers: convert engine replies to their wire form, and sort them so that servers can be compared. */
import { toResp2, toResp3 } from '../../frontends/resp/convert.ts'
import { must } from '../../lib/assert.ts'
import { bulkOf } from '../../protocol/reply-elements.ts'

/** Converts a canonical reply to the given protocol, as latin1 text. */
export function asSent(reply: string, protocol: 2 | 3): string {
  const bytes = Buffer.from(reply, 'latin1')
  return (protocol === 2 ? toResp2(bytes) : toResp3(bytes)).toString('latin1')
}

/** The bytes of a bulk string. */
export function bytesIn(reply: string | Buffer): Buffer {
  const bytes = typeof reply === 'string' ? Buffer.from(reply, 'latin1') : reply
  return must(bulkOf(bytes), 'bulk string')
}

/**
 * Sorts the elements after the reply's first line alphabetically, in groups of `together`. Headers of inner arrays are
 * left out.
 */
export function sortedReply(reply: string, together: number): string {
  const [head = '', ...elements] = reply
    .slice(0, -2)
    .split(/(?=\r\n[$:])/)
    .map((part) => part.replace(/\r\n\*\d+$/, ''))
  const groups = elements.flatMap((_, i) => {
    return i % together === 0 ? elements.slice(i, i + together).join('') : []
  })
  return head + groups.sort().join('')
}

/**
 * RESP connections read into a buffer that all of them share (frontends/connection/shared-reads.ts). After spoilReads()
 * it has other bytes as soon as a connection is done with a read: whatever was kept as a view of it shows.
 */
import { RespParser } from '../../frontends/resp/parser.ts'

const OTHER_BYTE = 0xee
/** Reads that were spoiled: a test can see that there were any. */
export let spoiledReads = 0

export function spoilReads(): void {
  const methods: RespParser<unknown> = RespParser.prototype
  const { lend, release } = methods
  let reader: unknown = null
  let lent: Buffer = Buffer.alloc(0)
  methods.lend = function (buffer, length) {
    reader = this
    lent = buffer.subarray(0, length)
    lend.call(this, buffer, length)
  }
  methods.release = function () {
    const args = release.call(this)
    if (this === reader) {
      lent.fill(OTHER_BYTE)
      reader = null
      spoiledReads++
    }
    return args
  }
}

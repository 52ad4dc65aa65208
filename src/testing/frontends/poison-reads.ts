/**
 * Memory poisoning for socket reads. All RESP connections read into one shared buffer
 * (frontends/connection/shared-reads.ts). After poisonReads() it is overwritten as soon as a connection finishes a
 * read, which exposes code that kept a view of it.
 */
import { RespParser } from '../../frontends/resp/parser.ts'

const POISON_BYTE = 0xee
/** The number of poisoned reads, so a test can assert that there were some. */
export let poisonedReads = 0

export function poisonReads(): void {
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
      lent.fill(POISON_BYTE)
      reader = null
      poisonedReads++
    }
    return args
  }
}

/**
 * Memory poisoning for records. Commands write records into memory that the next command reuses
 * (engine/keyspace/record-scratch.ts). After poisonRecords() it is overwritten whenever a command begins, which exposes
 * a store or listener that kept a view.
 */
import { RecordScratch } from '../../engine/keyspace/record-scratch.ts'

const POISON_BYTE = 0xee

export function poisonRecords(): void {
  const methods: RecordScratch = RecordScratch.prototype
  const { begin, take } = methods
  let taken: Buffer[] = []
  methods.take = function (size) {
    const record = take.call(this, size)
    taken.push(record)
    return record
  }
  methods.begin = function () {
    for (const record of taken) record.fill(POISON_BYTE)
    taken = []
    begin.call(this)
  }
}

/**
 * Memory poisoning for records. Commands write records into memory that the next command reuses
 * (engine/keyspace/record-pad.ts). After poisonRecords() it is overwritten whenever a command begins, which exposes a
 * store or listener that kept a view.
 */
import { RecordPad } from '../../engine/keyspace/record-pad.ts'

const OTHER_BYTE = 0xee

export function spoilRecords(): void {
  const methods: RecordPad = RecordPad.prototype
  const { begin, take } = methods
  let taken: Buffer[] = []
  methods.take = function (size) {
    const record = take.call(this, size)
    taken.push(record)
    return record
  }
  methods.begin = function () {
    for (const record of taken) record.fill(OTHER_BYTE)
    taken = []
    begin.call(this)
  }
}

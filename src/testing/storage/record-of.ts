/** A record for the writers of blocks and SSTables, from its decoded parts. */

import { type ByteString, fromByteString } from '../../lib/bytes.ts'
import { RecordView } from '../../storage/lsm/record-view.ts'

export function recordOf(key: ByteString, version: number, value: Buffer | null): RecordView {
  const record = new RecordView(0, Buffer.concat([fromByteString(key), value ?? Buffer.alloc(0)]))
  const valueLength = value?.length ?? -1
  return Object.assign(record, { keyEnd: key.length, version, valueStart: key.length, valueLength })
}

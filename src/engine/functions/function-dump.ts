/** The payload of FUNCTION DUMP and RESTORE: an RDB opcode and the code of each library, then the footer of DUMP. */
import { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'
import type { CommandContext } from '../context.ts'
import { DumpVersion, FOOTER_SIZE, finishDump, isDump } from '../values/any/rdb/dump-format.ts'
import { DUMP_BYTE_PRICE, DumpError, RdbReader } from '../values/any/rdb/rdb-reader.ts'
import { readString, writeString } from '../values/any/rdb/rdb-string.ts'
import { checkLimit, LibraryError } from './library-error.ts'

const LIBRARY_OPCODE = 0xf5
/** Only the release candidates of Redis 7.0 wrote it. */
const EARLY_OPCODE = 0xf6

/** Redis 7.0, the first with functions, reads this version. */
export function encodeLibraries(codes: readonly Buffer[]): Buffer {
  const writer = new ByteWriter()
  for (const code of codes) {
    writer.u8(LIBRARY_OPCODE)
    writeString(writer, code)
  }
  return finishDump(writer, DumpVersion.streams)
}

/** The code of each library. Throws LibraryError. */
export function decodeLibraries({ engineLevel, work }: CommandContext, payload: Buffer): Buffer[] {
  work.charge(payload.length * DUMP_BYTE_PRICE)
  if (!isDump(payload, engineLevel)) throw new LibraryError('DUMP payload version or checksum are wrong')
  const reader = new RdbReader(payload.subarray(0, payload.length - FOOTER_SIZE), work)
  const codes: Buffer[] = []
  let bytes = 0
  while (reader.left > 0) {
    const opcode = reader.u8()
    if (opcode === EARLY_OPCODE) throw new LibraryError('Pre-GA function format not supported')
    if (opcode !== LIBRARY_OPCODE) throw new LibraryError('given type is not a function')
    const code = readCode(reader)
    bytes += code.length
    checkLimit('the payload has at least', codes.push(code), 'libraries', limits.libraries)
    checkLimit('the payload has at least', bytes, 'bytes of code', limits.libraryTotalBytes)
  }
  return codes
}

function readCode(reader: RdbReader): Buffer {
  try {
    return readString(reader)
  } catch (error) {
    throw error instanceof DumpError ? new LibraryError('Failed loading library payload') : error
  }
}

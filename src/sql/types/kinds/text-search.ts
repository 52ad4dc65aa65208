/** The descriptors of tsvector and tsquery. */

import type { TypeDescriptor } from '../descriptor.ts'
import { readBinaryTsQuery, readBinaryTsVector, tsVectorBinary } from '../text-search/binary-forms.ts'
import { readTsQuery, readTsVector } from '../text-search/text-input.ts'
import { TSQUERY_TAG, TsQuery } from '../text-search/tsquery.ts'
import { TSVECTOR_TAG, TsVector } from '../text-search/tsvector.ts'

const DECODED = { cost: 100, bytes: 20 }
const COMMON = {
  row: 'tagged',
  key: 'object',
  hasUnorderedKeys: true,
  isLong: true,
  text: String,
  surcharges: { read: { cost: 600, bytes: 80 }, print: DECODED, compare: DECODED },
} as const

export const tsvector: TypeDescriptor<TsVector> = {
  ...COMMON,
  number: 31,
  catalog: [{ name: 'tsvector', oid: 3614, arrayOid: 3643, category: 'U' }],
  object: { tag: TSVECTOR_TAG, read: (reader) => new TsVector(Buffer.from(reader.bytes())) },
  readText: readTsVector,
  binary: tsVectorBinary,
  readBinary: readBinaryTsVector,
}

export const tsquery: TypeDescriptor<TsQuery> = {
  ...COMMON,
  number: 32,
  catalog: [{ name: 'tsquery', oid: 3615, arrayOid: 3645, category: 'U' }],
  storage: 'p',
  object: { tag: TSQUERY_TAG, read: (reader) => new TsQuery(Buffer.from(reader.bytes())) },
  readText: (text) => readTsQuery(text),
  binary: ({ bytes }) => bytes,
  readBinary: readBinaryTsQuery,
}

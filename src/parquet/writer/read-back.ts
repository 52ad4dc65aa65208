/**
 * Read-back verification: decodes a new Parquet file as external readers will, and compares every value with its
 * source. No file is committed without it. Row groups are decoded while still in memory, and the whole file is then
 * read from disk and checked against its checksum. Values are compared in their physical types, so no precision is
 * lost.
 */
import {
  type DecodedArray,
  parquetMetadata,
  parquetSchema,
  type RowGroup,
  type SchemaElement,
  type SchemaTree,
} from 'hyparquet'
import { readColumn } from 'hyparquet/src/column.js'
import { DEFAULT_PARSERS } from 'hyparquet/src/convert.js'
import { getTreePath } from 'hyparquet/src/schema.js'
import { codedError } from '../../lib/coded-error.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { JobFile } from '../../storage/disk.ts'
import type { FileColumn, PhysicalValue } from './columns.ts'

/** Checks a row group whose bytes begin at `offset` in the file. `values` are given column by column. */
export function checkGroup(
  path: string,
  group: RowGroup,
  { schema, columns }: { readonly schema: SchemaElement[]; readonly columns: readonly FileColumn[] },
  { bytes, offset }: { readonly bytes: Buffer; readonly offset: number },
  values: readonly (readonly PhysicalValue[])[],
): void {
  const tree = parquetSchema({ schema })
  for (const [i, { name }] of columns.entries()) {
    const found = readValues(group, tree, name, bytes, offset)
    const expected = values[i] as readonly PhysicalValue[]
    if (found.length !== expected.length || expected.some((value, row) => !isSame(value, found[row])))
      throw damaged(path, `column ${name}`)
  }
}

/** Checks that the disk returns the bytes that were written, and that the footer lists all row groups. */
export function checkFile(file: JobFile, checksum: number, groups: readonly RowGroup[]): void {
  const bytes = file.read(0, file.size())
  if (crc32(bytes) !== checksum) throw damaged(file.path, 'its bytes')
  const found = parquetMetadata(new Uint8Array(bytes).buffer).row_groups
  const isWhole = groups.every((group, i) =>
    group.columns.every(({ meta_data }, at) => {
      const known = found[i]?.columns[at]?.meta_data
      return (
        known?.data_page_offset === meta_data?.data_page_offset && known?.num_values === meta_data?.num_values
      )
    }),
  )
  if (!isWhole || found.length !== groups.length) throw damaged(file.path, 'its index')
}

/** Reads column `name` of a row group. Every column has exactly one leaf. */
function readValues(
  group: RowGroup,
  tree: SchemaTree,
  name: string,
  bytes: Buffer,
  offset: number,
): readonly unknown[] {
  const chunk = group.columns.find(({ meta_data }) => meta_data?.path_in_schema[0] === name)?.meta_data
  if (chunk === undefined) return []
  const schemaPath = getTreePath(tree, chunk.path_in_schema)
  const {
    converted_type: _converted,
    logical_type: _logical,
    ...element
  } = (schemaPath.at(-1) as SchemaTree).element
  const from = Number(chunk.dictionary_page_offset ?? chunk.data_page_offset) - offset
  const view = new DataView(bytes.buffer, bytes.byteOffset + from, Number(chunk.total_compressed_size))
  const count = Number(group.num_rows)
  const { data } = readColumn(
    { view, offset: 0 },
    { groupStart: 0, selectStart: 0, selectEnd: count, groupRows: count },
    {
      ...chunk,
      pathInSchema: chunk.path_in_schema,
      element,
      schemaPath,
      parsers: DEFAULT_PARSERS,
      utf8: false,
    },
  )
  return data.length === 1 ? Array.from(data[0] as ArrayLike<unknown>) : data.flatMap(valuesOf)
}

function valuesOf(page: DecodedArray): unknown[] {
  return Array.from(page as ArrayLike<unknown>)
}

/** The reader wraps an optional column's list in another list, which is empty for NULL. */
function isSame(expected: PhysicalValue, found: unknown): boolean {
  if (expected === null)
    return found === null || found === undefined || (Array.isArray(found) && found.length === 0)
  if (typeof expected === 'string') return isSame(Buffer.from(expected), found)
  if (expected instanceof Uint8Array)
    return found instanceof Uint8Array && Buffer.compare(expected, found) === 0
  if (typeof expected === 'object') {
    const lists = found as readonly unknown[]
    const list = Array.isArray(lists[0]) ? lists[0] : lists
    return list.length === expected.length && expected.every((value, i) => isSame(value, list[i]))
  }
  if (found instanceof Uint8Array) return typeof expected === 'bigint' && wideInteger(found) === expected
  if (typeof expected === 'bigint') return found === expected || BigInt(found as number) === expected
  return Object.is(expected, found)
}

/** Big-endian, signed. */
function wideInteger(bytes: Uint8Array): bigint {
  return BigInt.asIntN(8 * bytes.length, BigInt(`0x${Buffer.from(bytes).toString('hex')}`))
}

function damaged(path: string, what: string): Error {
  return codedError('CORRUPT', `${path} does not hold what was written: ${what}`)
}

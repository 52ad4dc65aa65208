/** The Parquet reader: yields the rows of a file, one row group at a time. */
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import { decompress } from 'fzstd'
import {
  type AsyncBuffer,
  type Compressors,
  type FileMetaData,
  parquetMetadataAsync,
  parquetRead,
  parquetSchema,
} from 'hyparquet'
import { typeText } from '../../../sql/types/print.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import { bytesText } from '../../progress.ts'
import { BadInput, type RecordBatches } from '../bad-input.ts'
import type { ImportInput } from '../files/input.ts'
import type { FileRow, RowFile } from '../files/rows.ts'
import { TemporaryFile } from '../files/spool.ts'
import { asStored, decoderOf, type ParquetColumnDecoder, TABLE_METADATA_KEY } from './parquet-types.ts'
import { columnName } from './row-reader.ts'

/** A row group is read into memory whole. */
const GROUP_BYTES_MAX = 1e9
const GROUP_VALUES_MAX = 100e6
const BATCH_ROWS = 5_000
const MAGIC = 'PAR1'

const compressors: Compressors = {
  GZIP: (bytes, size) => gunzipSync(bytes, { maxOutputLength: size + 1 }),
  BROTLI: (bytes, size) => brotliDecompressSync(bytes, { maxOutputLength: size + 1 }),
  ZSTD: (bytes, size) => decompress(bytes, new Uint8Array(size)),
}
const utf8Decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const parsers = {
  stringFromBytes: (bytes: Uint8Array) => bytes && utf8Decoder.decode(bytes),
  timestampFromNanoseconds: (nanos: bigint) => nanos,
}

/** `only` lists the columns to read. */
export async function openParquet(input: ImportInput, only: readonly string[] | undefined): Promise<RowFile> {
  const { file, close } = await seekable(input)
  try {
    const metadata = await parquetMetadataAsync(file, { geoparquet: false }).catch((error: Error) => {
      throw new BadInput(`the Parquet file is corrupt or truncated (${error.message})`, 'copy the file again')
    })
    const trees = parquetSchema(metadata).children.filter(({ element: { name } }) => {
      return columnName(name, only) !== null || columnName(name, undefined) === null
    })
    const names = trees.map(({ element }) => element.name)
    const forms = trees.map(decoderOf)
    const facts = tableMetadataIn(metadata)
    const types = forms.map(({ type }, at) => facts.types.get(names[at] ?? '') ?? type)
    const stored = { ...metadata, schema: metadata.schema.map(asStored) }
    const rows = rowsOf({ input, file, metadata: stored, names, forms })
    return {
      names,
      namesAt: 0,
      types,
      ...(facts.primaryKey && { primaryKey: facts.primaryKey }),
      rows,
      close,
    }
  } catch (error) {
    close()
    throw error
  }
}

/** Parquet metadata is at the end of the file, so a stream is first copied to disk. */
async function seekable(
  input: ImportInput,
): Promise<{ readonly file: AsyncBuffer; readonly close: () => void }> {
  const { file: handle, size } = input
  if (
    handle !== null &&
    size > 0 &&
    (await handle.read(Buffer.alloc(4), 0, 4, 0)).buffer.toString() === MAGIC
  ) {
    const slice = async (start: number, end = size): Promise<ArrayBuffer> => {
      const bytes = new Uint8Array(Math.min(end, size) - start)
      return (await handle.read(bytes, 0, bytes.length, start)).buffer.buffer
    }
    return { file: { byteLength: size, slice }, close: () => {} }
  }
  const copy = new TemporaryFile()
  try {
    for await (const chunk of input.chunks()) {
      copy.append(chunk)
      if (copy.read(0, 4).toString() !== MAGIC) throw new BadInput('not a Parquet file', '--format')
    }
  } catch (error) {
    copy.close()
    throw error
  }
  const slice = (start: number, end = copy.size): ArrayBuffer =>
    copy.read(start, end - start).buffer as ArrayBuffer
  return { file: { byteLength: copy.size, slice }, close: () => copy.close() }
}

/** Reads the types that Parquet cannot express from our metadata. Any other type there is not trusted. */
function tableMetadataIn({ key_value_metadata }: FileMetaData): {
  types: Map<string, SqlType>
  primaryKey?: string[]
} {
  try {
    const facts = JSON.parse(key_value_metadata?.find(({ key }) => key === TABLE_METADATA_KEY)?.value ?? '')
    const types = Object.entries<SqlType>(facts.types).filter(([, type]) =>
      /^(?:FLOAT|JSON|FILE|EMBEDDING\(\d+\))$/.test(typeText(type)),
    )
    return { types: new Map(types), ...(facts.primaryKey && { primaryKey: facts.primaryKey.map(String) }) }
  } catch {
    return { types: new Map() }
  }
}

interface Opened {
  readonly input: ImportInput
  readonly file: AsyncBuffer
  readonly metadata: FileMetaData
  readonly names: string[]
  readonly forms: readonly ParquetColumnDecoder[]
}

async function* rowsOf(opened: Opened): RecordBatches<FileRow> {
  const { input, metadata, names, forms } = opened
  let rowStart = 0
  for (const group of metadata.row_groups) {
    const count = Number(group.num_rows)
    const bytes = Number(group.total_byte_size)
    if (bytes > GROUP_BYTES_MAX || count * names.length > GROUP_VALUES_MAX) {
      const what = `a row group of ${count} rows (${bytesText(bytes)}) is too large to read`
      throw new BadInput(what, 'rewrite the file with row groups of 100,000 rows', rowStart + 1)
    }
    const columns = await readGroup(opened, rowStart, count)
    for (let from = 0; from < count; from += BATCH_ROWS) {
      const length = Math.min(BATCH_ROWS, count - from)
      input.position = Math.floor((input.size * (rowStart + from + length)) / Number(metadata.num_rows))
      yield Array.from({ length }, (_, at) => {
        const cells = forms.map(({ cell }, column) => {
          const value = columns[column]?.[from + at] ?? null
          return value === null ? null : cell(value)
        })
        return { position: rowStart + from + at + 1, names, cells }
      })
    }
    rowStart += count
  }
}

/** Returns one array per column. */
async function readGroup(
  { file, metadata, names }: Opened,
  rowStart: number,
  count: number,
): Promise<unknown[][]> {
  const columns = names.map((): unknown[] => [])
  try {
    await parquetRead({
      ...{ file, metadata, compressors, parsers, rowStart },
      rowEnd: rowStart + count,
      columns: names,
      utf8: false,
      onChunk: ({ columnName: name, columnData }) => {
        const column = columns[names.indexOf(name)] ?? []
        for (const value of columnData) column.push(value)
      },
    })
    if (columns.some(({ length }) => length !== count))
      throw new Error('the length of a column differs from the row count')
    return columns
  } catch (error) {
    const { message } = error as Error
    const remedy = /codec/.test(message)
      ? 'rewrite the file with snappy, gzip, brotli or zstd compression'
      : 'copy the file again'
    throw new BadInput(`cannot read the file past this row (${message})`, remedy, rowStart + 1)
  }
}

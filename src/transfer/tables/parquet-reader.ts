/** The Parquet reader: yields the rows of a file, and holds only one page of each column in memory. */
import { readSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { typeText } from '../../sql/types/print.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { BadInput, type RecordBatches, withInputPosition } from '../bad-input.ts'
import type { ImportInput } from '../files/input.ts'
import type { FileRow, RowFile } from '../files/rows.ts'
import { TemporaryFile } from '../files/spool.ts'
import { ColumnCursor } from '../parquet/column-cursor.ts'
import {
  ENCRYPTED_MAGIC,
  encrypted,
  leavesOf,
  PARQUET_MAGIC,
  type ParquetField,
  type ParquetFooter,
  type ParquetRowGroup,
  readFooter,
  type SeekableFile,
} from '../parquet/footer.ts'
import type { TransferStats } from '../task.ts'
import { isImported, isSystemColumn } from './column-names.ts'
import { cellReader, type ParquetCellReader, type ParquetRowState } from './parquet-cells.ts'
import { TABLE_METADATA_KEY } from './parquet-types.ts'

const BATCH_ROWS = 5_000
const BATCH_BYTES = 1024 * 1024

type OpenFile = SeekableFile & { close(): void }

/** `only` lists the columns to read. */
export async function openParquet(
  input: ImportInput,
  only: readonly string[] | undefined,
  tally: Pick<TransferStats, 'warn'>,
): Promise<RowFile> {
  const file = await seekable(input)
  try {
    const footer = footerOf(file)
    const stored = footer.columns.map(({ name }) => name)
    const columns = footer.columns.filter(
      ({ name }) => isImported(name, stored, only) || isSystemColumn(name),
    )
    const onTruncated = ({ path }: ParquetField): void =>
      tally.warn('Truncated nanoseconds to microseconds', `column ${path.join('.')}`)
    const row: ParquetRowState = { cursors: new Map(), length: 0, problem: null, onTruncated }
    const readers = columns.map((column) => cellReader(column, row))
    const names = columns.map(({ name }) => name)
    if (names.length === 0 && footer.rows > 0)
      throw new BadInput(
        only === undefined ? 'the file has no columns' : 'the file has none of the columns in --columns',
      )
    const facts = tableMetadataIn(footer)
    return {
      names,
      namesAt: 0,
      types: readers.map(({ type }, at) => facts.types.get(names[at] ?? '') ?? type),
      ...(facts.primaryKey && { primaryKey: facts.primaryKey }),
      rows: rowsOf({ input, file, footer, columns, names, readers, row }),
      close: () => file.close(),
    }
  } catch (error) {
    file.close()
    throw error
  }
}

/** Parquet metadata is at the end of the file, so a stream is first copied to disk. */
async function seekable(input: ImportInput): Promise<OpenFile> {
  const { file: handle, size } = input
  if (handle !== null && size > 0) {
    const read = (at: number, length: number): Buffer => {
      const bytes = Buffer.allocUnsafe(length)
      return bytes.subarray(0, readSync(handle.fd, bytes, 0, length, at))
    }
    if (read(0, 4).toString() === PARQUET_MAGIC) return { size, read, close: () => {} }
  }
  const copy = new TemporaryFile()
  try {
    for await (const chunk of input.chunks()) {
      copy.append(chunk)
      const magic = copy.read(0, 4).toString()
      if (magic === ENCRYPTED_MAGIC) throw encrypted()
      if (magic !== PARQUET_MAGIC) throw new BadInput('not a Parquet file', '--format')
    }
    return copy
  } catch (error) {
    copy.close()
    throw error
  }
}

function footerOf(file: SeekableFile): ParquetFooter {
  try {
    return readFooter(file)
  } catch (error) {
    if (!(error instanceof BadInput)) throw error
    throw new BadInput(`cannot read the footer of the Parquet file: ${error.message}`, error.remedy)
  }
}

/** Reads the types that Parquet cannot express from our metadata. Any other type there is not trusted. */
function tableMetadataIn({ metadata }: ParquetFooter): {
  types: Map<string, SqlType>
  primaryKey?: string[]
} {
  try {
    const facts = JSON.parse(metadata(TABLE_METADATA_KEY) ?? '')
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
  readonly file: SeekableFile
  readonly footer: ParquetFooter
  readonly columns: readonly ParquetField[]
  readonly names: readonly string[]
  readonly readers: readonly ParquetCellReader[]
  readonly row: ParquetRowState
}

async function* rowsOf(opened: Opened): RecordBatches<FileRow> {
  const { input, footer, names, readers, row } = opened
  let position = 1
  let batch: (FileRow | BadInput)[] = []
  let batchBytes = 0
  try {
    for (const [index, { rows }] of footer.groups.entries()) {
      if (rows > 0) openGroup(opened, index)
      for (const end = position + rows; position < end; position++) {
        const cells = readers.map(({ read }) => read())
        batch.push(
          row.problem === null ? { position, names, cells } : withInputPosition(row.problem, position),
        )
        batchBytes += row.length + cells.length
        row.length = 0
        row.problem = null
        if (batch.length < BATCH_ROWS && batchBytes < BATCH_BYTES && position < footer.rows) continue
        input.position = Math.floor((input.size * position) / footer.rows)
        yield batch
        batch = []
        batchBytes = 0
        // Reads are synchronous, and signals and progress reports need the event loop.
        await setImmediate()
      }
    }
  } catch (error) {
    const failure = withInputPosition(error, position)
    yield batch
    throw failure
  }
}

function openGroup({ file, footer, columns, row }: Opened, index: number): void {
  const { rows, chunks } = footer.groups[index] as ParquetRowGroup
  const scan = { file, rows, name: `row group ${index + 1} of ${footer.groups.length}`, heldBytes: 0 }
  const wanted = new Set(columns.flatMap(leavesOf))
  const stored = chunks()
  row.cursors.clear()
  for (const leaf of footer.columns.flatMap(leavesOf)) {
    const chunk = stored.next().value
    if (wanted.has(leaf)) row.cursors.set(leaf, new ColumnCursor(scan, leaf, chunk))
  }
}

/** The Parquet writer: one row group per page, with the same types as the files of FLUSH TABLE. */

import type { DecodedArray } from 'hyparquet'
import { ByteWriter, ParquetWriter } from 'hyparquet-writer'
import { fileColumnOf, schemaOf } from '../../parquet/writer/columns.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { shapeOfList } from '../../sql/types/array-shape.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { isList, type Value } from '../../sql/types/value.ts'
import type { ExportContent } from '../files/output.ts'
import { valueOfText } from './cell-reader.ts'
import { TABLE_METADATA_KEY } from './parquet-types.ts'
import type { ExportRows } from './table-rows.ts'

export async function* rowsAsParquet({ columns, primaryKey, pages }: ExportRows): ExportContent {
  // A FLOAT is stored with the precision of a DOUBLE.
  const types = columns.map(({ type }): SqlType => (type.kind === 'float' ? { kind: 'double' } : type))
  const fileColumns = columns.map(({ name }, at) =>
    fileColumnOf({ id: at + 1, name, type: types[at] as SqlType }),
  )
  const facts = {
    types: Object.fromEntries(columns.map(({ name, type }) => [name, type])),
    ...(primaryKey.length > 0 && { primaryKey }),
  }
  const writer = new ByteWriter()
  const kvMetadata = [{ key: TABLE_METADATA_KEY, value: JSON.stringify(facts) }]
  const parquet = new ParquetWriter({
    writer,
    schema: schemaOf(fileColumns),
    kvMetadata,
    createdBy: 'kvorum',
  })
  const written = (): Buffer => {
    const bytes = Buffer.from(writer.getBytes())
    writer.index = 0
    return bytes
  }
  for await (const rows of pages) {
    if (rows.length === 0) continue
    const columnData = fileColumns.map(({ name, physical }, at) => {
      const data = rows.map((row) => {
        const value = valueOfText(row[at] ?? null, types[at] as SqlType)
        const stored = physical(value)
        const lost = lostPart(value, stored)
        if (lost === null) return stored
        const remedy = 'use another format, or cast the column to text with --query'
        throw new CliError(exitCodes.failed, `Column ${name} has ${lost}, which Parquet cannot hold`, remedy)
      })
      return { name, data: data as DecodedArray }
    })
    parquet.write({ columnData, rowGroupSize: rows.length })
    yield written()
  }
  parquet.finish()
  yield written()
}

/** What an import could not restore from `stored`. A column has one depth of lists, and a DECIMAL has no NaN. */
function lostPart(value: Value, stored: unknown): string | null {
  if (value !== null && stored === null) return 'NaN'
  if (!isList(value)) return null
  if (shapeOfList(value) !== undefined) return 'an array with several dimensions'
  const hasNaN = Array.isArray(stored) && value.some((item, at) => item !== null && stored[at] === null)
  return hasNaN ? 'NaN' : null
}

/** A test fixture that runs the readers of an import on bytes, without a cluster. */
import { printValue, typeText } from '../../sql/types/print.ts'
import { BadInput, mapRecords, type RecordBatches } from '../bad-input.ts'
import { NULL_MARK, openCsv } from '../files/csv.ts'
import { openJsonLines } from '../files/json-lines.ts'
import { type RowFile, spelledName } from '../files/rows.ts'
import { textOf } from '../files/text.ts'
import { keysInCsv } from '../keys/csv-keys.ts'
import { keysInJson } from '../keys/json-keys.ts'
import type { TransferKey } from '../keys/key-record.ts'
import type { ImportOptions } from '../options.ts'
import { valueOfText } from '../tables/cell-reader.ts'
import { RowMapper } from '../tables/row-reader.ts'
import { type InferenceSource, readSchema } from '../tables/schema-inference.ts'
import type { TransferTable } from '../tables/table.ts'
import { TransferStats } from '../task.ts'
import { testContext } from './workbench.ts'

export interface TestFile {
  readonly content: string | Buffer
  /** The format is CSV unless these say otherwise. */
  readonly options?: ImportOptions
  readonly chunkBytes?: number
}

export interface FileReading<T> {
  readonly records: T[]
  /** The errors, each with its position and remedy, and then the warnings. */
  readonly messages: string[]
}

/** Reads into `existing`, or as --create does. Values are in their text form. */
export async function readAsRows(
  given: TestFile,
  existing?: TransferTable,
): Promise<FileReading<(string | null)[]> & { readonly columns: string }> {
  let columns = ''
  const reading = await read(given, async (source) => {
    const { options, task } = source
    const { table, rows, locales } = await readSchema(source, existing ?? { namespace: 't', name: 't' }, null)
    columns = table.columns.map(({ name, type }) => `${name} ${typeText(type)}`).join(', ')
    const mapper = new RowMapper(table, options.columns, locales, task.tally)
    return mapRecords(rows, (row) => {
      const values = mapper.read(row)?.values ?? []
      return table.columns.map(({ type }, at) => {
        const value = valueOfText(values[at] ?? null, type)
        return value === null ? null : printValue(value, type)
      })
    })
  })
  return { ...reading, columns }
}

export function readAsKeys(given: TestFile): Promise<FileReading<TransferKey>> {
  return read(given, async ({ file, options, task }) => {
    const keyOptions = { ...options, nowMs: () => 0 }
    return options.format === 'jsonl' ? keysInJson(file, keyOptions) : keysInCsv(file, keyOptions, task.tally)
  })
}

async function read<T>(
  { content, options = {}, chunkBytes = 1024 }: TestFile,
  convert: (source: InferenceSource) => Promise<RecordBatches<T>>,
): Promise<FileReading<T>> {
  const bytes = Buffer.from(content)
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes)
  }
  const tally = new TransferStats()
  const input = { isArray: false }
  const records: T[] = []
  const errors: BadInput[] = []
  try {
    const texts = textOf(chunks(), options.encoding)
    const nulls = [NULL_MARK, ...(options.null === undefined ? [] : [options.null])]
    const namesOf = (width: number): string[] => Array.from({ length: width }, (_, at) => spelledName('', at))
    const file: RowFile =
      options.format === 'jsonl'
        ? openJsonLines(texts, input)
        : await openCsv(texts, options, { tally, nulls, namesOf })
    for await (const batch of await convert({ task: { ...testContext(), tally }, input, file, options })) {
      for (const record of batch) {
        if (record instanceof BadInput) errors.push(record)
        else records.push(record)
      }
    }
  } catch (error) {
    if (!(error instanceof BadInput)) throw error
    errors.push(error)
  }
  const messages = errors.map(({ position, message, remedy }) => `${position}: ${message}; ${remedy}`)
  return { records, messages: [...messages, ...tally.warnings] }
}

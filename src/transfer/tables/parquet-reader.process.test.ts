/** Tests of the Parquet reader with files of DuckDB and pyarrow, both intact and corrupt. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { brotliCompressSync, constants, gzipSync } from 'node:zlib'
import type { CompressionCodec } from 'hyparquet'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { SeededRandom } from '../../lib/random.ts'
import { fileColumnOf, schemaOf } from '../../parquet/writer/columns.ts'
import { typeText } from '../../sql/types/print.ts'
import { askDuckDb, skipWithoutDuckDb } from '../../testing/duckdb.ts'
import { BadInput } from '../bad-input.ts'
import { ImportInput } from '../files/input.ts'
import { isJsonCell } from '../files/rows.ts'
import { TransferStats } from '../task.ts'
import { openParquet } from './parquet-reader.ts'

const folder = mkdtempSync(join(tmpdir(), 'kvorum-parquet-'))
after(() => rmSync(folder, { recursive: true }))

/**
 * Written by pyarrow, with what DuckDB cannot write: checksums, version 2 pages, DELTA_BYTE_ARRAY and RLE booleans.
 * It is not compressed, so only the checksums protect its values.
 */
const ARROW_FILE = Buffer.from(
  `
  UEFSMRUGFSgVKBW1ipKgCEwVCBUCFQgVChUEFQASHAAAAAMNgAEEAwH/////DwEAAAABAAAAFQYVbBVsFdui6YoNTBUIFQIVCBUOFQQVABIcAAAA
  AwuAAQQDAAcEAAAACAAAAAAAAAAAAAAAAAAAAIABBAMMBwIAAAAIAAAAAAAAAHByZWZpeGVyFQYVNBU0FZPJ2oACTBUIFQIVCBUSFQQVABIcAAAA
  AwsAAAAAAAAAAAAAAAAAAAAAAAD4APA/gH8VBhUQFRAV5YPSsAxMFQgVAhUIFQYVBBUAEhwAAAADDQIAAAADBRUEFRQVFBXnzPwHPBUEFQASAAAB
  AAAAeAEAAAB5FQYVEBUQFefNtJUITBUMFQYVCBUQFQYVBBIcAAAAAyIDGw8BAwIVBBmMNQAYBnNjaGVtYRUKABUCJQIYAXUlGkysEyASAAAAFQwl
  AhgBcyUATBwAAAAVCiUCGAFmABUAJQIYAWIANQIYAWwVAhUGTDwAAAA1BBgEbGlzdBUCABUMJQIYB2VsZW1lbnQlAEwcAAAAFggZHBlcJgAcFQIZ
  JQYKGRgBdRUAFggWZBZkJghJHBUAFQoVAgA8KQYZJgIGAAAAJgAcFQwZJQYOGRgBcxUAFggWqAEWqAEmbEkcFQAVDhUCADwWGBkGGSYCBgAAACYA
  HBUKGSUGEhkYAWYVABYIFnAWcCaUAkkcFQAVEhUCADwpBhkmAgYAAAAmABwVABkVBhkYAWIVABYIFkwWTCaEA0kcFQAVBhUCADwpBhkmAgYAAAAm
  ABwVDBk1AAYQGTgBbARsaXN0B2VsZW1lbnQVABYMFoYBFoYBJooEJtADKSwVBBUAFQIAFQAVEBUCADwWBhkmCAQZRgICAgYAAAAWzgQWCCYIFs4E
  ACggcGFycXVldC1jcHAtYXJyb3cgdmVyc2lvbiAyNC4wLjAZXBwAABwAABwAABwAABwAAACqAQAAUEFSMQ==`,
  'base64',
)
const ARROW_ROWS = [
  ['4294967295', 'prefix', '1.5', 'true', '["x",null]'],
  [null, 'prefer', '-0', null, '[]'],
  ['2147483648', null, null, 'false', null],
  ['0', '', 'Infinity', 'true', '["y","x"]'],
]

interface Outcome {
  readonly types: string[]
  readonly rows: (string | null)[][]
  readonly errors: string[]
  readonly warnings: string[]
}

/** Any error other than BadInput fails the test. */
async function read(source: string | Buffer, only?: string[]): Promise<Outcome> {
  const path = typeof source === 'string' ? source : join(folder, 'bytes.parquet')
  if (typeof source !== 'string') writeFileSync(path, source)
  const input = await ImportInput.open(path)
  const tally = new TransferStats()
  const { types, rows, errors }: Omit<Outcome, 'warnings'> = { types: [], rows: [], errors: [] }
  try {
    const file = await openParquet(input, only, tally)
    types.push(...(file.types ?? []).map(typeText))
    for await (const batch of file.rows) {
      for (const row of batch) {
        if (row instanceof BadInput) errors.push(row.message)
        else
          rows.push(row.cells.map((cell) => (isJsonCell(cell) ? cell.json : (cell?.toString('hex') ?? null))))
      }
    }
  } catch (error) {
    if (!(error instanceof BadInput)) throw error
    errors.push(error.message)
  } finally {
    await input.close()
  }
  return { types, rows, errors, warnings: tally.warnings }
}

/** Returns the paths of the files that DuckDB writes, one for each list of options. */
function duckDbFiles(query: string, ...options: string[]): string[] {
  const paths = options.map((one) => join(folder, `${one.replace(/\W+/g, '-')}.parquet`))
  askDuckDb(options.map((one, at) => `COPY (${query}) TO '${paths[at]}' (${one});`).join(''))
  return paths
}

/** A file with one page, whose content `compress` replaces. */
function fileWith(codec: CompressionCodec, compress: (page: Uint8Array) => Uint8Array): Buffer {
  const columnData = [{ name: 'n', data: [7, 8, 9], type: 'INT32' as const, encoding: 'PLAIN' as const }]
  return Buffer.from(parquetWriteBuffer({ columnData, codec, compressors: { [codec]: compress } }))
}

const VARIANTS = ['uncompressed', 'snappy', 'gzip', 'brotli', 'zstd', 'lz4'].flatMap((codec) =>
  ['V1', 'V2'].map((version) => `COMPRESSION ${codec}, PARQUET_VERSION ${version}`),
)

/** A value in DuckDB, the type and text that it becomes, and its JSON if that is not the quoted text. */
const VALUES: readonly (readonly [string, string, string, string?])[] = [
  ['true', 'BOOLEAN', 'true', 'true'],
  ['0.1::FLOAT', 'FLOAT', '0.1', '0.1'],
  ["'-inf'::DOUBLE", 'DOUBLE', '-Infinity'],
  ['-1.50::DECIMAL(4, 2)', 'DECIMAL(4, 2)', '-1.50', '-1.50'],
  ['-12345678901234567890.12', 'DECIMAL(22, 2)', '-12345678901234567890.12', '-12345678901234567890.12'],
  ['18446744073709551615::UBIGINT', 'DECIMAL(20, 0)', '18446744073709551615', '18446744073709551615'],
  ["'__proto__'", 'TEXT', '__proto__'],
  ["'ü'::ENUM('ü')", 'TEXT', 'ü'],
  ["'\\x00\\xFF'::BLOB", 'BYTES', '00ff', '"\\\\x00ff"'],
  [`'{"a":1.10}'::JSON`, 'JSON', '{"a":1.10}', '{"a":1.10}'],
  ["'00112233-4455-6677-8899-aabbccddeeff'::UUID", 'UUID', '00112233-4455-6677-8899-aabbccddeeff'],
  ["DATE '2024-01-31'", 'DATE', '2024-01-31'],
  ["DATE '-infinity'", 'DATE', '-infinity'],
  ["TIME '23:59:59.000001'", 'TIME', '23:59:59.000001'],
  ["TIMESTAMP_MS '1969-12-31 23:59:59.5'", 'TIMESTAMP', '1969-12-31 23:59:59.5'],
  ["TIMESTAMP_NS '1969-12-31 23:59:59.999999'", 'TIMESTAMP', '1969-12-31 23:59:59.999999'],
  ["TIMESTAMP '-infinity'", 'TIMESTAMP', '-infinity'],
  ["TIMESTAMPTZ '2024-01-31 12:00:00+01'", 'DATETIME', '2024-01-31 11:00:00+00'],
  ["INTERVAL '14 months 3 days 4.5 seconds'", 'TEXT', '1 year 2 mons 3 days 00:00:04.5'],
  ["{'__proto__': [[1], [], NULL]}", 'JSON', '{"__proto__":[[1],[],null]}', '{"__proto__":[[1],[],null]}'],
]

describe('a file of DuckDB', { skip: skipWithoutDuckDb() }, () => {
  test('has exact integers of every width and sign, in every encoding and codec', async () => {
    const ranges = Object.entries({ TINYINT: 8n, SMALLINT: 16n, INTEGER: 32n, BIGINT: 64n }).flatMap(
      ([type, bits]) => [
        { type, min: -(2n ** (bits - 1n)), max: 2n ** (bits - 1n) - 1n },
        { type: `U${type}`, min: 0n, max: 2n ** bits - 1n },
      ],
    )
    // The values jump between the two ends of the range, and the first is the largest.
    const items = ranges.map(
      ({ type, min, max }) =>
        `(CASE n % 3 WHEN 0 THEN ${max} - n // 3 WHEN 1 THEN ${min} + n // 3 END)::${type}`,
    )
    const expected = Array.from({ length: 300 }, (_, n) =>
      ranges.map(({ min, max }) => [`${max - BigInt(n) / 3n}`, `${min + BigInt(n) / 3n}`, null][n % 3]),
    )
    const options = VARIANTS.flatMap((one) =>
      [0, 1000].map((limit) => `${one}, DICTIONARY_SIZE_LIMIT ${limit}`),
    )
    const query = `SELECT ${items.map((item, at) => `${item} c${at}`)} FROM (SELECT range::HUGEINT n FROM range(300))`
    const paths = duckDbFiles(query, ...options)
    const encodings = askDuckDb(`SELECT DISTINCT encodings FROM parquet_metadata(${JSON.stringify(paths)})`)
    assert.match(JSON.stringify(encodings), /DELTA_BINARY_PACKED/)
    for (const path of paths) assert.deepEqual((await read(path)).rows, expected, path)
  })

  test('has values that mean the same in a column, a list, a struct and both sides of a map', async () => {
    const items = VALUES.map(
      ([sql], at) => `${sql} a${at}, [a${at}, NULL] b${at}, {'m': MAP {a${at}: a${at}}} c${at}`,
    )
    const expected = VALUES.flatMap(([, , text, json = JSON.stringify(text)]) => {
      return [text, `[${json},null]`, `{"m":{${json.startsWith('"') ? json : JSON.stringify(json)}:${json}}}`]
    })
    for (const path of duckDbFiles(
      `SELECT ${items} FROM range(2)`,
      'PARQUET_VERSION V1',
      'DICTIONARY_SIZE_LIMIT 100',
    )) {
      const types = VALUES.flatMap(([, type]) => [type, 'JSON', 'JSON'])
      assert.deepEqual(await read(path), { types, rows: [expected, expected], errors: [], warnings: [] })
    }
  })

  test('loses nanoseconds with a warning', async () => {
    const [path = ''] = duckDbFiles("SELECT TIMESTAMP_NS '1969-12-31 23:59:59.999999999' t", 'FORMAT parquet')
    const { rows, warnings } = await read(path)
    assert.deepEqual(rows, [['1969-12-31 23:59:59.999999']])
    assert.deepEqual(warnings, ['Truncated nanoseconds to microseconds: column t'])
  })

  test('is refused for a VARIANT column, unless that is excluded', async () => {
    const [path = ''] = duckDbFiles('SELECT 1::VARIANT v, 2 id', 'FORMAT parquet')
    assert.deepEqual((await read(path)).errors, ['column "v" has the unsupported type VARIANT'])
    assert.deepEqual((await read(path, ['id'])).rows, [['2']])
  })

  test('is refused if a dictionary expands a row beyond the limit', async () => {
    const query = "SELECT [repeat('x', 100_000) FOR n IN range(600)] l"
    const [path = ''] = duckDbFiles(query, 'COMPRESSION zstd')
    assert.match(
      `${(await read(path)).errors}`,
      /^the row exceeds the limit of .* in column "l.list.element"$/,
    )
  })

  test('with random damage gives an error or the declared number of rows', async () => {
    const query =
      "SELECT n, n / 7 f, 'text ' || n s, [{'a': n % 2, 'b': [n % 3, NULL]}] l FROM range(40) t(n)"
    const random = new SeededRandom(1)
    for (const path of duckDbFiles(query, ...VARIANTS)) {
      const intact = readFileSync(path)
      for (let round = 0; round < 40; round++) {
        const bytes = Buffer.from(intact)
        random.bytes(1 + random.below(4)).copy(bytes, random.below(bytes.length))
        const { rows, errors } = await read(bytes)
        assert.ok(errors.length > 0 || rows.length === 40, `${path}, round ${round}`)
      }
    }
  })
})

describe('a file with checksums', () => {
  test('is read', async () => {
    assert.deepEqual((await read(ARROW_FILE)).rows, ARROW_ROWS)
  })

  test('names the column and row group of a corrupt page', async () => {
    const bytes = Buffer.from(ARROW_FILE)
    bytes.write('P', bytes.indexOf('prefix'))
    assert.match(
      `${(await read(bytes)).errors}`,
      /^cannot read column "s" in row group 1 of 1: the checksum of the page/,
    )
  })

  test('never gives a wrong row, whichever byte of a page or its header is damaged', async () => {
    const random = new SeededRandom(2)
    const footerAt = ARROW_FILE.length - 8 - ARROW_FILE.readUInt32LE(ARROW_FILE.length - 8)
    for (let at = 0; at < footerAt; at++) {
      const bytes = Buffer.from(ARROW_FILE)
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 + random.below(255)), at)
      const { rows, errors } = await read(bytes)
      assert.deepEqual(
        rows,
        errors.length === 0 ? ARROW_ROWS : ARROW_ROWS.slice(0, rows.length),
        `byte ${at}`,
      )
    }
  })

  test('is refused if it is truncated', async () => {
    for (const length of [4, 11, 200, ARROW_FILE.length - 1])
      assert.match(`${(await read(ARROW_FILE.subarray(0, length))).errors}`, /^cannot read the footer/)
  })
})

test('the smallest timestamp is -infinity, as in PostgreSQL', async () => {
  const schema = schemaOf([fileColumnOf({ id: 1, name: 't', type: { kind: 'datetime' } })])
  const file = parquetWriteBuffer({ schema, columnData: [{ name: 't', data: [-(2n ** 63n)] }] })
  assert.deepEqual((await read(Buffer.from(file))).rows, [['-infinity']])
})

test("the codec LZ4 is read with and without Hadoop's framing", async () => {
  const literals = (bytes: Uint8Array): Buffer => Buffer.of(bytes.length << 4, ...bytes)
  const block = (bytes: Uint8Array): number[] => [0, 0, 0, bytes.length + 1, ...literals(bytes)]
  const framings = [
    literals,
    (page: Uint8Array) => Buffer.of(0, 0, 0, 12, ...block(page.subarray(0, 5)), ...block(page.subarray(5))),
    (page: Uint8Array) =>
      Buffer.of(0, 0, 0, 5, ...block(page.subarray(0, 5)), 0, 0, 0, 7, ...block(page.subarray(5))),
  ]
  for (const framing of framings)
    assert.deepEqual((await read(fileWith('LZ4', framing))).rows, [['7'], ['8'], ['9']])
})

test('a page that expands beyond its declared size, or falls short of it, is refused', async () => {
  const zeros = Buffer.alloc(1 << 20)
  const zstdHeader = [0x28, 0xb5, 0x2f, 0xfd, 0, 0x58]
  const pages: [CompressionCodec, Buffer][] = [
    ['GZIP', Buffer.concat(Array(4_000).fill(gzipSync(zeros)))],
    ['BROTLI', brotliCompressSync(zeros, { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } })],
    // Each block repeats one byte 128 Ki times.
    ['ZSTD', Buffer.concat([Buffer.from(zstdHeader), Buffer.alloc(400_000, Buffer.of(2, 0, 16, 0))])],
    ['ZSTD', Buffer.of(...zstdHeader, (4 << 3) | 3, 0, 0, 7)],
    ['LZ4_RAW', Buffer.concat([Buffer.of(0x1f, 0, 1, 0), Buffer.alloc(1 << 20, 255), Buffer.of(0, 0)])],
    ['SNAPPY', Buffer.concat([Buffer.of(12, 0, 0), Buffer.alloc(30_000, Buffer.of(0xfe, 1, 0))])],
  ]
  for (const [codec, page] of pages) {
    const what = `cannot decompress a page with ${codec}: its size differs from the size in its header`
    const { errors } = await read(fileWith(codec, () => page))
    assert.deepEqual(errors, [`cannot read column "n" in row group 1 of 1: ${what}`])
  }
})

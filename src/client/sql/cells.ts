/** Conversion of SQL result cells to the JavaScript values that lose the least information. */

/** A column of a result. */
export interface Column {
  readonly name: string
  /** `Text`, `BigInt`, `Decimal` and so on. */
  readonly type: string
}

export interface ColumnJson {
  readonly name: string
  readonly data_type: string | object
}

const DAY_MS = 86_400_000
const MICROS_PER_SECOND = 1_000_000

const dateOfMicros = (micros: number): Date => new Date(Math.floor(micros / 1_000))

const READERS: Readonly<Record<string, (cell: never) => unknown>> = {
  BigInt: (digits: string) => BigInt(digits),
  Json: (text: string) => JSON.parse(text),
  Bytes: (bytes: number[]) => Uint8Array.from(bytes),
  Timestamp: dateOfMicros,
  DateTime: dateOfMicros,
  // Dates and times of day stay strings: as a Date they would shift with the time zone.
  Date: (days: number) => new Date(days * DAY_MS).toISOString().split('T')[0],
  Time: (micros: number) => {
    const seconds = Math.floor(micros / MICROS_PER_SECOND)
    const whole = [seconds / 3_600, (seconds / 60) % 60, seconds % 60].map((part) => digits(part, 2))
    return `${whole.join(':')}${`.${digits(micros % MICROS_PER_SECOND, 6)}`.replace(/\.?0*$/, '')}`
  },
}

function digits(number: number, count: number): string {
  return String(Math.floor(number)).padStart(count, '0')
}

export function columnsOf(schema: readonly ColumnJson[]): Column[] {
  return schema.map(({ name, data_type: type }) => ({
    name,
    type: typeof type === 'string' ? type : (Object.keys(type)[0] as string),
  }))
}

/** `cellOf` returns undefined for a column that the row omits. */
export function rowOf<Row>(columns: readonly Column[], cellOf: (name: string, at: number) => unknown): Row {
  const members = columns.flatMap(({ name, type }, at) => {
    const cell = cellOf(name, at)
    const read = READERS[type]
    return cell === undefined
      ? []
      : [[name, cell === null || read === undefined ? cell : read(cell as never)]]
  })
  return Object.fromEntries(members)
}

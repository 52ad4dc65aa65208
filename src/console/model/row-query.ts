/** The filters, order and page of a grid, and their form in the URL. */

/** Whether each operator takes a value. */
export const OPERATORS = {
  '=': true,
  '<>': true,
  '<': true,
  '<=': true,
  '>': true,
  '>=': true,
  contains: true,
  like: true,
  'is null': false,
  'is not null': false,
} as const

export const PAGE_SIZES = [25, 50, 100, 250]
const PAGE_SIZE = 50

export type RowFilter = readonly [column: string, operator: keyof typeof OPERATORS, value: string]

export interface RowQuery {
  readonly filters: readonly RowFilter[]
  readonly sort: string | null
  readonly isDescending: boolean
  /** From 1. */
  readonly page: number
  readonly size: number
}

/** Throws if the filters are malformed: ignoring them would show rows that the link did not mean. */
export function rowQueryOf({ where, sort, desc, page, size }: Readonly<Record<string, string>>): RowQuery {
  return {
    filters: where === undefined ? [] : filtersOf(where),
    sort: sort ?? null,
    isDescending: desc !== undefined,
    page: /^[1-9]\d{0,11}$/.test(page ?? '') ? Number(page) : 1,
    size: PAGE_SIZES.find((one) => String(one) === size) ?? PAGE_SIZE,
  }
}

export function whereParam(filters: readonly RowFilter[]): string | undefined {
  return filters.length === 0 ? undefined : JSON.stringify(filters)
}

function filtersOf(where: string): RowFilter[] {
  try {
    const filters: unknown = JSON.parse(where)
    if (Array.isArray(filters) && filters.every(isFilter)) return filters
  } catch {
    // Reported below.
  }
  throw new Error('The filters in this address are malformed')
}

function isFilter(filter: unknown): filter is RowFilter {
  if (!Array.isArray(filter) || filter.length !== 3) return false
  return filter.every((part) => typeof part === 'string') && Object.hasOwn(OPERATORS, `${filter[1]}`)
}

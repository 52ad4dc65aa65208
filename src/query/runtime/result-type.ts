/** ResultType (P7): the columns that a client was told to expect from a prepared statement. */

import type { DescribedColumn } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { oidOfType } from '../../sql/types/postgres/builtin-types.ts'

export class ResultType {
  readonly columns: readonly DescribedColumn[]
  /** The columns of the last plan that was checked. Most executions use the same plan. */
  #checked: readonly DescribedColumn[] | null = null

  constructor(columns: readonly DescribedColumn[]) {
    this.columns = columns
  }

  /** Throws SqlFailure if the client would misread rows with these columns. */
  check(columns: readonly DescribedColumn[]): void {
    if (columns === this.#checked) return
    const isSame = ({ name, type }: DescribedColumn, at: number): boolean => {
      const expected = this.columns[at] as DescribedColumn
      return name === expected.name && oidOfType(type) === oidOfType(expected.type)
    }
    if (columns.length !== this.columns.length || !columns.every(isSame))
      throw new SqlFailure('RESULT_TYPE_CHANGED')
    this.#checked = columns
  }
}

/**
 * ReturnedRecords (F5): the untyped records that functions return to one nested statement. The statement's plan cannot
 * know their fields and carries their text, so the routine that runs it exchanges each text for its record afterwards.
 */

import { notSupported } from '../../../sql/errors/failure.ts'
import { detached } from '../../../sql/expression/compile.ts'
import { RECORD_TEXT } from '../../../sql/expression/routine-access.ts'
import { isIdenticalType } from '../../../sql/types/compatibility.ts'
import type { RowType } from '../../../sql/types/sql-type.ts'
import { contentBytesOf, type Value } from '../../../sql/types/value.ts'
import type { QueryMemory } from '../../runtime/query-memory.ts'
import { type InnerResult, type Routine, type RoutineRun, VALUE_BYTES } from '../routine-run.ts'
import { ANY_RECORD, MEMORY_OWNER } from './variables.ts'

export class ReturnedRecords {
  readonly #run: RoutineRun
  #byText: Map<Value, Value> | null = null
  /** Null once two records have differed in their fields. */
  #type: RowType | null = ANY_RECORD
  /** It is separate, because what a function takes from the shared memory is released when it returns. */
  #memory: QueryMemory | null = null

  constructor(run: RoutineRun) {
    this.#run = run
  }

  /** Throws SqlFailure. */
  add(text: Value, record: Value, type: RowType): void {
    if (this.#byText === null) this.#type = type
    else if (this.#type !== null && !isIdenticalType(this.#type, type)) this.#type = null
    this.#memory ??= this.#run.reads.memory.open(this.#run.session.principal)
    this.#memory.take(2 * VALUE_BYTES + contentBytesOf(text) + contentBytesOf(record), MEMORY_OWNER)
    this.#byText ??= new Map()
    this.#byText.set(text, detached(record))
  }

  /** Restores the records if they are the only column of the result. Throws SqlFailure. */
  *restore(result: InnerResult): Routine<InnerResult> {
    const column = result.columns?.length === 1 ? result.columns[0] : undefined
    if (column?.type !== RECORD_TEXT) return result
    if (this.#type === null)
      throw notSupported('a column of records with different fields', 'cast them to text')
    const rows: Value[][] = []
    for (const [text = null] of result.rows) {
      const record = text === null ? null : this.#byText?.get(text)
      if (record === undefined) return result
      rows.push([record])
      if (this.#run.isDue()) yield* this.#run.pause()
    }
    const bytes = result.bytes + (this.#memory?.bytes ?? 0)
    return { ...result, columns: [{ ...column, type: this.#type }], rows, bytes }
  }

  release(): void {
    this.#memory?.release()
  }
}

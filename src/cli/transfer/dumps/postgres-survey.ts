/**
 * PostgresSurvey: what the later statements of a dump say about its tables. A primary key moves into its CREATE TABLE,
 * because adding it after the rows would write each of them again. The rows of partitions go into their parent.
 */
import type { FileContext } from '../tables/statement-file.ts'
import { type LexedStatement, listAt } from './dump-lexer.ts'
import type { DumpStatement, RowTarget } from './dump-records.ts'

/** A name as pg_dump writes it, with its schema. */
export const DUMPED_NAME = '(?:"[^"]*"|[^\\s"(\',])+'
const CREATE_TABLE = new RegExp(`^CREATE (?:UNLOGGED )?TABLE (${DUMPED_NAME}) \\(`)
const ALTER_TABLE = `^ALTER TABLE (?:ONLY )?(${DUMPED_NAME})\\s+`
const PRIMARY_KEY = new RegExp(`${ALTER_TABLE}ADD (CONSTRAINT ${DUMPED_NAME} PRIMARY KEY \\([^()\\n]+\\))$`)
const ATTACH = new RegExp(`${ALTER_TABLE}ATTACH PARTITION (${DUMPED_NAME})`)
const TABLE_OF = new RegExp(
  `^(?:(?:CREATE (?:UNLOGGED )?|ALTER |COMMENT ON )TABLE|CREATE (?:UNIQUE )?INDEX ${DUMPED_NAME} ON) (?:ONLY )?(${DUMPED_NAME})`,
)

interface SurveyedTable {
  readonly name: string
  readonly columns: readonly string[]
  primaryKey?: string
  parent?: SurveyedTable
}

export class PostgresSurvey {
  readonly #tables = new Map<string, SurveyedTable>()

  note({ text, tokens }: LexedStatement, context: FileContext): void {
    const name = CREATE_TABLE.exec(text)?.[1]
    if (name !== undefined) {
      const { items } = listAt(
        tokens,
        tokens.findIndex(({ word }) => word === '('),
      )
      const columns = items.flatMap(([first]) =>
        first === undefined || first.word === 'constraint' ? [] : [first.text],
      )
      this.#tables.set(objectKey(name, context), { name, columns })
    }
    const [, keyed, primaryKey] = PRIMARY_KEY.exec(text) ?? []
    const table = this.#find(keyed, context)
    if (table !== undefined && primaryKey !== undefined) table.primaryKey = primaryKey
    const [parent, partition] = (ATTACH.exec(text) ?? []).slice(1).map((one) => this.#find(one, context))
    if (parent !== undefined && partition !== undefined && rootOf(parent) !== partition)
      partition.parent = parent
  }

  /** Returns the statements to run for one of the dump. */
  adapted({ line, text, tokens }: LexedStatement, context: FileContext): DumpStatement[] {
    const record = { position: line, line, text, context }
    if (/^ALTER INDEX .* ATTACH PARTITION /.test(text)) return []
    const table = this.#find(TABLE_OF.exec(text)?.[1], context)
    if (table === undefined) return [record]
    if (table.parent !== undefined || PRIMARY_KEY.test(text)) return []
    if (this.#find(ATTACH.exec(text)?.[2], context) !== undefined) return []
    if (!CREATE_TABLE.test(text)) return [record]
    const { end } = listAt(
      tokens,
      tokens.findIndex(({ word }) => word === '('),
    )
    const closing = tokens[end - 1]?.start ?? text.length
    const head = text.slice(0, closing) + (table.primaryKey === undefined ? '' : `, ${table.primaryKey}`)
    const clause = tokens[end]
    if (clause?.word !== 'partition') return [{ ...record, text: head + text.slice(closing) }]
    const instead = `${table.name} gets the rows of all partitions, but not their own indexes and constraints`
    return [
      { ...record, line: clause.line, text: '', lacks: 'PARTITION BY', instead },
      { ...record, text: `${head})` },
    ]
  }

  /** A partition can have its columns in another order than its parent. */
  redirected(target: RowTarget): RowTarget {
    const table = this.#find(target.table, target.context)
    if (table?.parent === undefined) return target
    return {
      ...target,
      table: rootOf(table).name,
      columns: target.columns.length > 0 ? target.columns : table.columns,
    }
  }

  #find(name: string | undefined, context: FileContext): SurveyedTable | undefined {
    return name === undefined ? undefined : this.#tables.get(objectKey(name, context))
  }
}

function rootOf(table: SurveyedTable): SurveyedTable {
  let root = table
  while (root.parent !== undefined) root = root.parent
  return root
}

/** Dumps of old versions set the search path instead of qualifying names. */
export function objectKey(name: string, { database, namespace }: FileContext): string {
  return `${database}\0${namespace}\0${name}`
}

/** A session in the `postgres` dialect on an in-process node, with the answers that a client would see. */

import { must } from '../../lib/assert.ts'
import { modifierOf, oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import { postgresText } from '../../sql/types/postgres/text-form.ts'
import { type RowList, SqlNode } from '../queries/sql-node.ts'
import type { WireAnswer } from './wire-client.ts'

export class LocalSession {
  readonly node: SqlNode

  constructor(node = new SqlNode()) {
    this.node = node
  }

  async query(text: string): Promise<WireAnswer> {
    const { results, error } = await this.node.answer(text, [], {}, { dialect: 'postgres' })
    if (error?.kind === 'sql') return { error: { C: error.failure.form.state, M: error.failure.message } }
    if (error !== null) return { error: { C: 'XX000', M: error.code } }
    const result = must(results.at(-1), 'result')
    if (result.kind === 'done') return { columns: null, rows: [], tag: '' }
    const verb = result.kind === 'rows' ? 'SELECT' : result.verb.toUpperCase()
    const tag = `${verb} ${verb === 'INSERT' ? '0 ' : ''}${result.count}`
    const list = (result.kind === 'rows' ? result.sink : result.returned?.sink) as RowList | undefined
    if (list === undefined) return { columns: null, rows: [], tag }
    return {
      columns: list.columns.map(({ name, type }) => ({
        name,
        oid: oidOfType(type),
        modifier: modifierOf(type),
      })),
      rows: list.rows.map((row) =>
        list.columns.map(({ type }, at) => {
          const value = row[at] ?? null
          return value === null ? null : postgresText(value, type, 'UTC')
        }),
      ),
      tag,
    }
  }
}

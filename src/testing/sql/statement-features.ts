/** Statement classifier: finds which feature a statement needs beyond a single table, using the parser. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { parse } from '../../sql/parser/parse.ts'

/** 'plain' means at most one table. */
export type StatementFeature = 'plain' | 'join' | 'subquery' | 'set operation' | 'view' | 'WITH' | 'window'

const VIEW_NAME = /\bview\s+(?:if\s+(?:not\s+)?exists\s+)?"?(\w+)/i

/** The view that a statement creates or drops. */
export function viewOf(sql: string): string | undefined {
  return /^\s*(?:create|drop)\b/i.test(sql) ? VIEW_NAME.exec(sql)?.[1] : undefined
}

export class FeatureClassifier {
  /** The views that earlier statements have created. */
  readonly #views = new Set<string>()

  of(sql: string): StatementFeature {
    const view = viewOf(sql)
    if (view !== undefined) {
      this.#views.add(view.toLowerCase())
      return 'view'
    }
    try {
      const found = new Set<StatementFeature>()
      for (const { statement } of parse(sql)) this.#search(statement, 0, found)
      const order: readonly StatementFeature[] = [
        'view',
        'join',
        'subquery',
        'set operation',
        'WITH',
        'window',
      ]
      return order.find((subject) => found.has(subject)) ?? 'plain'
    } catch (error) {
      // A statement that the parser rejects counts as plain, so that its failure is not excused.
      if (error instanceof SqlFailure) return 'plain'
      throw error
    }
  }

  #search(node: unknown, queries: number, found: Set<StatementFeature>): void {
    if (typeof node !== 'object' || node === null) return
    if (Array.isArray(node)) {
      for (const item of node) this.#search(item, queries, found)
      return
    }
    const { kind, name, with: tables, window } = node as Record<string, unknown>
    if (kind === 'join') found.add('join')
    if (kind === 'set') found.add('set operation')
    if (kind === 'query' && queries > 0) found.add('subquery')
    if (Array.isArray(tables) && tables.length > 0) found.add('WITH')
    if (window !== undefined && window !== null) found.add('window')
    if (kind === undefined && typeof name === 'string' && this.#views.has(name)) found.add('view')
    const inside = kind === 'query' ? queries + 1 : queries
    for (const value of Object.values(node)) this.#search(value, inside, found)
  }
}

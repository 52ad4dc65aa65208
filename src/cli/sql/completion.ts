/** Tab completion for the SQL shell: keywords, and schema names as of the last reload. */

import { metaNames } from './meta-commands.ts'
import type { SqlApiResponse } from './response.ts'
import type { SqlSession } from './session.ts'

const KEYWORDS =
  'ADD ALL ALTER AND AS ASC AVG BEGIN BETWEEN BIGINT BOOLEAN BY CASE CAST CHECK COLUMN COMMIT CONFLICT COUNT ' +
  'CREATE DATE DECIMAL DEFAULT DELETE DESC DESCRIBE DISTINCT DO DOUBLE DROP ELSE END EXISTS EXPLAIN FALSE FLUSH ' +
  'FROM GROUP HAVING IF ILIKE IN INDEX INSERT INT INTERVAL INTO IS JSON KEY LIKE LIMIT MAX MIN NAMESPACE NOT ' +
  'NOTHING NULL OFFSET ON OR ORDER PRIMARY RENAME RETURNING ROLLBACK SELECT SET SHARED SHOW STORAGE SUM TABLE ' +
  'TABLES TEXT THEN TIMESTAMP TO TRUE TRUNCATE UNIQUE UPDATE USE UUID VALUES WHEN WHERE WITH'
const NAMES =
  'SELECT table_schema, table_name, column_name FROM information_schema.columns ORDER BY table_schema, table_name'
/** Statements that may change the schema. */
const SCHEMA_CHANGE = /^\s*(?:create|drop|alter|use|begin)\b/i
/** The last word of a line, including a namespace qualifier. */
const LAST_WORD = /[\w.\\?]*$/

export class Completion {
  readonly #keywords = KEYWORDS.split(' ')
  #names: readonly string[] = []

  /** Errors are ignored, because the next statement will report them. */
  async reload(session: SqlSession): Promise<void> {
    try {
      this.#names = namesIn((await session.ask(NAMES)).answer, session.namespace)
    } catch {
      this.#names = []
    }
  }

  async afterStatement(session: SqlSession, statement: string): Promise<void> {
    if (SCHEMA_CHANGE.test(statement)) await this.reload(session)
  }

  /** A readline completer: returns the candidates for the last word, and that word. */
  complete(line: string): [string[], string] {
    const word = LAST_WORD.exec(line)?.[0] ?? ''
    if (word.startsWith('\\')) return [metaNames.filter((name) => name.startsWith(word)), word]
    if (word === '') return [[], word]
    const isLower = word !== word.toUpperCase()
    const keywords = this.#keywords.map((keyword) => (isLower ? keyword.toLowerCase() : keyword))
    const lowerWord = word.toLowerCase()
    const names = this.#names.filter((name) => name.toLowerCase().startsWith(lowerWord))
    return [[...keywords.filter((keyword) => keyword.startsWith(word)), ...names], word]
  }
}

/** Qualified table names, bare names for the current namespace, and column names. */
function namesIn({ results }: SqlApiResponse, namespace: string): readonly string[] {
  const names = new Set<string>()
  for (const row of results[0]?.rows ?? []) {
    const [space = '', table = '', column = ''] = row.map(String)
    if (space === namespace) names.add(table)
    names.add(`${space}.${table}`).add(column)
  }
  return [...names].filter((name) => /^[\w.]+$/.test(name)).sort()
}

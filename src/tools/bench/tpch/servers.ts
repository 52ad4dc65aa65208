/** The loaded servers of the TPC-H benchmark, and their clients. */

import { plainCell } from '../../../testing/sql/result-comparison.ts'
import { SqlHttp } from '../../../testing/sql/sql-http.ts'
import type { Print } from '../markdown-table.ts'
import { withServerPair } from '../server-pair.ts'
import type { TextRows } from './answers.ts'
import { loadStatements } from './data.ts'

export interface TpchServers {
  kvorum(text: string): Promise<TextRows>
  postgres(text: string): Promise<TextRows>
  readonly redisPort: number
}

/** Runs `use` on loaded servers. Unless `folder` is '', the data is kept there, and loaded only the first time. */
export function withTpchServers<T>(
  scale: number,
  folder: string,
  print: Print,
  use: (servers: TpchServers) => Promise<T>,
): Promise<T> {
  return withServerPair(folder, `tpch-${scale}`, async ({ node, postgres, loadOnce }) => {
    const { httpPort, redisPort } = node.options
    const [http, session] = [new SqlHttp(httpPort), postgres.connect()]
    const kvorum = async (text: string): Promise<TextRows> => {
      const answer = await http.ask(text, 'default')
      if (answer.kind === 'error') throw new Error(answer.message)
      const { rows, types } = answer
      return rows.map((row) => row.map((cell, at) => (cell === null ? null : plainCell(cell, types[at]))))
    }
    try {
      await loadOnce(async () => {
        print(`Loading scale ${scale}`)
        for (const text of loadStatements(scale)) await Promise.all([kvorum(text), session.rows(text)])
      })
      return await use({ kvorum, postgres: session.rows, redisPort })
    } finally {
      http.close()
      session.close()
    }
  })
}

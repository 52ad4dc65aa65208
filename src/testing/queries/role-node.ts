/** Role fixture: a node without a cluster, on which each account has a PostgreSQL session in each database. */

import { ROOT } from '../../api/execute.ts'
import { LocalSession } from '../postgres/local-session.ts'
import { SqlNode } from './sql-node.ts'

export class RoleNode {
  readonly node = new SqlNode().withBackfill()
  readonly #sessions = new Map<string, LocalSession>()

  /** The messages of the notices for a session's last query. */
  noticesOf(who: string): string[] {
    return (this.#sessions.get(who)?.notices ?? []).map(({ message }) => message)
  }

  /** `who` is `account` or `account@database`. Returns the rows (`1|a, 2|b`), the tag, or the SQLSTATE and message. */
  async ask(who: string, text: string): Promise<string> {
    const [name = '', database = 'kvorum'] = who.split('@')
    const session =
      this.#sessions.get(who) ??
      new LocalSession(this.node, {
        database,
        principal: name === 'root' ? ROOT : await this.node.principalOf(name),
      })
    const refusal = await session.connection().then(
      () => null,
      ({ code, message }) => `ERROR ${code} ${message}`,
    )
    if (refusal !== null) return refusal
    this.#sessions.set(who, session)
    const answer = await session.query(text)
    if ('error' in answer) return `ERROR ${answer.error.C} ${answer.error.M}`
    return answer.columns === null ? answer.tag : answer.rows.map((row) => row.join('|')).join(', ')
  }

  /** Sends each text by itself. Throws if one fails. */
  async run(who: string, ...texts: readonly string[]): Promise<this> {
    for (const text of texts) {
      const answer = await this.ask(who, text)
      if (answer.startsWith('ERROR')) throw new Error(`${who}: ${text}: ${answer}`)
    }
    return this
  }
}

/** ShellTransaction: the transaction that the command line has open on one node, which it keeps alive. */
import { TRANSACTION_RENEW_MS } from '../../protocol/transaction-lease.ts'
import type { SqlServer } from '../../remote/sql/servers.ts'

export class ShellTransaction {
  readonly id: string
  readonly server: SqlServer
  /** Its dialect and database. */
  readonly language: string
  /** `lost`: the node no longer has it. Its remaining statements must fail, rather than run outside it. */
  status: 'open' | 'failed' | 'lost' = 'open'
  readonly #send: (sql: string) => Promise<unknown>
  readonly #timer: NodeJS.Timeout

  constructor(
    id: string,
    server: SqlServer,
    language: string,
    send: (sql: string, id: string) => Promise<unknown>,
  ) {
    this.id = id
    this.server = server
    this.language = language
    // A node that hears nothing rolls back by itself.
    this.#send = (sql) => send(sql, id).catch(() => {})
    this.#timer = setInterval(() => this.#send(''), TRANSACTION_RENEW_MS).unref()
  }

  forget(): void {
    this.status = 'lost'
    clearInterval(this.#timer)
  }

  async abandon(): Promise<void> {
    if (this.status === 'lost') return
    this.forget()
    await this.#send('ROLLBACK')
  }
}

/**
 * A copy of a table maintained by a live query. When a node fails, it resumes on another one from the last `_seq` that
 * it received. It fails on any duplicate that a client must never see.
 */
import assert from 'node:assert/strict'
import { loginHeaders, rowsOf } from '../clients/sql-request.ts'
import { type HttpEndpoint, LineStream } from './line-stream.ts'
import { until } from './wait.ts'

type Row = Readonly<Record<string, unknown>>

/** As KalamDB's clients read it. */
interface Message {
  readonly type: 'subscription_ack' | 'initial_data_batch' | 'change' | 'error'
  readonly batch_control?: { readonly last_seq_id?: number }
  readonly change_type?: 'insert' | 'update' | 'delete'
  readonly rows?: readonly Row[]
  readonly old_values?: readonly Row[]
  readonly message?: string
}

export class LiveCopy {
  changes = 0
  readonly #table: string
  readonly #stream: LineStream
  /** Keyed by id. */
  readonly #rows = new Map<unknown, Row>()
  /** The last `_seq` received, or null if there is none yet. */
  #seq: number | null = null

  /** Starts with the node at index `at`. */
  constructor(
    nodes: readonly HttpEndpoint[],
    at: number,
    table: string,
    { columns = '*', login }: { readonly columns?: string; readonly login?: string } = {},
  ) {
    this.#table = table
    const sql = encodeURIComponent(`SELECT ${columns} FROM ${table}`)
    this.#stream = new LineStream({
      nodes,
      at,
      request: () => ({
        path: `/v1/live?format=ndjson&batch_size=10&sql=${sql}${this.#seq === null ? '' : `&from=${this.#seq}`}`,
        headers: loginHeaders(login),
      }),
      line: (message: Message) => this.#take(message),
    })
  }

  /** How often it resumed on another node. */
  get resumed(): number {
    return this.#stream.resumed
  }

  get node(): HttpEndpoint {
    return this.#stream.node
  }

  get rows(): Row[] {
    return [...this.#rows.values()]
  }

  /** The error or invalid message that has ended the query, if any. */
  get failure(): Error | null {
    return this.#stream.failure
  }

  close(): void {
    this.#stream.close()
  }

  /** Waits until the copy matches the table on `node`. */
  async equals(node: HttpEndpoint): Promise<void> {
    const sql = `SELECT id, _seq FROM ${this.#table} ORDER BY id`
    const rows = JSON.stringify(await rowsOf(node, sql, { isStale: true }))
    await until(`the copy of ${this.#table} to have all rows`, (saw) => {
      this.#stream.check()
      const own = this.rows.map(({ id, _seq }) => [id, _seq])
      const found = JSON.stringify(own.sort(([a], [b]) => Number(a) - Number(b)))
      saw(found.slice(0, 1_000))
      return found === rows
    })
  }

  #take({
    type,
    batch_control: control,
    change_type: kind,
    rows = [],
    old_values: old = [],
    message,
  }: Message): void {
    // A node that installs a snapshot forgets its logins. It ends the stream, which then resumes on the next node.
    if (type === 'error' && message?.startsWith('NOT_READY')) return
    assert.notEqual(type, 'error', message)
    if (type === 'initial_data_batch') {
      for (const row of rows) {
        assert(!this.#rows.has(row.id), `${this.#table} has ${row.id} twice`)
        this.#rows.set(row.id, row)
      }
    }
    if (type === 'change') {
      this.changes++
      const [row] = kind === 'delete' ? old : rows
      const seq = Number(row?._seq)
      assert(seq > (this.#seq ?? 0), `change ${seq} of ${this.#table} came behind ${this.#seq}`)
      this.#seq = seq
      if (kind === 'delete') this.#rows.delete(row?.id)
      else this.#rows.set(row?.id, row as Row)
    }
    this.#seq = control?.last_seq_id ?? this.#seq
  }
}

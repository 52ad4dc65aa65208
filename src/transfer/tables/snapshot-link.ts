/**
 * SnapshotLink: a stand-in for a ClusterLink whose SQL reads all see one snapshot, because they share an interactive
 * transaction. No transaction spans groups (M14), so the sharded tables share a second one.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { TRANSACTION_RENEW_MS } from '../../protocol/transaction-lease.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import type { SqlApiResponse } from '../../remote/sql/response.ts'
import { type ClusterLink, refusalIn, type TransferResponse } from '../cluster-link.ts'

const BEGIN = 'BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT begun'
const State = { unknownTransaction: '25P01', aborted: '25P02', crossGroup: '0A000', tooOld: '72000' } as const
/** A load balancer may choose another node for each request, and only one has the transaction. */
const ROUTING_ATTEMPTS = 100
/** An export does not wait longer for a cluster that is down, only to end its transactions. */
const END_MS = 2_000

export class SnapshotLink {
  readonly #link: ClusterLink
  readonly #transactions: string[] = []
  /** The output may block for longer than a transaction's lease. */
  readonly #renewal = setInterval(() => void this.#sendToAll(''), TRANSACTION_RENEW_MS).unref()

  /** A read has failed because the snapshot is gone, as it is with its node. */
  isLost = false

  constructor(link: ClusterLink) {
    this.#link = link
  }

  /** The request must be a read in `classic`. The first one takes the snapshot. */
  async post(_path: string, request: object): Promise<TransferResponse> {
    const response = await this.#read(0, request)
    return stateOf(response) === State.crossGroup ? this.#read(1, request) : response
  }

  /** Frees the snapshots, which would otherwise last until their leases end. */
  async end(): Promise<void> {
    clearInterval(this.#renewal)
    await Promise.race([this.#sendToAll('ROLLBACK'), pause(END_MS, null, { ref: false })])
  }

  async #read(number: number, request: object): Promise<TransferResponse> {
    this.#transactions[number] ??= await this.#begin()
    const transaction = this.#transactions[number]
    for (;;) {
      const response = await this.#send({ ...request, transaction })
      const state = stateOf(response)
      if (state === null) return response
      if (state === State.unknownTransaction || state === State.tooOld) this.#lose(response)
      // Callers go on after a refusal, such as that of a page that is too large.
      const undone = await this.#send({ sql: 'ROLLBACK TO begun', transaction })
      if (stateOf(undone) !== null) this.#lose(undone)
      // The link has repeated the request after a temporary failure, which had aborted the transaction.
      if (state !== State.aborted) return response
    }
  }

  async #begin(): Promise<string> {
    const { text } = await this.#send({ sql: BEGIN, transaction: 'new' })
    const { transaction } = JSON.parse(text) as SqlApiResponse
    if (transaction?.status === 'open') return transaction.id
    throw new CliError(exitCodes.failed, `Cannot take a snapshot: ${refusalIn(text).reason}`)
  }

  async #send(request: object): Promise<TransferResponse> {
    for (let attempt = 1; ; attempt++) {
      const response = await this.#link.post('/v1/api/sql', request, 'read')
      if (stateOf(response) !== State.unknownTransaction || attempt === ROUTING_ATTEMPTS) return response
    }
  }

  #lose({ text }: TransferResponse): never {
    this.isLost = true
    throw new CliError(
      exitCodes.failed,
      `The export has lost its snapshot: ${refusalIn(text).reason}`,
      'run it again',
    )
  }

  #sendToAll(sql: string): Promise<unknown> {
    return Promise.allSettled(this.#transactions.map((transaction) => this.#send({ sql, transaction })))
  }
}

/** The SQLSTATE of a refusal, or null after a success. */
function stateOf({ status, text }: TransferResponse): string | null {
  return status === 200 ? null : ((JSON.parse(text) as SqlApiResponse).error?.sqlstate ?? '')
}

/** Subscriber: a live query on an owner's rows, which outlives its connection and keeps a copy of them. */
import type { LiveRow } from '../../../api/live.ts'
import { optionsOf } from '../small-cluster.ts'
import type { ClientConnection } from '../transactions/client-connection.ts'
import { check } from '../violation.ts'
import type { OwnerLogin, OwnerOracle } from './oracle.ts'

const SQL = 'SELECT id, token FROM default.notes'

export class OwnerSubscriber {
  readonly #login: OwnerLogin
  readonly #oracle: OwnerOracle
  readonly #name: string
  /** The tokens by id. */
  readonly #copy = new Map<number, number>()
  readonly #received: number[] = []
  #hasEnded = false

  constructor(
    { machine, node, principal, processId }: ClientConnection,
    login: OwnerLogin,
    oracle: OwnerOracle,
  ) {
    this.#login = login
    this.#oracle = oracle
    this.#name = `The live query of connection ${processId} at ${machine.name}`
    const request = {
      id: 'notes',
      connection: `${processId}`,
      sql: SQL,
      from: null,
      lastRows: null,
      batchRows: 2,
    }
    const ended = (): void => {
      this.#hasEnded = true
    }
    machine.sim.process.onExit(ended)
    machine.sim.process.schedule(0, 'subscribe', () =>
      node.live.open(
        request,
        { ...optionsOf(machine, node), principal },
        {
          hasRoom: true,
          opened() {},
          batch: (rows) => {
            for (const row of rows) this.#receive(row)
          },
          change: ({ key, after }) =>
            after === null ? this.#copy.delete(Number(key[0])) : this.#receive(after),
          settled() {},
          ended,
        },
      ),
    )
  }

  /** What it has yet to do on a healed cluster; '' if nothing. */
  get lag(): string {
    if (this.#hasEnded) return ''
    if (this.#login.revokedAt < Infinity) return `${this.#name} outlives its login`
    const [found, expected] = [
      [...this.#copy.values()].sort(),
      this.#oracle.tokensOf(this.#login.owner).sort(),
    ]
    return `${found}` === `${expected}` ? '' : `${this.#name} has [${found}], not [${expected}]`
  }

  /** The checks wait until the end, because an exception in a sink would only end the query. */
  verify(): void {
    const received = this.#received
    for (const token of received) this.#oracle.checkVisible(this.#login, token, this.#name)
    check(new Set(received).size === received.length, () => `${this.#name} got a change twice: ${received}`)
  }

  #receive([id, token]: LiveRow): void {
    this.#copy.set(Number(id), Number(token))
    this.#received.push(Number(token))
  }
}

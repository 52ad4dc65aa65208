/** AccountDirectory: all accounts, read before a query starts because an expression cannot wait for the store. */

import type { Actor } from '../../api/actor.ts'
import { type Account, ownerOf, sqlRoleOf } from '../../engine/accounts/account.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { StatementCall } from '../call.ts'
import { wait } from '../runtime/driver.ts'
import { refusal } from '../runtime/outcome.ts'
import { accountOid } from './role-directory.ts'

const ACCOUNT_BYTES = 400

export interface ListedAccount extends Actor {
  readonly oid: number
}

export class AccountDirectory {
  /** By name and by OID. */
  readonly #accounts = new Map<string | number, ListedAccount>()
  bytes = 0

  static *read(call: StatementCall): Pauses<AccountDirectory> {
    const directory = new AccountDirectory()
    const add = (account: Account): boolean => {
      const [user, owner] = [account.name, ownerOf(account)]
      const oid = accountOid(call.definitions, user, owner)
      const listed = { oid, user, owner, role: sqlRoleOf(account), revision: 0 }
      directory.#accounts.set(user, listed).set(oid, listed)
      directory.bytes += ACCOUNT_BYTES
      return true
    }
    const code = yield* wait<ErrorCode | null>((done) => call.host.accounts.list(add, call.options, done))
    if (code !== null) throw refusal(code)
    return directory
  }

  find(nameOrOid: string | number): ListedAccount | undefined {
    return this.#accounts.get(nameOrOid)
  }
}

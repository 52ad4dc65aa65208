/**
 * Restore of missing users. A missing user is recreated without a password, since no command reveals one. Existing
 * users are unchanged, and dropped users stay dropped. This also decides whose rows may be restored, because a name may
 * belong to someone else by now.
 */

import { type Account, accountOf, hasLockout } from '../../engine/accounts/account.ts'
import { must } from '../../lib/assert.ts'
import type { DialectChoice } from '../../sql/environment.ts'
import { quoteIdentifier } from '../../sql/functions/postgres/strings.ts'
import { printText } from '../../sql/printer/expression.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { SchemaObject } from '../../sql/schema/objects.ts'
import { Schema } from '../../sql/schema/schema.ts'
import type { RestoreCounts } from './counts.ts'
import type { OfflineNode } from './offline-node.ts'
import type { RedisLink } from './redis-link.ts'
import type { SqlLink } from './sql-link.ts'

/** The number of users fetched by one query. */
const PAGE = 5_000
/** The maximum number of names in one note. */
const LISTED_NAMES_MAX = 10

export interface UserTask {
  readonly node: Pick<OfflineNode, 'accounts' | 'account' | 'definitions' | 'createdAt'>
  readonly sql: SqlLink
  readonly redis: Pick<RedisLink, 'ask'>
  /** Descriptions of the objects that were recreated. */
  readonly made: string[]
  /** Further notes for the operator. */
  readonly notes: string[]
  readonly counts: RestoreCounts
  readonly isDryRun: boolean
}

interface RunningUser {
  /** The number of times that the name was reused. */
  readonly incarnation: number
  readonly createdAt: string
  readonly isDropped: boolean
}

export class MissingUsers {
  readonly #task: UserTask
  #running: ReadonlyMap<string, RunningUser> | null = null
  readonly #withoutPassword: string[] = []
  readonly #skipped = new Set<string>()

  constructor(task: UserTask) {
    this.#task = task
  }

  /** Creates the missing users. */
  async run(): Promise<void> {
    const running = await this.#users()
    await this.#task.node.accounts(async (account) => {
      if (!running.has(account.name)) await this.#create(account)
    })
    if (this.#withoutPassword.length === 0) return
    const set = "ALTER USER … SET PASSWORD '…'"
    this.#task.notes.push(
      `These users were restored without a password and cannot log in: ${listOf(this.#withoutPassword)}. Set one with ${set}`,
    )
  }

  /** The user who receives the rows of `owner`, or null if nobody may. `owner` is as encoded in row keys. */
  async userOf(owner: string): Promise<string | null> {
    const [name = '', incarnation = '0'] = owner.split('\x01')
    const before = name === 'root' ? null : await this.#task.node.account(name)
    // The rows were already orphaned in the backup.
    if (before !== null && (before.droppedMs > 0 || before.incarnation !== Number(incarnation))) return null
    const users = await this.#users()
    const now = users.get(name)
    const isFree = now === undefined || (!now.isDropped && now.incarnation <= Number(incarnation))
    if (isFree && (now === undefined || before === null || this.#isSame(before, now, users))) return name
    this.#skipped.add(name)
    return null
  }

  /** F24: the backup's schema, in which a role has given up its name if that belongs to another user by now. */
  async definitions(): Promise<Definitions> {
    const { node } = this.#task
    const { definitions } = node
    const objects: SchemaObject[] = []
    for (const object of definitions.objects) {
      const isReplaced =
        object.kind === 'role' && object.account !== undefined && (await this.#isReplaced(object.account))
      objects.push(isReplaced ? { ...object, name: `${object.name} (dropped ${object.oid})` } : object)
    }
    if (objects.every((object, at) => object === definitions.objects[at])) return definitions
    const { epoch, namespaces, tables, nextOid, rulesEpoch } = definitions
    const versions = tables.map((table) => [table])
    return Schema.of(epoch, namespaces, versions, { nextOid, rulesEpoch, objectEpoch: epoch, objects })
  }

  async #isReplaced(owner: string): Promise<boolean> {
    const { name, incarnation } = accountOf(owner)
    const users = await this.#users()
    const [before, now] = [await this.#task.node.account(name), users.get(name)]
    if (now === undefined) return false
    return (
      now.incarnation > incarnation ||
      before?.incarnation !== incarnation ||
      !this.#isSame(before, now, users)
    )
  }

  /**
   * The incarnation can restart when a name is purged, so creation times identify users. In a different cluster, such
   * as a rebuilt one, all users were created later and are matched by name.
   */
  #isSame(before: Account, now: RunningUser, users: ReadonlyMap<string, RunningUser>): boolean {
    const { node } = this.#task
    const createdMs = node.definitions.namespace('default')?.createdMs ?? 0
    // root has the same creation time as the cluster's schema.
    const isSameCluster = users.get('root')?.createdAt === node.createdAt({ createdMs })
    return !isSameCluster || now.createdAt === node.createdAt(before)
  }

  /** Adds the note about skipped users. Call it after all tables have been processed. */
  noteSkipped(): void {
    const names = [...this.#skipped]
    if (names.length === 0) return
    const restore =
      'If the name has not been reused, restore the user with ALTER USER … RESTORE and run this command again'
    this.#task.notes.push(
      `Skipped the rows of users who were dropped after the backup: ${listOf(names)}. ${restore}`,
    )
  }

  async #users(): Promise<ReadonlyMap<string, RunningUser>> {
    this.#running ??= await readUsers(this.#task.sql)
    return this.#running
  }

  async #create(account: Account): Promise<void> {
    const { name, role, email, acl, isOn, needsNoPassword, hasOnlyGrants, provider } = account
    const { sql, redis, made, counts, isDryRun } = this.#task
    const what = `user ${name}`
    if (!isDryRun) {
      const set = async (...words: readonly string[]): Promise<string | null> => {
        const { value } = await redis.ask('ACL', 'SETUSER', name, ...words)
        return value.kind === 'error' ? value.text : null
      }
      const address = email === '' ? '' : ` SET EMAIL ${printText(email)}`
      const run = async (text: string, dialect: DialectChoice = {}): Promise<string | null> => {
        const outcome = await sql.run(text, [], '', dialect)
        return outcome.kind === 'refused' ? outcome.reason : null
      }
      // F27: any other way to create it would give it the SQL privileges of `user`.
      let refusal: string | null = null
      if (provider)
        refusal = await run(`CREATE USER ${printText(name)} WITH OIDC ${printText(JSON.stringify(provider))}`)
      else if (hasOnlyGrants)
        refusal = await run(`CREATE ROLE ${quoteIdentifier(name)} LOGIN`, { dialect: 'postgres' })
      // Disable the user first, so that a partly created one cannot log in.
      refusal ??= await set('off')
      if (!hasOnlyGrants || role !== 'user')
        refusal ??= await run(`ALTER USER ${printText(name)} SET ROLE ${printText(role)}${address}`)
      else if (address !== '') refusal ??= await run(`ALTER USER ${printText(name)}${address}`)
      // So far it has the lockout of its kind of account. A cluster before version 19 needs and accepts no other.
      if (hasLockout(account) === Boolean(hasOnlyGrants))
        refusal ??= await run(`ALTER USER ${printText(name)} SET LOCKOUT ${hasOnlyGrants ? 'ON' : 'OFF'}`)
      const rules = acl === '' ? [] : acl.split(' ')
      const state = [...(needsNoPassword ? ['nopass'] : []), isOn ? 'on' : 'off']
      refusal ??= await set('resetkeys', 'resetchannels', '-@all', ...rules, ...state)
      if (refusal !== null) return counts.failToCreate(refusal, what)
    }
    made.push(what)
    if (!needsNoPassword && !provider) this.#withoutPassword.push(name)
  }
}

/** A link that runs its statements as `user`. */
export function linkAs(sql: SqlLink, user: string): SqlLink {
  const asUser = (text: string): string => `EXECUTE AS USER ${printText(user)} (${text})`
  const link: Pick<SqlLink, 'run' | 'rows'> = {
    run: (text, ...others) => sql.run(asUser(text), ...others),
    rows: (text, ...others) => sql.rows(asUser(text), ...others),
  }
  return link as SqlLink
}

async function readUsers(sql: SqlLink): Promise<ReadonlyMap<string, RunningUser>> {
  const users = new Map<string, RunningUser>()
  for (let after = ''; ;) {
    const text = `SELECT user_id, CAST(incarnation AS TEXT), CAST(created_at AS TEXT),
      CAST(deleted_at IS NOT NULL AS TEXT) FROM system.users WHERE user_id > $1 ORDER BY user_id LIMIT ${PAGE}`
    const rows = await sql.rows(text, [after])
    for (const [name, incarnation, createdAt, isDropped] of rows) {
      users.set(name ?? '', {
        incarnation: Number(incarnation),
        createdAt: createdAt ?? '',
        isDropped: isDropped === 'true',
      })
    }
    if (rows.length < PAGE) return users
    after = must(rows.at(-1)?.[0] ?? null, 'name')
  }
}

function listOf(names: readonly string[]): string {
  const more = names.length - LISTED_NAMES_MAX
  return `${names.slice(0, LISTED_NAMES_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

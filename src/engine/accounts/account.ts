/**
 * Account records: the users of the cluster, stored as rows. Root has no account. A name that is dropped and reused
 * gets a new incarnation, so the new account does not own the rows of its predecessor.
 *
 *   row key     0 u32 | 0x07 | name in UTF-8
 *   row value   u8 format, u8 flags, u8 role, u32 incarnation, u64 revision, created, updated, dropped;
 *               texts email and rules; verifiers, each u32 id, u32 iterations, 16 bytes salt, 32 bytes stored key,
 *               32 bytes server key; u8 failures, u64 locked until, u64 last login
 *
 * Format 2 is used only if a password was set by its hash. It adds u8 `isOfHash` to each verifier of format 1.
 * Format 3 is that of a provider's user, which has no verifiers. It adds the texts issuer and subject to format 1.
 * Times are log time in milliseconds; 0 = never.
 */

import { assert, must } from '../../lib/assert.ts'
import { bigEndian32 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, fromByteString, readU32, readU64, utf8Of } from '../../lib/bytes.ts'
import { INCARNATION } from '../../protocol/shards.ts'

const Format = { first: 1, withHashes: 2, withProvider: 3 } as const
const PREFIX = `${bigEndian32(0)}\x07`
const ROLE_AT = 2
const INCARNATION_AT = 3
const REVISION_AT = 7
const DROPPED_AT = 31
/** The offset of the email. The ACL rules follow it. */
const TEXTS_AT = 39
/** Rows store a role as its index in this list. */
export const ROLES = ['user', 'service', 'dba', 'system'] as const
const Flag = { on: 1, nopass: 2, erased: 4, onlyGrants: 8, lockout: 16, noLockout: 32 } as const
const SALT_SIZE = 16
const KEY_SIZE = 32

/** The SQL role of an account. Each role has all the privileges of those before it. */
export type AccountRole = (typeof ROLES)[number]

/** F27: `none` has no privileges but those of ownership and grants. */
export type SqlRole = AccountRole | 'none'

const RANKS: Readonly<Record<SqlRole, number>> = { none: 0, user: 1, service: 2, dba: 3, system: 4 }

export function sqlRoleOf({ role, hasOnlyGrants }: Account): SqlRole {
  return role === 'user' && hasOnlyGrants ? 'none' : role
}

/**
 * Whether wrong passwords lock the account, and a new password closes its connections, as in KalamDB. Where that is not
 * recorded, only an account of CREATE ROLE is known to expect PostgreSQL's behavior.
 */
export function hasLockout({ lockout, hasOnlyGrants }: Account): boolean {
  return lockout ?? !hasOnlyGrants
}

export function isAtLeast(role: SqlRole, required: SqlRole): boolean {
  return RANKS[role] >= RANKS[required]
}

/** A SCRAM-SHA-256 verifier (RFC 5802). It can check a password but does not reveal it. */
export interface ScramVerifier {
  /** Connections and tokens remember which verifier authenticated them. */
  readonly id: number
  readonly iterations: number
  readonly salt: Buffer
  readonly storedKey: Buffer
  readonly serverKey: Buffer
  /**
   * It was derived from the SHA-256 hash of the password, which is all that `ACL SETUSER #hash` gives. It must never
   * check a SCRAM proof, or the hash itself would work as a password.
   */
  readonly isOfHash?: true
}

/** D29: a user of an OIDC provider, by the claims `iss` and `sub`. */
export interface ProviderUser {
  readonly issuer: string
  readonly subject: string
}

export interface Account {
  readonly name: string
  readonly incarnation: number
  /** Changes with every update except logins. No account of any name ever gets the same revision again. */
  readonly revision: number
  readonly role: AccountRole
  /** F27: CREATE ROLE made it, so the role `user` gives it no SQL privileges. From cluster version 17 on. */
  readonly hasOnlyGrants?: true
  /** See hasLockout(). From cluster version 19 on. */
  readonly lockout?: boolean | undefined
  /** Only this user's tokens log in to it. It never changes, and excludes passwords. */
  readonly provider?: ProviderUser
  readonly isOn: boolean
  /** Redis' nopass: any password is accepted. */
  readonly needsNoPassword: boolean
  readonly email: string
  /** The text of its AclRules. */
  readonly acl: string
  readonly verifiers: readonly ScramVerifier[]
  readonly createdMs: number
  readonly updatedMs: number
  readonly droppedMs: number
  /** The user is dropped permanently, and their data is being purged (user-purge.ts). */
  readonly isErased: boolean
  /** Failed logins since the last successful one. */
  readonly failures: number
  readonly lockedUntilMs: number
  readonly lastLoginMs: number
}

/** A blank account with no privileges. `before` is the previous account of that name; nothing is inherited. */
export function newAccount(name: string, before: Account | null): Account {
  return {
    name,
    incarnation: before === null ? 0 : before.incarnation + 1,
    revision: 0,
    role: 'user',
    isOn: true,
    needsNoPassword: false,
    email: '',
    acl: '',
    verifiers: [],
    createdMs: 0,
    updatedMs: 0,
    droppedMs: 0,
    isErased: false,
    failures: 0,
    lockedUntilMs: 0,
    lastLoginMs: 0,
  }
}

/** The key range of all account rows, sorted by name. */
export const ACCOUNTS_RANGE = { from: PREFIX, to: `${bigEndian32(0)}\x08` } as const

export function accountKey(name: string): ByteString {
  return PREFIX + utf8Of(name)
}

/** The inverse of accountKey(). */
export function nameAt(key: ByteString): string {
  return fromByteString(key.slice(PREFIX.length)).toString()
}

/** The owner string in the keys of the account's rows in USER and STREAM tables. */
export function ownerOf({ name, incarnation }: Pick<Account, 'name' | 'incarnation'>): string {
  return incarnation === 0 ? name : name + INCARNATION + incarnation
}

/** The inverse of ownerOf(). */
export function accountOf(owner: string): Pick<Account, 'name' | 'incarnation'> {
  const end = owner.indexOf(INCARNATION)
  if (end < 0) return { name: owner, incarnation: 0 }
  return { name: owner.slice(0, end), incarnation: Number(owner.slice(end + 1)) }
}

export function encodeAccount(account: Account): Buffer {
  const writer = new ByteWriter()
  const hasHashes = account.verifiers.some(({ isOfHash }) => isOfHash)
  const { isOn, needsNoPassword, isErased, provider, lockout } = account
  writer.u8(hasHashes ? Format.withHashes : provider ? Format.withProvider : Format.first)
  writer.u8(
    (isOn ? Flag.on : 0) |
      (needsNoPassword ? Flag.nopass : 0) |
      (isErased ? Flag.erased : 0) |
      (account.hasOnlyGrants ? Flag.onlyGrants : 0) |
      (lockout === undefined ? 0 : lockout ? Flag.lockout : Flag.noLockout),
  )
  writer.u8(ROLES.indexOf(account.role))
  writer.u32(account.incarnation)
  writer.u64(account.revision)
  writer.u64(account.createdMs)
  writer.u64(account.updatedMs)
  writer.u64(account.droppedMs)
  writer.text(account.email)
  writer.text(account.acl)
  writer.list(account.verifiers, ({ id, iterations, salt, storedKey, serverKey, isOfHash }) => {
    writer.u32(id)
    writer.u32(iterations)
    for (const bytes of [salt, storedKey, serverKey]) writer.raw(bytes)
    if (hasHashes) writer.u8(isOfHash ? 1 : 0)
  })
  writer.u8(account.failures)
  writer.u64(account.lockedUntilMs)
  writer.u64(account.lastLoginMs)
  if (provider) for (const text of [provider.issuer, provider.subject]) writer.text(text)
  return writer.finish()
}

/** The result holds no view of `row`. */
export function decodeAccount(name: string, row: Buffer): Account {
  const reader = new ByteReader(row)
  const format = reader.u8()
  assert(format >= Format.first && format <= Format.withProvider, () => `Account has format ${format}`)
  const flags = reader.u8()
  const role = ROLES[reader.u8()]
  assert(role !== undefined, 'Account has no known role')
  const account = {
    name,
    role,
    isOn: (flags & Flag.on) !== 0,
    needsNoPassword: (flags & Flag.nopass) !== 0,
    isErased: (flags & Flag.erased) !== 0,
    ...((flags & Flag.onlyGrants) !== 0 && { hasOnlyGrants: true as const }),
    ...((flags & (Flag.lockout | Flag.noLockout)) !== 0 && { lockout: (flags & Flag.lockout) !== 0 }),
    incarnation: reader.u32(),
    revision: reader.u64(),
    createdMs: reader.u64(),
    updatedMs: reader.u64(),
    droppedMs: reader.u64(),
    email: reader.text(),
    acl: reader.text(),
    verifiers: reader.list(() => ({
      id: reader.u32(),
      iterations: reader.u32(),
      salt: Buffer.from(reader.raw(SALT_SIZE)),
      storedKey: Buffer.from(reader.raw(KEY_SIZE)),
      serverKey: Buffer.from(reader.raw(KEY_SIZE)),
      ...(format === Format.withHashes && reader.u8() === 1 ? { isOfHash: true as const } : {}),
    })),
    failures: reader.u8(),
    lockedUntilMs: reader.u64(),
    lastLoginMs: reader.u64(),
    ...(format === Format.withProvider && { provider: { issuer: reader.text(), subject: reader.text() } }),
  }
  reader.end()
  return account
}

export function roleIn(row: Buffer): AccountRole {
  return must(ROLES[row[ROLE_AT] as number], 'role')
}

/** Whether the row holds that incarnation and it is not dropped. */
export function isActiveIncarnation(row: Buffer, incarnation: number): boolean {
  return readU32(row, INCARNATION_AT) === incarnation && readU64(row, DROPPED_AT) === 0
}

/** Reads only the revision from an account row. Every command of the account is checked against it. */
export function revisionIn(row: Buffer): number {
  return readU64(row, REVISION_AT)
}

/** Reads only Account.acl from an account row. */
export function aclIn(row: Buffer): string {
  const at = TEXTS_AT + 4 + readU32(row, TEXTS_AT)
  return row.toString('utf8', at + 4, at + 4 + readU32(row, at))
}

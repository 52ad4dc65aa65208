/** System tables whose rows are read from the store and can be many: users, the audit log and consumer groups. */

import { ACCOUNTS_RANGE, decodeAccount, nameAt } from '../../engine/accounts/account.ts'
import { AUDIT_RANGE, decodeRecord } from '../../engine/accounts/audit.ts'
import type { Row } from '../../engine/state/store.ts'
import type { SystemTableName } from '../../sql/schema/system-tables.ts'
import type { QueryHost } from '../host.ts'
import { type StoredSystemTable, type SystemRow, timestampOf } from './system-row.ts'
import { topicOffsets } from './topic-offsets.ts'

export const storedTables: { readonly [N in SystemTableName<'system'>]?: StoredSystemTable } = {
  users: { ranges: () => [ACCOUNTS_RANGE], first: (host) => [root(host)], rowOf: user },
  audit_log: { ranges: () => [AUDIT_RANGE], first: () => [], rowOf: auditRecord },
  topic_offsets: topicOffsets,
}

/** The row of root, whose creation time is that of the default namespace. */
function root(host: QueryHost): SystemRow {
  const sinceMs = host.group.state.tables.definitions.namespace('default')?.createdMs ?? 0
  const since = timestampOf(host, sinceMs)
  return userRow('root', {
    role: 'system',
    created_at: since,
    updated_at: since,
    failed_login_attempts: 0,
    incarnation: 0,
  })
}

function user(host: QueryHost, { key, value }: Row): SystemRow {
  const account = decodeAccount(nameAt(key), value)
  const time = (ms: number): number | null => (ms === 0 ? null : timestampOf(host, ms))
  return userRow(account.name, {
    role: account.role,
    email: account.email === '' ? null : account.email,
    created_at: time(account.createdMs),
    updated_at: time(account.updatedMs),
    last_seen: time(account.lastLoginMs),
    last_login_at: time(account.lastLoginMs),
    deleted_at: time(account.droppedMs),
    failed_login_attempts: account.failures,
    locked_until: time(account.lockedUntilMs),
    incarnation: account.incarnation,
  })
}

function userRow(name: string, facts: SystemRow): SystemRow {
  const same = { password_hash: '***', auth_type: 'password', storage_mode: 'table' }
  return { user_id: name, username: name, ...same, ...facts }
}

function auditRecord(host: QueryHost, { key, value }: Row): SystemRow {
  const record = decodeRecord(key, value)
  const { action, actor, subject, target, details, address } = record
  const text = (said: string): string | null => (said === '' ? null : said)
  return {
    audit_id: String(record.number),
    timestamp: timestampOf(host, record.firstMs),
    actor_user_id: actor,
    actor_username: actor,
    action,
    target,
    details: text(details),
    ip_address: text(address),
    subject_user_id: text(subject),
    times: record.times,
    last_timestamp: timestampOf(host, record.lastMs),
  }
}

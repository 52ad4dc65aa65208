/** System tables whose rows are read from the store and can be many: users, the audit log and consumer groups. */

import { ACCOUNTS_RANGE, decodeAccount, hasLockout, nameAt } from '../../engine/accounts/account.ts'
import { AUDIT_RANGE, decodeRecord } from '../../engine/accounts/audit.ts'
import type { Row } from '../../engine/state/store.ts'
import { GroupCursor } from '../../engine/topics/group-cursor.ts'
import { groupNameAt, groupRange, partitionAt, topicAt } from '../../engine/topics/topic-keys.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { SystemTableName } from '../../sql/schema/system-tables.ts'
import { topicName, topicOf, topicsOf } from '../../sql/schema/topics.ts'
import type { QueryHost } from '../host.ts'
import { type StoredSystemTable, type SystemRow, timestampOf, timestampOrNull } from './system-row.ts'

export const storedTables: { readonly [N in SystemTableName<'system'>]?: StoredSystemTable } = {
  users: { ranges: () => [ACCOUNTS_RANGE], first: (host) => [root(host)], rowOf: user },
  audit_log: { ranges: () => [AUDIT_RANGE], first: () => [], rowOf: auditRecord },
  topic_offsets: {
    ranges: ({ group }) => topicsOf(group.state.tables.definitions).map(({ oid }) => groupRange(oid)),
    first: () => [],
    rowOf: topicOffset,
  },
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
    lockout: false,
  })
}

function user(host: QueryHost, { key, value }: Row): SystemRow {
  const account = decodeAccount(nameAt(key), value)
  const time = (ms: number): number | null => timestampOrNull(host, ms)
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
    lockout: hasLockout(account),
    ...(account.provider && { auth_type: 'oidc', auth_data: JSON.stringify(account.provider) }),
  })
}

function userRow(name: string, facts: SystemRow): SystemRow {
  const same = { password_hash: '***', auth_type: 'password', storage_mode: 'table' }
  return { user_id: name, username: name, ...same, ...facts }
}

function auditRecord(host: QueryHost, { key, value }: Row): SystemRow {
  const record = decodeRecord(key, value)
  const { action, actor, subject, target, details, address } = record
  return {
    audit_id: String(record.number),
    timestamp: timestampOf(host, record.firstMs),
    actor_user_id: actor,
    actor_username: actor,
    action,
    target,
    details: details || null,
    ip_address: address || null,
    subject_user_id: subject || null,
    times: record.times,
    last_timestamp: timestampOf(host, record.lastMs),
  }
}

/** One row for each consumer group in each partition that it reads. */
function topicOffset(host: QueryHost, { key, value }: Row): SystemRow | null {
  const definition = topicOf(host.group.state.tables.definitions, topicAt(key))
  if (definition === null) return null
  const { committed, updatedMs, next, pending, skipped } = GroupCursor.decode(value)
  return {
    topic_id: topicName(definition),
    group_id: fromByteString(groupNameAt(key)).toString(),
    partition_id: partitionAt(key),
    last_acked_offset: committed,
    updated_at: timestampOf(host, updatedMs),
    next_offset: next,
    pending_messages: pending,
    skipped_messages: skipped,
  }
}

/**
 * Effects: what one committed write did, for watches, pub/sub and cache invalidation. They are staged and discarded
 * together with the command's overlay, so a command that runs again emits them once (R2), and a duplicate found in the
 * dedupe table emits none. The same log gives the same effects in the same order on every replica. Nothing is staged
 * without a listener. Blocked clients are served from the state after the whole command (C17).
 */
import { type ByteString, copyToKeep } from '../../lib/bytes.ts'
import { StringMap } from '../../lib/string-map.ts'
import { type NotificationClass, notificationClasses } from '../../protocol/notification-classes.ts'
import type { CommittedNotifications } from '../../sql/write-format/committed-notifications.ts'
import type { HolderId } from '../locks/lock-view.ts'
import type { Unpool } from '../state/unpool.ts'

/**
 * A change of one key. A command yields one change per key, however often it wrote the key, unless a flush or swap of
 * databases came in between. Buffers may be views of a log entry, so copy whatever you keep.
 */
export interface RecordChange {
  readonly kind: 'put' | 'delete' | 'expire'
  readonly database: number
  readonly key: Buffer
  /** The encoded record (records.ts) that is there now; null when there is none. */
  readonly record: Buffer | null
  /** The key was absent or expired before this command. */
  readonly created: boolean
  /** The zero-based index of this change within the command. */
  readonly sub: number
}

/** Databases were emptied or exchanged as a whole. */
export interface DatabaseChange {
  readonly kind: 'flush' | 'swap'
  readonly database: number
  /** The other database of a swap; equal to `database` for a flush. */
  readonly other: number
  readonly sub: number
}

export type KeyChange = RecordChange | DatabaseChange

/** A keyspace notification, with Redis' event name. */
export interface KeyspaceNotification {
  readonly class: NotificationClass
  readonly event: string
  readonly database: number
  readonly key: Buffer
  /** Its position among the command's notifications and messages. */
  readonly order: number
  /** The zero-based index of the command within its transaction; 0 outside a transaction. */
  readonly commandIndex: number
}

/** A published message. `sharded` messages go to subscribers of SSUBSCRIBE, and the rest to all other subscribers. */
export interface PubSubMessage {
  readonly channel: Buffer
  readonly payload: Buffer
  readonly sharded: boolean
  readonly order: number
  readonly commandIndex: number
  /** A script published it: its client gets no reply of PUBLISH. */
  readonly isScripted: boolean
}

/**
 * A change of one table row. Every change has its own event, even within one command. The buffers stay valid. L10: an
 * event with neither of them stands for the commit of a layer, whose rows follow `seq` and have no events.
 */
export interface RowEvent {
  readonly table: number
  /** The key prefix of all rows of this owner in the table (sql/rows/storage-keys.ts). */
  readonly prefix: ByteString
  /** The storage key of the row. */
  readonly storageKey: ByteString
  /** Null for an insert. */
  readonly before: Buffer | null
  /** Null for a delete. */
  readonly after: Buffer | null
  readonly seq: number
}

/** An account was created or changed, if only by a login. An empty name means that the token keys changed. */
export interface AccountEvent {
  readonly name: string
  /** As it is stored now (accounts/account.ts, accounts/token-keys.ts). */
  readonly row: Buffer
}

/** What one command did. Valid only during the listener's call. */
export interface Effects {
  /** The revision after the command: that of its changes when there are any. */
  readonly revision: number
  readonly stampMs: number
  readonly changes: readonly KeyChange[]
  readonly notifications: readonly KeyspaceNotification[]
  /** The command caused too many notifications, and the later ones are missing. */
  readonly hasLostNotifications: boolean
  readonly messages: readonly PubSubMessage[]
  /** Only for tables that have subscribers. */
  readonly rows: readonly RowEvent[]
  readonly accounts: readonly AccountEvent[]
  /** The lock holders of any node that have ended, or whose waiting request was granted. */
  readonly holders: readonly HolderId[]
  /** The ids of the topics that have got messages, or in which a consumer group has given some back. */
  readonly topics: readonly number[]
  /** What SQL transactions have sent with NOTIFY. Subscribers of pub/sub do not see it. */
  readonly notified: readonly CommittedNotifications[]
  /** A replicated setting (settings.ts) was set. */
  readonly settingsChanged: boolean
  /** The definition of a table or namespace changed. */
  readonly schemaChanged: boolean
  /** More of the replication log can be read, or a slot has changed. */
  readonly replicationChanged: boolean
  /** D6: the name of a snapshot that every node must pin at the end of this entry; '' if none. */
  readonly exportedSnapshot: string
  /** The name of a live query to end; '' if none. */
  readonly killed: string
}

type Mutable<T> = { -readonly [K in keyof T]: T[K] }
/** `existed`: there was a record before this command, expired or not, so watchers know of it. */
type StagedRecordChange = Mutable<RecordChange> & { existed: boolean; physicalKey: ByteString }
type StagedChange = StagedRecordChange | Mutable<DatabaseChange>

const NOTHING: readonly never[] = []
const NO_TABLES: ReadonlySet<number> = new Set()
/** Shared, so nothing may be pushed onto it. */
const NO_CHANGES: StagedChange[] = []
const NO_BYTES = Buffer.alloc(0)
/**
 * The memory limit for the notifications of one command, and what each takes besides its key. The cost meter cannot
 * count them: whether there are any depends on the subscribers and the configuration of each node.
 */
const NOTICES_BYTES = 64 * 1024 * 1024
const NOTICE_BYTES = 200

/** The staged effects of the executing command. */
export class EffectsStage {
  /** Whether there is a listener. Nothing is staged without one. */
  isOn = false
  /** A bit mask of the notification classes that have subscribers. */
  wantedClasses = 0
  /** The ids of the tables that have subscribers. */
  rowTables = NO_TABLES
  /** The index of the running command in its transaction, and whether a script is running. */
  commandIndex = 0
  isScripted = false
  /** Counts the published messages, whether or not anybody listens. It is never reset. */
  published = 0
  /** Null stands for a change that a later one has replaced. */
  #changes: (StagedChange | null)[] = NO_CHANGES
  /** Most commands change one key, so every command reuses the first change and its list. */
  readonly #first: StagedRecordChange = firstChange()
  readonly #onlyFirst: StagedChange[] = [this.#first]
  readonly #emitted: Mutable<Effects> = {
    revision: 0,
    stampMs: 0,
    changes: NOTHING,
    notifications: NOTHING,
    hasLostNotifications: false,
    messages: NOTHING,
    rows: NOTHING,
    accounts: NOTHING,
    holders: NOTHING,
    topics: NOTHING,
    notified: NOTHING,
    settingsChanged: false,
    schemaChanged: false,
    replicationChanged: false,
    exportedSnapshot: '',
    killed: '',
  }
  #notices: KeyspaceNotification[] = []
  #noticesBytes = 0
  #messages: PubSubMessage[] = []
  #rows: RowEvent[] = []
  #accounts: AccountEvent[] = []
  #holders: HolderId[] = []
  #topics: number[] = []
  #notified: CommittedNotifications[] = []
  #settingsChanged = false
  #schemaChanged = false
  #replicationChanged = false
  #exportedSnapshot = ''
  #killed = ''
  #isEmpty = true
  /** Once a key is changed twice: the position of each key's last change since the last flush or swap. */
  #positions: StringMap<number> | null = null
  #order = 0
  /** How many of the changes unpool() has seen. */
  #unpooled = 0

  get isEmpty(): boolean {
    return this.#isEmpty
  }

  /** `existed`: there was a record, expired or not. `repeated`: this command has changed the record before. */
  change(
    kind: RecordChange['kind'],
    database: number,
    key: Buffer,
    physicalKey: ByteString,
    record: Buffer | null,
    created: boolean,
    existed: boolean,
    repeated: boolean,
  ): void {
    if (!this.isOn) return
    this.#isEmpty = false
    if (repeated && this.#positions === null) {
      this.#positions = new StringMap()
      for (const [at, change] of this.#changes.entries()) this.#index(change as StagedChange, at)
    }
    const sub = this.#changes.length
    if (sub > 0) return this.#stage({ kind, database, key, physicalKey, record, created, existed, sub })
    const first = this.#first
    first.kind = kind
    first.database = database
    first.key = key
    first.physicalKey = physicalKey
    first.record = record
    first.created = created
    first.existed = existed
    first.sub = 0
    this.#changes = this.#onlyFirst
  }

  databases(kind: DatabaseChange['kind'], database: number, other: number): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#stage({ kind, database, other, sub: this.#changes.length })
  }

  notify(noticeClass: NotificationClass, event: string, database: number, key: Buffer): void {
    if ((this.wantedClasses & notificationClasses[noticeClass]) === 0) return
    this.#isEmpty = false
    this.#noticesBytes += NOTICE_BYTES + key.length
    if (this.#noticesBytes > NOTICES_BYTES) return
    const { commandIndex } = this
    this.#notices.push({
      class: noticeClass,
      event,
      database,
      key: this.#retained(key),
      order: this.#order++,
      commandIndex,
    })
  }

  message(channel: Buffer, payload: Buffer, sharded: boolean): void {
    this.published++
    if (!this.isOn) return
    this.#isEmpty = false
    const { commandIndex, isScripted } = this
    this.#messages.push({
      channel: this.#retained(channel),
      payload: this.#retained(payload),
      sharded,
      order: this.#order++,
      commandIndex,
      isScripted,
    })
  }

  /** Replaces the buffers of the changes that were staged since the last call with copies. */
  unpool(copy: Unpool): void {
    for (const change of this.#changes.slice(this.#unpooled)) {
      if (change === null || 'other' in change) continue
      change.key = copy(change.key)
      change.record &&= copy(change.record)
    }
    this.#unpooled = this.#changes.length
  }

  /** The caller has checked that the table is in `rowTables`. */
  row(event: RowEvent): void {
    this.#isEmpty = false
    this.#rows.push(event)
  }

  account(name: string, row: Buffer): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#accounts.push({ name, row })
  }

  holder(holder: HolderId): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#holders.push(holder)
  }

  topic(id: number): void {
    if (!this.isOn || this.#topics.includes(id)) return
    this.#isEmpty = false
    this.#topics.push(id)
  }

  notified(notifications: CommittedNotifications): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#notified.push(notifications)
  }

  settings(): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#settingsChanged = true
  }

  schema(): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#schemaChanged = true
  }

  replication(): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#replicationChanged = true
  }

  exported(snapshot: string): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#exportedSnapshot = snapshot
  }

  kill(liveQuery: string): void {
    if (!this.isOn) return
    this.#isEmpty = false
    this.#killed = liveQuery
  }

  /** Passes the staged effects to the listener and clears them. */
  emit(listener: (effects: Effects) => void, revision: number, stampMs: number): void {
    const emitted = this.#emitted
    emitted.revision = revision
    emitted.stampMs = stampMs
    emitted.changes = this.#positions === null ? (this.#changes as StagedChange[]) : netChanges(this.#changes)
    emitted.notifications = this.#notices.length === 0 ? NOTHING : this.#notices
    emitted.hasLostNotifications = this.#noticesBytes > NOTICES_BYTES
    emitted.messages = this.#messages.length === 0 ? NOTHING : this.#messages
    emitted.rows = this.#rows.length === 0 ? NOTHING : this.#rows
    emitted.accounts = this.#accounts.length === 0 ? NOTHING : this.#accounts
    emitted.holders = this.#holders.length === 0 ? NOTHING : this.#holders
    emitted.topics = this.#topics.length === 0 ? NOTHING : this.#topics
    emitted.notified = this.#notified.length === 0 ? NOTHING : this.#notified
    emitted.settingsChanged = this.#settingsChanged
    emitted.schemaChanged = this.#schemaChanged
    emitted.replicationChanged = this.#replicationChanged
    emitted.exportedSnapshot = this.#exportedSnapshot
    emitted.killed = this.#killed
    listener(emitted)
    this.clear()
  }

  /** Discards the staged effects. */
  clear(): void {
    this.commandIndex = 0
    if (this.#isEmpty) return
    this.#changes = NO_CHANGES
    this.#emitted.changes = NOTHING
    this.#first.key = NO_BYTES
    this.#first.record = null
    if (this.#notices.length > 0) this.#notices = []
    if (this.#messages.length > 0) this.#messages = []
    if (this.#rows.length > 0) this.#rows = []
    if (this.#accounts.length > 0) this.#accounts = []
    if (this.#holders.length > 0) this.#holders = []
    if (this.#topics.length > 0) this.#topics = []
    if (this.#notified.length > 0) this.#notified = []
    this.#settingsChanged = false
    this.#schemaChanged = false
    this.#replicationChanged = false
    this.#exportedSnapshot = ''
    this.#killed = ''
    this.#isEmpty = true
    this.#positions = null
    this.#order = 0
    this.#noticesBytes = 0
    this.#unpooled = 0
  }

  /** The arguments of a script's commands lie in the buffer pool (state/unpool.ts). */
  #retained(argument: Buffer): Buffer {
    return this.isScripted && argument.length < Buffer.poolSize
      ? copyToKeep(argument, 0, argument.length)
      : argument
  }

  #stage(change: StagedChange): void {
    if (this.#changes.length === 0) this.#changes = [change]
    else if (this.#changes === this.#onlyFirst) this.#changes = [this.#first, change]
    else this.#changes.push(change)
    this.#index(change, this.#changes.length - 1)
  }

  /** Drops the earlier change of the same key at once: the cost meter no longer counts the record that it holds. */
  #index(change: StagedChange, at: number): void {
    const positions = this.#positions
    if (positions === null) return
    if ('other' in change) return positions.clear()
    const before = positions.get(change.physicalKey)
    positions.set(change.physicalKey, at)
    if (before === undefined) return
    const earlier = this.#changes[before] as StagedRecordChange
    change.existed = earlier.existed
    change.created = earlier.created && change.record !== null
    this.#changes[before] = null
  }
}

function firstChange(): StagedRecordChange {
  return {
    kind: 'put',
    database: 0,
    key: NO_BYTES,
    physicalKey: '',
    record: null,
    created: false,
    existed: false,
    sub: 0,
  }
}

/** The last change of each key. A key that was created and deleted is omitted, unless it replaced an expired record. */
function netChanges(changes: readonly (StagedChange | null)[]): KeyChange[] {
  const left = changes.filter((change): change is StagedChange => change !== null && !cameAndWent(change))
  for (const [sub, change] of left.entries()) change.sub = sub
  return left
}

function cameAndWent(change: StagedChange): boolean {
  return !('other' in change) && change.record === null && !change.existed
}

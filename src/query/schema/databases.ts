/** CREATE and DROP DATABASE (P3). A database is a name and the namespaces that record it. */

import type { DatabaseSessions } from '../../api/backends.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import { orderName } from '../../sql/collation/orders.ts'
import { localeOfDatabase } from '../../sql/ddl/locales.ts'
import { namespaceOptions } from '../../sql/ddl/options.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { foldName } from '../../sql/names/name-match.ts'
import { C_LOCALE, databaseLocale } from '../../sql/schema/collations.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import {
  canonicalDatabase,
  DEFAULT_NAMESPACE,
  databaseOf,
  hasDatabase,
  isBuiltInTemplate,
  namespaceName,
  PG_CATALOG,
  PUBLIC_SCHEMA,
} from '../../sql/schema/namespace-names.ts'
import type { DatabaseDefinition } from '../../sql/schema/objects.ts'
import { publicationsOf } from '../../sql/schema/publications.ts'
import { authorizedChange } from '../authorize-change.ts'
import type { RunnerOf, StatementCall, SyntaxOf } from '../call.ts'
import { isAdministrator } from '../privileges/holders.ts'
import { userOfSlot } from '../replication/slots.ts'
import { wait } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'
import { warning } from '../runtime/reports.ts'
import { changeSchema, confirmNewest, confirmSchema, newNamespace } from './change-schema.ts'
import { copyDatabase } from './copy-database.ts'
import { namespaceDrops } from './namespaces.ts'
import { inSchemaTransaction } from './own-transaction.ts'

const EMPTY_TEMPLATES = ['template0', 'template1']
/** How long a drop waits for sessions to leave, as in PostgreSQL. Clients do not wait for the end of theirs. */
const LEAVE_MS = 5_000
const LEAVE_BACKOFF: Backoff = { initialMs: 5, maxMs: 200 }
const COMPATIBLE = namespaceOptions({ compatibility: 'postgresql' }, [])

/** `access` has the owner that the statement names. */
export function createDatabase(
  call: StatementCall,
  statement: SyntaxOf<'create database'> & Pick<DatabaseDefinition, 'access'>,
): Pauses<StatementResult> {
  const { template, access } = statement
  const { text: name, at } = statement.name
  const { definitions } = call
  // An export may have a database named template1, which takes the place of the built-in one.
  if (hasDatabase(definitions, name) && !isBuiltInTemplate(definitions, name))
    throw new SqlFailure('DATABASE_EXISTS', [name], at)
  // A system namespace is named as if it were in this database.
  if (foldName(name) === PG_CATALOG)
    throw new SqlFailure('INVALID_NAME', [`The name '${name}' is reserved`], at)
  if (!isAdministrator(call.actor.role)) checkHarmlessName(definitions, name, at)
  const { settings: locale, unsupported = '' } = localeOfDatabase(
    statement.locale,
    databaseLocale(definitions, template?.text ?? 'template1'),
  )
  const database: DatabaseDefinition = {
    kind: 'database',
    oid: definitions.nextOid,
    namespace: '',
    name,
    dialect: 'postgres',
    ...(access && { access }),
    ...(locale && { locale }),
  }
  const change = {
    namespaces: [newNamespace(namespaceName(name, PUBLIC_SCHEMA), 'postgres', COMPATIBLE)],
    objects: [{ oid: database.oid, after: database }],
  }
  const caveat = unsupported && `the locale "${unsupported}" is not supported, so text is sorted by its bytes`
  const text = `Database '${name}' created successfully${caveat && `; ${caveat}`}`
  const answer = message(text, caveat === '' ? undefined : warning('01000', caveat))
  if (
    template === null ||
    (EMPTY_TEMPLATES.includes(template.text) && definitions.database(template.text) === null)
  )
    return changeSchema(call, change, answer)
  return inSchemaTransaction(call, function* (own) {
    yield* copyDatabase(own, template, database)
    return answer
  })
}

/**
 * F27: a role must not replace a template for everyone else. Locks and `classic` ignore case, so a name that differs
 * only in case could block the migrations of another database, or receive its statements. Throws SqlFailure.
 */
function checkHarmlessName(definitions: Definitions, name: string, at: number): void {
  const others = definitions.objects.flatMap((object) => (object.kind === 'database' ? object.name : []))
  const folded = foldName(name)
  const taken = [DEFAULT_DATABASE, ...EMPTY_TEMPLATES, ...others].find((other) => foldName(other) === folded)
  if (taken !== undefined) throw new SqlFailure('DATABASE_EXISTS', [taken], at)
}

/** D16: stored expressions keep the order that they were written under, so the database must have none yet. */
export const setDatabaseLocale: RunnerOf<'database locale'> = function* (call, { name, locale: options }) {
  const { definitions } = call
  if (canonicalDatabase(name.text) !== DEFAULT_DATABASE)
    throw notSupported('changing the locale of this database', 'give CREATE DATABASE the locale', name.at)
  const { settings, unsupported } = localeOfDatabase(options, undefined)
  if (settings === undefined) throw new SqlFailure('UNSUPPORTED_LOCALE', [unsupported ?? ''], name.at)
  const holder = must(definitions.namespace(DEFAULT_NAMESPACE), 'default namespace')
  const isUsed = [...definitions.tables, ...definitions.objects].some(
    ({ namespace }) => namespace !== '' && databaseOf(namespace) === DEFAULT_DATABASE,
  )
  const old = holder.databaseLocale
  if (isUsed && orderName(settings) !== orderName(old ?? C_LOCALE))
    throw notSupported(
      'changing the locale of a database that has objects',
      'create another database',
      name.at,
    )
  // Having a locale at all changes the case mapping of COLLATE "C", on which an index may rely.
  const isKept = isUsed && old === undefined
  const after = { ...holder, revision: holder.revision + 1, ...(!isKept && { databaseLocale: settings }) }
  const change = { namespaces: [{ name: holder.name, before: holder.revision, after }] }
  return yield* changeSchema(
    call,
    change,
    message(`The locale of database '${name.text}' is ${settings.locale}`),
  )
}

export const dropDatabase: RunnerOf<'drop database'> = function* (
  call,
  { name: { text: name, at }, ifExists, isForced },
) {
  const { definitions, environment } = call
  if (canonicalDatabase(name) === canonicalDatabase(environment.database))
    throw new SqlFailure('DATABASE_IN_USE', ['the currently open database'], at)
  if (canonicalDatabase(name) === DEFAULT_DATABASE)
    throw new SqlFailure('DATABASE_IN_USE', ['the default database'], at)
  const database = definitions.database(name)
  if (database === null) {
    if (!ifExists)
      throw new SqlFailure(
        isBuiltInTemplate(definitions, name) ? 'BUILT_IN_TEMPLATE' : 'UNKNOWN_DATABASE',
        [name],
        at,
      )
    const missing = message(`Database '${name}' does not exist (skipped)`)
    return yield* confirmSchema(call, ({ definitions }) => definitions.database(name), missing)
  }
  const namespaces = definitions.namespaces.filter((namespace) => databaseOf(namespace.name) === name)
  const dropped = message(`Database '${name}' dropped successfully`)
  const change = namespaceDrops(call, namespaces, [database, ...publicationsOf(definitions, name)])
  // Only a role that could drop the database may learn of its slots and sessions, or disturb them.
  authorizedChange(call, change, null)
  // A lagging node must not end the sessions of a newer database that has the same name.
  yield* confirmNewest(call, ({ definitions }) => definitions.database(name))
  const slot = activeSlotOf(call, database)
  if (slot !== undefined) throw new SqlFailure('DATABASE_HAS_ACTIVE_SLOT', [name, slot], at)
  try {
    yield* vacate(call, name, isForced)
    return yield* changeSchema(call, change, dropped)
  } finally {
    call.host.backends.reopenDatabase(name)
  }
}

/**
 * Waits until no node has a session in the database, which then stays closed to new ones. A node that does not answer
 * in all that time is taken for dead, and ends its sessions if it ever learns of the drop.
 */
function* vacate({ host, actor, options, control }: StatementCall, name: string, isForced: boolean): Pauses {
  const { backends, clock } = host
  const untilMs = Math.min(clock.monotonicMs() + LEAVE_MS, options.deadlineMs)
  for (let retries = 0; ; retries++) {
    const { sessions, isComplete } = yield* wait<DatabaseSessions>((done) =>
      backends.closeDatabase(name, done),
    )
    if (control.failure !== null) throw new StatementFailure(control.failure)
    const isLate = clock.monotonicMs() >= untilMs
    if (sessions.length === 0 && (isComplete || isLate)) return
    if (isLate) {
      const count = sessions.length === 1 ? 'is 1 other session' : `are ${sessions.length} other sessions`
      throw new StatementFailure(new SqlFailure('DATABASE_HAS_SESSIONS', [name, count]))
    }
    if (isForced) {
      if (!isAdministrator(actor.role) && sessions.some(({ user }) => user !== actor.user))
        throw new StatementFailure(new SqlFailure('SIGNAL_DENIED'))
      for (const { processId } of sessions) backends.signal(processId, 'terminate', options.principal)
    }
    yield* wait((done) => clock.setTimer(backoffMs(LEAVE_BACKOFF, retries), done))
  }
}

/** D5: the other slots are dropped with their database. */
function activeSlotOf({ host }: StatementCall, { oid }: DatabaseDefinition): string | undefined {
  const { replication, locks } = host.group.state
  return replication.slots.find(({ name, database }) => database === oid && userOfSlot(locks, name))?.name
}

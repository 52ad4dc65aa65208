/**
 * SchemaRestorer: runs the statements of a dump, and tells what Kvorum lacks from other errors. The source accepted
 * each statement, so an unknown type, function or syntax is an unsupported feature, and no mistake of the user.
 */

import { DUPLICATE_STATES, MISSING_STATES } from '../../remote/sql/error-cause.ts'
import { quoteLiteral, quoteName } from '../../sql/functions/quotes.ts'
import type { SqlRefusal, TransferSqlResult } from '../tables/sql-requests.ts'
import type { FileContext } from '../tables/statement-file.ts'
import type { TransferStats, TransferTask } from '../task.ts'
import type { DumpStatement } from './dump-records.ts'
import { MEMBERSHIP, DUMPED_NAME as NAME, OWNER, objectKey } from './postgres-survey.ts'
import { baseTypeOf, reduced } from './reduced-statement.ts'

/** The cluster itself, or a rehearsal. */
export interface DumpSession {
  readonly isRehearsal?: true
  run(text: string, context: FileContext): Promise<TransferSqlResult>
  query(text: string, context: FileContext): Promise<TransferSqlResult>
}

export interface Omission {
  readonly line: number
  readonly message: string
  /** What happens if the import continues without it. */
  readonly consequence: string
}

export const SET_EMPTY_PATH = "SET search_path = ''; "

const UNSUPPORTED_STATES = /^(?:0A000|(?!42P01|42P04|42P06|42P07|42P16|42710|42701|42723)42)/
/** Dumps write keywords in upper case, and names in lower case or in quotes. */
const SUBJECT = new RegExp(
  `^(?:CREATE|ALTER|COMMENT|REFRESH|SELECT)(?: [A-Z]+)* (?:pg_catalog\\.setval\\(')?(${NAME})`,
)
const INDEXED = new RegExp(`^CREATE (?:UNIQUE )?INDEX ${NAME} ON (?:ONLY )?(${NAME})`)
const IDENTITY_SEQUENCE = new RegExp(`^ALTER TABLE .*\\s+SEQUENCE NAME (${NAME})`)
/** A comment, privilege or owner. The name of a routine is captured with its opening parenthesis. */
const ATTRIBUTE = new RegExp(
  `^(?:(?:COMMENT|GRANT .*?|REVOKE .*?) ON|ALTER(?=.* OWNER TO ${NAME}$))(?: [A-Z]+)+ (${NAME}\\(?)`,
)
/** Such a name can also be that of an extension or publication which was left out. */
const UNQUALIFIED = /^\w+ (?:ON )?(?:ROLE|DATABASE|SCHEMA|DEFAULT PRIVILEGES) /
const PRIVILEGE = /^(?:GRANT|REVOKE|ALTER DEFAULT PRIVILEGES) /
/** These can refer to tables that are not part of the dump. */
const REFERRING = /^CREATE (?:OR REPLACE )?(?:VIEW|TRIGGER|POLICY) |^ALTER TABLE .* FOREIGN KEY /s
const CONSTRAINT = new RegExp(`^ALTER TABLE .*\\sADD CONSTRAINT (${NAME})`, 's')
/** Objects of these kinds can have the name of a table. */
const SHARES_NAMES = /\b(?:TRIGGER|POLICY|RULE|INDEX)\b/
const ROUTINE = /^CREATE (?:OR REPLACE )?(?:FUNCTION|PROCEDURE) /
const ROLE = new RegExp(`^(CREATE|ALTER) ROLE (${NAME})`)
const NOINHERIT = new RegExp(`^ALTER ROLE (${NAME}) WITH (?:[A-Z]+ )*NOINHERIT\\b`)
const DUPLICATE_DATABASE = '42P04'
const SETVAL = /^SELECT pg_catalog\.setval\(/

/** The objects that were left out, which later statements may need. */
export class OmittedObjects {
  /** By objectKey(). */
  readonly lines = new Map<string, number>()
  /** The base types of all domains. A column may be unable to have one that exists. */
  readonly domains = new Map<string, string>()
}

/** Whether the statement can add to OmittedObjects. */
export function definesObject({ text }: DumpStatement): boolean {
  return /^CREATE (?!DATABASE )/.test(text) || IDENTITY_SEQUENCE.test(text)
}

export class SchemaRestorer {
  readonly #session: DumpSession
  readonly #tally: TransferStats
  readonly #missingOwner: string | undefined
  /** The owners that a rehearsal has reported as missing. */
  readonly #reportedOwners = new Set<string>()
  readonly #omit: (omission: Omission) => boolean
  readonly #omitted: OmittedObjects
  /** The roles that existed before. A dump must not change their passwords or attributes. */
  readonly #keptRoles = new Set<string>()
  /** The roles whose ALTER ROLE with NOINHERIT has not succeeded. */
  readonly #mayInherit = new Set<string>()

  /** `omit` returns whether the import continues without it. */
  constructor(
    session: DumpSession,
    { tally, missingOwner }: Pick<TransferTask, 'tally' | 'missingOwner'>,
    omit: (omission: Omission) => boolean,
    omitted: OmittedObjects,
  ) {
    this.#omitted = omitted
    this.#session = session
    this.#tally = tally
    this.#missingOwner = missingOwner
    this.#omit = omit
  }

  /** The line of the object if it was left out. */
  omittedAt(name: string, context: FileContext): number | undefined {
    return this.#omitted.lines.get(objectKey(name, context))
  }

  async run(statement: DumpStatement): Promise<SqlRefusal | 'done' | 'left out'> {
    const { line, lacks, context } = statement
    const subject = SUBJECT.exec(statement.text)?.[1] ?? ''
    if (statement.text.startsWith('CREATE DOMAIN'))
      this.#omitted.domains.set(subject, baseTypeOf(statement.text))
    if (lacks !== undefined)
      return this.#leaveOut(statement, { message: `${lacks} is not supported`, hint: '', state: '', line: 0 })
    const isAboutObject = !statement.text.startsWith('CREATE') && !UNQUALIFIED.test(statement.text)
    if (isAboutObject && this.omittedAt(subject, context) !== undefined) {
      const sequence = IDENTITY_SEQUENCE.exec(statement.text)?.[1]
      if (sequence !== undefined) this.#omitted.lines.set(objectKey(sequence, context), line)
      return 'left out'
    }
    const noInherit = NOINHERIT.exec(statement.text)?.[1]
    if (noInherit !== undefined) this.#mayInherit.add(noInherit)
    if (this.#keptRoles.has(ROLE.exec(statement.text)?.[2] ?? '')) return 'left out'
    const table = INDEXED.exec(statement.text)?.[1] ?? ''
    if (this.omittedAt(table, context) !== undefined)
      return this.#leaveOut(statement, {
        message: `relation ${table} does not exist`,
        hint: '',
        state: '',
        line: 0,
      })
    for (let text = this.#withInheritance(statement.text); ;) {
      const refusal = reworded(await this.#execute(text, statement))
      if (refusal === null && noInherit !== undefined) this.#mayInherit.delete(noInherit)
      if (refusal === null) return 'done'
      if (this.#isHarmless(statement, refusal)) return 'left out'
      if (refusal.cause?.name === 'ROLE_NOT_FOUND' && OWNER.test(text))
        return this.#giveAway(statement, refusal)
      if (refusal.state === DUPLICATE_DATABASE) await this.#checkLocale(subject, statement)
      if (refusal.state === '23503' && statement.unvalidated !== undefined) {
        this.#tally.warn(
          `Line ${line}: the foreign key is NOT VALID, and applies only to new rows: ${refusal.message}`,
        )
        return this.run({ position: statement.position, line, context, text: statement.unvalidated })
      }
      // Without a trigger or a check, the data would go unguarded for a reason that the user can remove.
      if (refusal.cause?.name === 'AUTHOR_NOT_FOUND') return refusal
      const isDependent =
        MISSING_STATES.test(refusal.state) &&
        (refusal.cause?.name === 'UNKNOWN_COLLATION' ||
          REFERRING.test(text) ||
          ATTRIBUTE.test(text) ||
          this.#causeOf(text, context) !== '')
      const isBeyondLimits = isKeyTooLong(refusal) || refusal.cause?.name === 'INVALID_USER'
      if (!UNSUPPORTED_STATES.test(refusal.state) && !isDependent && !isBeyondLimits) return refusal
      const smaller = reduced(text, describe(text), refusal, this.#omitted.domains)
      if (smaller === null) return this.#leaveOut(statement, refusal)
      const { message } = refusal
      if (
        !this.#omit({ line: line + Math.max(0, refusal.line - 1), message, consequence: smaller.consequence })
      )
        return unsupported(refusal)
      text = smaller.text
    }
  }

  /** A view or function that stayed with the importing account would run with its privileges, and bypass policies. */
  async #giveAway(statement: DumpStatement, refusal: SqlRefusal): Promise<SqlRefusal | 'done' | 'left out'> {
    const [, head, owner = ''] = OWNER.exec(statement.text) ?? []
    const heir = this.#missingOwner
    if (heir !== undefined) {
      this.#tally.warn(`Gave the objects of owners that do not exist to ${heir}`, owner)
      const failure = await this.#execute(`${head}${quoteName(heir)}`, statement)
      if (failure === null) return 'done'
      refusal = failure
    }
    if (this.#reportedOwners.has(refusal.message)) return 'left out'
    if (this.#session.isRehearsal) this.#reportedOwners.add(refusal.message)
    return { ...refusal, hint: 'create the role, or name an existing one with --missing-owner' }
  }

  /** If the import continues after CREATE DATABASE has failed, its rows go into a database that keeps its locale. */
  async #checkLocale(name: string, { text, line, context }: DumpStatement): Promise<void> {
    const option = (key: string): string | undefined => new RegExp(` ${key} = '([^']*)'`).exec(text)?.[1]
    const wanted = option('(?:ICU|BUILTIN)_LOCALE') ?? option('LC_COLLATE') ?? option('LOCALE')
    const { results } = await this.#session.query(
      `SELECT coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale', datcollate) FROM pg_database d
        WHERE ${quoteLiteral(name)} IN (quote_ident(datname), '"' || datname || '"')`,
      context,
    )
    const found = results[0]?.rows?.[0]?.[0]
    const plain = (locale: string): string => locale.replace(/\.utf-?8$/i, '').replace('POSIX', 'C')
    if (wanted !== undefined && typeof found === 'string' && plain(wanted) !== plain(found))
      this.#tally.warn(
        `Line ${line}: the database ${name} sorts text by its locale ${found}, not by ${wanted}`,
      )
  }

  /** Before PostgreSQL 16, a grant relies on its member's NOINHERIT. INHERIT FALSE makes the server check that. */
  #withInheritance(text: string): string {
    const [head, , member = '', options] = MEMBERSHIP.exec(text) ?? ['']
    if (!this.#mayInherit.has(member) || options?.includes('INHERIT')) return text
    return `${head}${options === undefined ? ' WITH' : ','} INHERIT FALSE${text.slice(head.length)}`
  }

  /** A dump has its functions before their tables. The check of a body still reveals unsupported features. */
  async #execute(text: string, { line, context, needsEmptyPath }: DumpStatement): Promise<SqlRefusal | null> {
    const sql = needsEmptyPath ? `${SET_EMPTY_PATH}${text}\n; RESET search_path` : text
    const { results, refusal } = await this.#session.run(sql, context)
    if (/; the locale ".*" is not supported/.test(results[0]?.message ?? ''))
      this.#tally.warn(`Line ${line}: the locale is not supported, so text is sorted by its bytes`)
    if (refusal === null || !ROUTINE.test(text) || !/^(?:42(?!601|723)|3F|22)/.test(refusal.state))
      return refusal
    const unchecked = `SET check_function_bodies = off; ${sql}\n; RESET check_function_bodies`
    return (await this.#session.run(unchecked, context)).refusal
  }

  /** Whether the statement has failed only because there is nothing for it to do. */
  #isHarmless({ text, context, isCleanup }: DumpStatement, { state, message, cause }: SqlRefusal): boolean {
    const isAbsent = MISSING_STATES.test(state) || UNSUPPORTED_STATES.test(state)
    if (isCleanup === true) return isAbsent
    if (text === 'CREATE SCHEMA public') return DUPLICATE_STATES.test(state)
    const [, verb, role = ''] = ROLE.exec(text) ?? []
    if (verb === 'CREATE' && DUPLICATE_STATES.test(state)) {
      this.#keptRoles.add(role)
      this.#tally.warn('Roles that exist already keep their attributes', role)
      return true
    }
    if (cause?.name === 'ROLE_NOT_FOUND' && PRIVILEGE.test(text)) {
      this.#tally.warn('Skipped the privileges of roles that do not exist', message)
      return true
    }
    // The generated ids of `classic` use no sequence.
    if (SETVAL.test(text) && MISSING_STATES.test(state)) {
      this.#tally.warn('Skipped the values of sequences that do not exist', message)
      return true
    }
    // The omission of its object has been reported.
    return isAbsent && this.#causeOf(ATTRIBUTE.exec(text)?.[1] ?? '', context) !== ''
  }

  #leaveOut(statement: DumpStatement, refusal: SqlRefusal): SqlRefusal | 'left out' {
    const { line, text, context, instead } = statement
    const [head = '', name = ''] = SUBJECT.exec(text) ?? []
    const isCreation = head.startsWith('CREATE') && name !== ''
    const message = refusal.message + (refusal.state === '0A000' ? '' : this.#causeOf(text, context))
    if (!this.#omit({ line, message, consequence: instead ?? `${describe(text)} is left out` }))
      return unsupported(refusal)
    if (isCreation && !SHARES_NAMES.test(head)) {
      const isRoutine = /^CREATE (?:FUNCTION|PROCEDURE|AGGREGATE) /.test(head)
      this.#omitted.lines.set(objectKey(isRoutine ? `${name}(` : name, context), line)
    }
    return 'left out'
  }

  /** Names the object that was left out and that the statement uses, or returns ''. */
  #causeOf(text: string, context: FileContext): string {
    for (const name of text.match(/(?:"[^"]*"|[\w$\x80-\uffff]+|\.)+\(?/g) ?? []) {
      // The second form is the table of a column.
      for (const used of [name, name.replace(/\.[^.]*$/, '')]) {
        const line = this.omittedAt(used, context)
        if (line !== undefined) return ` (it needs ${used.replace(/\($/, '')} from line ${line})`
      }
    }
    return ''
  }
}

function describe(text: string): string {
  if (PRIVILEGE.test(text)) return text
  const [head = '', name = ''] = SUBJECT.exec(text) ?? []
  if (head.startsWith('ALTER ROLE ')) return `the change of the role ${name}`
  if (head.startsWith('CREATE') && name !== '') return name
  const constraint = CONSTRAINT.exec(text)?.[1]
  return constraint === undefined ? 'the statement' : `the constraint ${constraint} of ${name}`
}

export function isKeyTooLong(refusal: SqlRefusal | null): boolean {
  return refusal?.cause?.name === 'KEY_TOO_LONG'
}

function reworded(refusal: SqlRefusal | null): SqlRefusal | null {
  if (refusal === null) return null
  const message = refusal.message
    .replace(/^syntax error/, 'unsupported syntax')
    .replace(/^nothing was changed, because /, '')
  return { ...refusal, message }
}

function unsupported(refusal: SqlRefusal): SqlRefusal {
  return { ...refusal, hint: 'use --skip-unsupported to continue without it' }
}

/**
 * PostgresSurvey: what the later statements of a dump say about its tables. A primary key moves into its CREATE TABLE,
 * because adding it after the rows would write each of them again. The rows of partitions that F23 cannot restore go
 * into their parent, and a table that inherits gets the columns of its parents.
 */
import type { FileContext } from '../tables/statement-file.ts'
import {
  endOf,
  firstList,
  type LexedStatement,
  type ListItem,
  listAt,
  listText,
  spanText,
} from './dump-lexer.ts'
import type { DumpStatement, RowTarget } from './dump-records.ts'
import { constraintsBeyond, elementsOf, inherited, isColumn, type TableElement } from './table-elements.ts'

/** A name as pg_dump writes it, with its schema. */
export const DUMPED_NAME = '(?:"[^"]*"|[^\\s"(\',])+'
const CREATE_TABLE = new RegExp(`^CREATE (?:UNLOGGED )?TABLE (${DUMPED_NAME})(?= \\(| OF )`)
const TYPED_TABLE = new RegExp(`^CREATE (?:UNLOGGED )?TABLE ${DUMPED_NAME} OF (${DUMPED_NAME})`)
const CREATE_TYPE = new RegExp(`^CREATE TYPE (${DUMPED_NAME}) AS \\(`)
const ALTER_TABLE = `^ALTER TABLE (?:ONLY )?(${DUMPED_NAME})\\s+`
const PRIMARY_KEY = new RegExp(`${ALTER_TABLE}ADD (CONSTRAINT ${DUMPED_NAME} PRIMARY KEY \\([^()\\n]+\\))$`)
const ATTACH = new RegExp(`${ALTER_TABLE}ATTACH PARTITION (${DUMPED_NAME})`)
const ATTACH_INDEX = new RegExp(`^ALTER INDEX (${DUMPED_NAME}) ATTACH PARTITION (${DUMPED_NAME})`)
const PLAIN_KEY = new RegExp(
  `^\\s*PARTITION BY (LIST|RANGE|HASH) \\((${DUMPED_NAME}(?:, ${DUMPED_NAME})*)\\)`,
)
/** The types that the key of hash partitions can have (F23), as pg_dump writes them. */
const HASHED_TYPE = new RegExp(
  '^(?:smallint|integer|bigint|numeric|real|double|text|character|bytea|boolean|uuid|' +
    'date|time(?!.* with )|timestamp)\\b[^[]*$',
)
/** The table that a foreign key references. */
const REFERENCED = new RegExp(`^ALTER TABLE [^]* FOREIGN KEY .* REFERENCES (${DUMPED_NAME})`)
const INDEX_OR_CONSTRAINT = new RegExp(
  `^(?:CREATE (?:UNIQUE )?INDEX|ALTER TABLE (?:ONLY )?${DUMPED_NAME}\\s+ADD CONSTRAINT) (${DUMPED_NAME})`,
)
const TABLE_OF = new RegExp(
  `^(?:(?:CREATE (?:UNLOGGED )?|ALTER |COMMENT ON )TABLE|CREATE (?:UNIQUE )?INDEX ${DUMPED_NAME} ON) (?:ONLY )?(${DUMPED_NAME})`,
)
const POLICY_ROLES = new RegExp(
  `^(CREATE POLICY ${DUMPED_NAME} ON ${DUMPED_NAME}(?: (?:AS|FOR) [A-Z]+)* TO )(${DUMPED_NAME}(?:, ${DUMPED_NAME})*)`,
)
const EACH_NAME = new RegExp(DUMPED_NAME, 'g')
const CREATE_ROLE = new RegExp(`^CREATE ROLE (${DUMPED_NAME})$`)
/** Captures the role, the member and the options. */
export const MEMBERSHIP = new RegExp(
  `^GRANT (${DUMPED_NAME}) TO (${DUMPED_NAME})(?: WITH ((?:,? ?(?:ADMIN|INHERIT|SET) [A-Z]+)+))?`,
)
/** Captures what precedes the new owner, and the owner. */
export const OWNER = new RegExp(`^(ALTER .* OWNER TO )(${DUMPED_NAME})$`, 's')
export const SUPERUSER = new RegExp(`^ALTER ROLE (${DUMPED_NAME}) WITH SUPERUSER `)

interface SurveyedTable {
  readonly name: string
  /** These include the inherited ones. */
  readonly elements: readonly TableElement[]
  primaryKey?: string
  /** The table that it is a partition of. */
  parent?: SurveyedTable
  isPartitioned?: boolean
  /** If it is partitioned, it must become an ordinary table. */
  isFlattened?: boolean
}

export class PostgresSurvey {
  /** Tables and composite types. */
  readonly #tables = new Map<string, SurveyedTable>()
  /** The indexes of partitions that are parts of an index of their parent. */
  readonly #attached = new Set<string>()
  /** The tables of indexes and constraints. */
  readonly #indexed = new Map<string, SurveyedTable>()
  /** Each with the members that inherit from it. */
  readonly #superusers = new Map<string, string[]>()

  note(statement: LexedStatement, context: FileContext): void {
    const { text } = statement
    const name = (CREATE_TABLE.exec(text) ?? CREATE_TYPE.exec(text))?.[1]
    if (name !== undefined) {
      const elements = this.#sourcesOf(statement, context)?.elements ?? []
      const { end } = firstList(statement.tokens)
      const isPartitioned = statement.tokens[end]?.word === 'partition'
      const isFlattened = !isSupportedKey(text.slice(endOf(statement.tokens.slice(0, end))), elements)
      this.#tables.set(objectKey(name, context), { name, elements, isPartitioned, isFlattened })
    }
    const used = this.#find(REFERENCED.exec(text)?.[1], context)
    if (used !== undefined) used.isFlattened = true
    const indexed = this.#find(TABLE_OF.exec(text)?.[1], context)
    if (indexed?.isPartitioned) this.#indexed.set(indexKey(indexed, text, context), indexed)
    const [, keyed, primaryKey] = PRIMARY_KEY.exec(text) ?? []
    const table = this.#find(keyed, context)
    if (table !== undefined && primaryKey !== undefined) table.primaryKey = primaryKey
    const [parent, partition] = (ATTACH.exec(text) ?? []).slice(1).map((one) => this.#find(one, context))
    if (parent !== undefined && partition !== undefined && rootOf(parent) !== partition)
      partition.parent = parent
    if (parent !== undefined && partition?.isPartitioned) parent.isFlattened = true
    const superuser = SUPERUSER.exec(text)?.[1]
    if (superuser !== undefined) this.#superusers.set(superuser, [])
    const [, role = '', member = '', options = ''] = MEMBERSHIP.exec(text) ?? []
    if (!options.includes('INHERIT FALSE')) this.#superusers.get(role)?.push(member)
    const index = ATTACH_INDEX.exec(text)?.[2]
    if (index !== undefined) this.#attached.add(objectKey(index, context))
  }

  /** Root takes the place of these, as it does for a missing `postgres`. */
  isSuperuser(role: string): boolean {
    return this.#superusers.has(role)
  }

  /** Returns the statements to run for one of the dump. */
  adapted(statement: LexedStatement, context: FileContext): DumpStatement[] {
    const { line, text, tokens } = statement
    const record = { position: line, line, text, context }
    const lacking = (at: number, lacks: string, instead: string): DumpStatement => ({
      ...record,
      ...{ line: at, text: '', lacks, instead },
    })
    // As an ordinary role it could not run its own code. Without it, its objects belong to root.
    if (this.#superusers.has(CREATE_ROLE.exec(text)?.[1] ?? '') || SUPERUSER.test(text)) return []
    const [, head, owner = ''] = OWNER.exec(text) ?? []
    if (this.isSuperuser(owner)) return [{ ...record, text: `${head}postgres` }]
    if (POLICY_ROLES.test(text))
      return [
        {
          ...record,
          text: text.replace(POLICY_ROLES, (_, head, roles) => head + this.#policyRoles(head, roles)),
        },
      ]
    const indexed = this.#indexed.get(objectKey(ATTACH_INDEX.exec(text)?.[1] ?? '', context))
    if (indexed !== undefined) return isFlattened(indexed) ? [] : [record]
    const table = this.#find(TABLE_OF.exec(text)?.[1], context)
    if (table === undefined) return [record]
    const { name, primaryKey } = table
    if (table.parent !== undefined && isFlattened(table))
      return this.#ownParts(table, statement, context).map((part) =>
        lacking(part.line, 'an index or constraint on a partition', `${part.text} of ${name} is left out`),
      )
    if (PRIMARY_KEY.test(text) || (isFlattened(table) && this.#find(ATTACH.exec(text)?.[2], context)))
      return []
    if (!CREATE_TABLE.test(text)) return [record]
    const sources = this.#sourcesOf(statement, context)
    if (sources === null) return [record]
    const { end } = firstList(tokens)
    const clause = tokens[end]
    const key = primaryKey === undefined ? [] : [{ line: 0, text: primaryKey }]
    const list = listText([...sources.elements, ...key], line)
    const plain = { ...record, text: `${CREATE_TABLE.exec(text)?.[0]} ${list}` }
    if (clause?.word === 'partition' && isFlattened(table))
      return [
        lacking(clause.line, 'this use of PARTITION BY', `${name} gets the rows of all partitions`),
        plain,
      ]
    if (sources.names.length === 0)
      return [{ ...plain, text: plain.text + text.slice(endOf(tokens.slice(0, end))) }]
    const instead = `${name} becomes an ordinary table with all its columns and rows`
    return [
      clause?.word === 'inherits'
        ? lacking(
            clause.line,
            'INHERITS',
            `${instead}, which ${sources.names.join(' and ')} will not include`,
          )
        : lacking(line, 'a typed table', instead),
      plain,
    ]
  }

  /** Root replaces superusers. It can have no members, so a restrictive policy must name theirs. */
  #policyRoles(head: string, list: string): string {
    const roles = new Set(list.match(EACH_NAME))
    // The loop also visits the roles that it adds.
    if (/ AS RESTRICTIVE(?: FOR [A-Z]+)? TO $/.test(head))
      for (const role of roles) for (const member of this.#superusers.get(role) ?? []) roles.add(member)
    return [...new Set([...roles].map((role) => (this.#superusers.has(role) ? 'root' : role)))].join(', ')
  }

  /** The parents or the type of a table, and its elements with theirs. Returns null if the dump lacks one of them. */
  #sourcesOf(
    statement: LexedStatement,
    context: FileContext,
  ): { readonly names: readonly string[]; readonly elements: readonly TableElement[] } | null {
    const { text, tokens } = statement
    const { end } = firstList(tokens)
    const parents = tokens[end]?.word === 'inherits' ? listAt(tokens, end + 1).items : []
    const names = TYPED_TABLE.exec(text)?.slice(1) ?? parents.map((parent) => spanText(text, parent))
    const sources = names.flatMap((name) => this.#find(name, context) ?? [])
    if (sources.length < names.length) return null
    const passed = sources.flatMap(({ elements }) => elements)
    return { names, elements: inherited(passed, elementsOf(statement)) }
  }

  /** Names the indexes and constraints in a statement on a partition that its parent does not have. */
  #ownParts(partition: SurveyedTable, { line, text }: LexedStatement, context: FileContext): ListItem[] {
    if (CREATE_TABLE.test(text))
      return constraintsBeyond(partition.elements, partition.parent?.elements ?? [])
    const name = INDEX_OR_CONSTRAINT.exec(text)?.[1]
    return name === undefined || this.#attached.has(indexKey(partition, text, context))
      ? []
      : [{ line, text: name }]
  }

  /** A partition can have its columns in another order than its parent. */
  redirected(target: RowTarget): RowTarget {
    const table = this.#find(target.table, target.context)
    if (table?.parent === undefined || !isFlattened(table)) return target
    return {
      ...target,
      table: rootOf(table).name,
      columns:
        target.columns.length > 0 ? target.columns : table.elements.filter(isColumn).map(({ name }) => name),
    }
  }

  #find(name: string | undefined, context: FileContext): SurveyedTable | undefined {
    return name === undefined ? undefined : this.#tables.get(objectKey(name, context))
  }
}

/** The key of the index or constraint that a statement adds to a table. */
function indexKey({ name }: SurveyedTable, text: string, context: FileContext): string {
  const schema = /^(?:"[^"]*"|[^".])+\./.exec(name)?.[0] ?? ''
  return objectKey(`${schema}${INDEX_OR_CONSTRAINT.exec(text)?.[1]}`, context)
}

function isSupportedKey(clause: string, elements: readonly TableElement[]): boolean {
  const [, method, list = ''] = PLAIN_KEY.exec(clause) ?? []
  if (method !== 'HASH') return method !== undefined
  const keys = new Set(list.match(EACH_NAME))
  return elements.every(
    ({ name, clauses }) => !clauses || !keys.has(name) || HASHED_TYPE.test(clauses.get('')?.trim() ?? ''),
  )
}

function isFlattened(table: SurveyedTable): boolean {
  return rootOf(table).isFlattened === true
}

function rootOf(table: SurveyedTable): SurveyedTable {
  let root = table
  while (root.parent !== undefined) root = root.parent
  return root
}

/** Dumps of old versions set the search path instead of qualifying names. */
export function objectKey(name: string, { database, namespace }: FileContext): string {
  return `${database}\0${namespace}\0${name}`
}

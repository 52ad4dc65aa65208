/** PostgreSQL's catalog functions, and the casts between names and reg types. They run on the gateway node (P5). */

import { isServedAs } from '../../../protocol/postgres-versions.ts'
import { SqlFailure } from '../../errors/failure.ts'
import {
  type CatalogLookup,
  objectNames,
  type PrivilegeKind,
  type PrivilegeQuestion,
  type RoutinePart,
  type SizePart,
} from '../../expression/catalog-lookup.ts'
import type { CallExpression, StatementContext } from '../../expression/expression.ts'
import { NAME_BYTES } from '../../names/name-match.ts'
import { mapList } from '../../types/array-shape.ts'
import { decimalText, powerOfTen } from '../../types/decimal.ts'
import { isNonFinite } from '../../types/non-finite.ts'
import { namedVariant, withNamesForOids } from '../../types/postgres/builtin-types.ts'
import { isHiddenFromProbes } from '../../types/postgres/missing-types.ts'
import { readPostgresText } from '../../types/postgres/text-form.ts'
import type { SqlType, TypeVariant } from '../../types/sql-type.ts'
import type { Decimal, Integer, Value } from '../../types/value.ts'
import { declaredType, define, type SqlFunction, signature, strict } from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'
import { defineSet } from '../set-function.ts'
import { defaultAcl, explodedAcl } from './acl-items.ts'
import type { FunctionSet } from './function-set.ts'
import { keywordList } from './keyword-list.ts'
import { partitionSets } from './partition-sets.ts'
import { publicationTables } from './publication-sets.ts'
import { temporaryFiles } from './session.ts'

const UTF8 = 6
/** A lookup follows the search path, and a definition can be as long as a statement. */
const STEPS = { call: 20_000, character: 60 }

function lookupOf({ catalogs }: StatementContext): CatalogLookup {
  if (catalogs !== undefined) return catalogs
  throw new SqlFailure('NOT_SUPPORTED', ['a catalog function here', ''])
}

/** The result is NULL if the first argument is. */
function catalogFunction<Args extends readonly (Value | undefined)[]>(
  number: number,
  name: string,
  signatures: string,
  evaluate: (lookup: CatalogLookup, args: Args, call: CallExpression) => Value,
  isSpecialForm = false,
): SqlFunction {
  return define(
    number,
    name,
    signatures,
    (call, args) => (row, frame) => {
      const values = args.map((arg) => arg(row, frame))
      const isNull = values[0] === null || (name !== 'format_type' && values.includes(null))
      const result = isNull
        ? null
        : evaluate(lookupOf(frame.context), values as readonly Value[] as Args, call)
      if (typeof result === 'string') frame.context.spend?.(STEPS.character * result.length)
      return result
    },
    { isFrozen: false, stability: 'statement', steps: STEPS, isSpecialForm },
  )
}

/** The input function of a reg type, or of an array of one. It takes text, or an array of text. */
function oidsNamed(lookup: CatalogLookup, variant: TypeVariant, value: Value): Value {
  if (Array.isArray(value))
    return mapList(value as readonly Value[], (item) => oidsNamed(lookup, variant, item))
  return value === null ? null : lookup.oidNamed(variant, value as string)
}

/** The input function of a reg type, or of an array of one. It is charged like a cast. Throws SqlFailure. */
export function readObjectNames(context: StatementContext, text: string, type: SqlType): Value {
  const names = readPostgresText(text, withNamesForOids(type, namedVariant), 'UTC', {
    clusterVersion: context.clusterVersion,
  })
  context.spend?.(STEPS.call * (Array.isArray(names) ? names.length : 1))
  return oidsNamed(lookupOf(context), namedVariant(type) as TypeVariant, names)
}

/** Errors about a missing relation, schema, type, role or function, and about an overloaded name. */
const MISSING = ['42P01', '3F000', '42704', '42883', '42725']

function toReg(number: number, variant: TypeVariant): SqlFunction {
  return catalogFunction<[string]>(number, `to_${variant}`, `text -> ${variant}`, (lookup, [text]) => {
    try {
      const oid = lookup.oidNamed(variant, text)
      return variant === 'regtype' && isHiddenFromProbes(oid) ? null : oid
    } catch (error) {
      // Tools probe with these functions, so what we refuse counts as missing.
      if (
        error instanceof SqlFailure &&
        (MISSING.includes(error.form.state) || error.code === 'NOT_SUPPORTED')
      )
        return null
      throw error
    }
  })
}

function routineText(number: number, name: string, part: RoutinePart): SqlFunction {
  return catalogFunction<[number]>(number, name, 'oid -> text', (lookup, [oid]) =>
    lookup.routineText(oid, part),
  )
}

/** A function that describes a kind of object that cannot exist. */
function absent(number: number, names: string, signatures: string): SqlFunction {
  return catalogFunction(number, names, signatures, () => null)
}

/** The object is given by its name or its OID, and a column by its name or its number. A user may precede them. */
function hasPrivilege(number: number, kind: PrivilegeKind): SqlFunction {
  const columns = kind === 'column' ? ['text', 'smallint'] : ['']
  const signatures = ['', 'name', 'oid'].flatMap((user) =>
    ['text', 'oid'].flatMap((object) =>
      columns.map((column) => `${user} ${object} ${column} text -> boolean`),
    ),
  )
  return catalogFunction<(string | number)[]>(
    number,
    `has_${kind}_privilege`,
    signatures.join().replace(/ +/g, ' '),
    (lookup, args) => lookup.hasPrivilege(privilegeQuestion(kind, args)),
  )
}

function privilegeQuestion(kind: PrivilegeKind, args: readonly (string | number)[]): PrivilegeQuestion {
  const count = kind === 'column' ? 3 : 2
  const [object = 0, column = 0] = args.slice(-count, -1)
  const user = args.length > count ? (args[0] ?? null) : null
  return { kind, user, object, column, privileges: `${args.at(-1)}` }
}

function sizeFunction(number: number, names: string, part: SizePart): SqlFunction {
  return catalogFunction<[number]>(number, names, 'regclass -> bigint', (lookup, [oid]) =>
    lookup.size(oid, part),
  )
}

/** Only the main fork has data, because there are no maps of free space or visibility. */
function forkSize(lookup: CatalogLookup, [oid, fork]: [number, string]): number | null {
  if (!['main', 'fsm', 'vm', 'init'].includes(fork))
    throw new SqlFailure('INVALID_ARGUMENT', ['invalid fork name'])
  const size = lookup.size(oid, 'own')
  return size === null || fork === 'main' ? size : 0
}

const SIZE_UNITS = ['kB', 'MB', 'GB', 'TB', 'PB']

/** A unit serves up to 10,239. The size is counted in half units, and then rounded away from zero. */
function prettySize(size: Integer | Decimal): string {
  const { units, scale } = typeof size === 'object' ? size : { units: BigInt(size), scale: 0 }
  if (isNonFinite({ units, scale })) return `${decimalText({ units, scale })} ${SIZE_UNITS.at(-1)}`
  const bytes = (units < 0n ? -units : units) / powerOfTen(scale)
  if (bytes < 10_240n) return `${decimalText({ units, scale })} bytes`
  let [halves, unit] = [bytes >> 9n, 0]
  for (; halves >= 20_479n && unit < SIZE_UNITS.length - 1; unit++) halves >>= 10n
  return `${units < 0n ? '-' : ''}${(halves + 1n) / 2n} ${SIZE_UNITS[unit]}`
}

const ACL_COLUMNS = { grantor: 'oid', grantee: 'oid', privilege_type: 'text', is_grantable: 'boolean' }
const ACL_FIELDS = Object.entries(ACL_COLUMNS).map(([name, type]) => ({ name, type: declaredType(type) }))

/** A name is subscripted like an array of 64 bytes, which starts at 0 and is padded with zeros. */
function nameByte(name: string, at: number): string | null {
  if (at < 0 || at > NAME_BYTES) return null
  const byte = Buffer.from(name)[at]
  return byte === undefined ? '' : String.fromCharCode(byte)
}

/** Each option is written as name=value. */
function optionRows([options]: [readonly (string | null)[]]): Value[][] {
  return options.map((option) => {
    const at = option?.indexOf('=') ?? -1
    return option === null || at < 0 ? [option, null] : [option.slice(0, at), option.slice(at + 1)]
  })
}

const SEQUENCE_FIELDS = [
  { name: 'last_value', type: { kind: 'bigint' } },
  { name: 'is_called', type: { kind: 'boolean' } },
] as const

export const catalogSet: FunctionSet = {
  title: 'Catalogs',
  hides: [],
  functions: [
    catalogFunction<[Value]>(
      FUNCTION.nameToOid,
      'cast',
      'any -> oid',
      (lookup, [value], { type }) => oidsNamed(lookup, namedVariant(type) as TypeVariant, value),
      true,
    ),
    catalogFunction<[Value]>(
      FUNCTION.oidToName,
      'cast',
      'any -> text',
      (lookup, [value], { args: [arg] }) => objectNames(lookup, (arg as CallExpression).type, value),
      true,
    ),
    toReg(1952, 'regclass'),
    toReg(1953, 'regtype'),
    toReg(1954, 'regnamespace'),
    catalogFunction<[number, number | null]>(
      1955,
      'format_type',
      'oid int -> text',
      (lookup, [oid, modifier]) => lookup.typeText(oid, modifier, true) ?? (oid === 0 ? '-' : '???'),
    ),
    catalogFunction<[number]>(1956, 'pg_table_is_visible', 'oid -> boolean', (lookup, [oid]) =>
      lookup.isVisible('regclass', oid),
    ),
    catalogFunction<[number]>(1957, 'pg_type_is_visible', 'oid -> boolean', (lookup, [oid]) =>
      lookup.isVisible('regtype', oid),
    ),
    catalogFunction<[number]>(
      1958,
      'pg_get_userbyid',
      'oid -> name',
      (lookup, [oid]) => lookup.roleName(oid) ?? `unknown (OID=${oid})`,
    ),
    catalogFunction<[number, string?]>(
      1959,
      'obj_description',
      'oid [name] -> text',
      (lookup, [oid, catalog]) => lookup.description(oid, catalog ?? null, 0),
    ),
    catalogFunction<[number, number]>(1960, 'col_description', 'oid int -> text', (lookup, [oid, column]) =>
      lookup.description(oid, 'pg_class', column),
    ),
    catalogFunction<[string, number, boolean?]>(
      1961,
      'pg_get_expr',
      'text oid [boolean] -> text',
      (lookup, [tree, , isPretty = false]) => lookup.expressionText(tree, isPretty),
    ),
    catalogFunction<[number, number?, boolean?]>(
      1962,
      'pg_get_indexdef',
      'oid -> text, oid int boolean -> text',
      (lookup, [oid, key = 0, isPretty = false]) => lookup.indexText(oid, key, isPretty),
    ),
    catalogFunction<[number, boolean?]>(
      1963,
      'pg_get_constraintdef',
      'oid [boolean] -> text',
      (lookup, [oid, isPretty = false]) => lookup.constraintText(oid, isPretty),
    ),
    catalogFunction<[number, boolean?]>(
      2200,
      'pg_get_triggerdef',
      'oid [boolean] -> text',
      (lookup, [oid, isPretty = false]) => lookup.triggerText(oid, isPretty),
    ),
    catalogFunction<[number]>(5200, 'row_security_active', 'oid -> boolean', (lookup, [oid]) =>
      lookup.hasActivePolicies(oid),
    ),
    catalogFunction<[string]>(5201, 'row_security_active', 'text -> boolean', (lookup, [name]) =>
      lookup.hasActivePolicies(lookup.oidNamed('regclass', name)),
    ),
    // The only rules are those of views, and have their OIDs.
    catalogFunction<[number, boolean?]>(
      3480,
      'pg_get_ruledef',
      'oid [boolean] -> text',
      (lookup, [oid, isPretty = false]) => {
        const query = lookup.viewText(oid, isPretty)
        return (
          query &&
          `CREATE RULE "_RETURN" AS\n    ON SELECT TO ${lookup.nameOf('regclass', oid)} DO INSTEAD ${query}`
        )
      },
    ),
    catalogFunction<[number | string, boolean?]>(
      1964,
      'pg_get_viewdef',
      'oid [boolean] -> text, text [boolean] -> text',
      (lookup, [view, isPretty = false]) =>
        lookup.viewText(typeof view === 'string' ? lookup.oidNamed('regclass', view) : view, isPretty),
    ),
    catalogFunction<[number]>(1965, 'pg_relation_is_publishable', 'regclass -> boolean', (lookup, [oid]) =>
      lookup.isPublishable(oid),
    ),
    catalogFunction<[number]>(
      6070,
      'pg_get_replica_identity_index',
      'regclass -> regclass',
      (lookup, [oid]) => lookup.identityIndex(oid),
    ),
    // Clients ask for this, although there are no statistics objects.
    absent(1966, 'pg_get_statisticsobjdef_columns', 'oid -> text'),
    routineText(2201, 'pg_get_functiondef', 'definition'),
    routineText(3710, 'pg_get_function_result', 'result'),
    routineText(3711, 'pg_get_function_arguments', 'arguments'),
    routineText(3712, 'pg_get_function_identity_arguments', 'identity'),
    routineText(3713, 'pg_get_function_sqlbody', 'standardBody'),
    catalogFunction<[number, number]>(
      3714,
      'pg_get_function_arg_default',
      'oid int -> text',
      (lookup, [oid, position]) => lookup.routineText(oid, position),
    ),
    catalogFunction<[number[]]>(3715, 'oidvectortypes', 'oid[] -> text', (lookup, [oids]) =>
      oids.map((oid) => lookup.typeText(oid, null) ?? '???').join(', '),
    ),
    toReg(3716, 'regproc'),
    toReg(3717, 'regprocedure'),
    hasPrivilege(3718, 'function'),
    catalogFunction<[number]>(2202, 'pg_get_partkeydef', 'oid -> text', (lookup, [oid]) =>
      lookup.partitionText(oid, 'key'),
    ),
    catalogFunction<[number]>(5222, 'pg_get_partition_constraintdef', 'oid -> text', (lookup, [oid]) =>
      lookup.partitionText(oid, 'constraint'),
    ),
    catalogFunction<[number]>(5223, 'pg_partition_root', 'regclass -> regclass', (lookup, [oid]) => {
      const tree = lookup.partitionTree(oid)
      return tree && (tree.parent ?? oid)
    }),
    catalogFunction<[number]>(3021, 'pg_operator_is_visible', 'oid -> boolean', (lookup, [oid]) =>
      lookup.isVisible('regoperator', oid),
    ),
    define(FUNCTION.nameByte, 'subscript', 'name int -> char', strict(nameByte), {
      isFrozen: false,
      isSpecialForm: true,
    }),
    catalogFunction<[string, number]>(3022, 'acldefault', 'char oid -> text[]', (lookup, [kind, owner]) =>
      defaultAcl(kind, lookup.roleName(owner) ?? `${owner}`, isServedAs(lookup, 17)),
    ),
    catalogFunction<[string | number]>(
      3024,
      'pg_database_size',
      'name -> bigint, oid -> bigint',
      (lookup, [database]) => lookup.databaseSize(database),
    ),
    catalogFunction<[number]>(2203, 'pg_function_is_visible', 'oid -> boolean', (lookup, [oid]) =>
      lookup.isVisible('regproc', oid),
    ),
    catalogFunction<[number]>(7056, 'pg_collation_is_visible', 'oid -> boolean', (lookup, [oid]) =>
      lookup.isVisible('regcollation', oid),
    ),
    // Nothing can create an operator class outside pg_catalog.
    catalogFunction(2204, 'pg_opclass_is_visible', 'oid -> boolean', () => true),
    catalogFunction(2205, 'pg_tablespace_location', 'oid -> text', () => ''),
    catalogFunction<[number, string]>(
      2206,
      'shobj_description',
      'oid name -> text',
      (lookup, [oid, catalog]) => lookup.description(oid, catalog, 0),
    ),
    define(2207, 'pg_size_pretty', 'bigint -> text, numeric -> text', strict(prettySize), {
      isFrozen: false,
    }),
    sizeFunction(2214, 'pg_table_size,pg_relation_size', 'own'),
    catalogFunction(3400, 'pg_relation_size', 'regclass text -> bigint', forkSize),
    sizeFunction(2215, 'pg_indexes_size', 'indexes'),
    sizeFunction(2216, 'pg_total_relation_size', 'total'),
    catalogFunction<(string | number)[]>(
      3401,
      'pg_has_role',
      ['', 'name ', 'oid '].map((user) => `${user}name text -> boolean, ${user}oid text -> boolean`).join(),
      (lookup, args) => lookup.hasPrivilege(privilegeQuestion('role', args)),
    ),
    hasPrivilege(5100, 'type'),
    toReg(5101, 'regrole'),
    hasPrivilege(2208, 'table'),
    hasPrivilege(2209, 'sequence'),
    hasPrivilege(2210, 'any_column'),
    hasPrivilege(2211, 'column'),
    hasPrivilege(2212, 'schema'),
    hasPrivilege(2213, 'database'),
    define(
      1967,
      'pg_encoding_to_char',
      'int -> name',
      strict((encoding: number) => {
        if (encoding === UTF8) return 'UTF8'
        throw new SqlFailure('NOT_SUPPORTED', ['an encoding other than UTF8', ''])
      }),
      { isFrozen: false },
    ),
    catalogFunction<[number, number, string]>(
      5301,
      'pg_index_column_has_property',
      'regclass int text -> boolean',
      (lookup, [oid, key, property]) => lookup.indexKeyProperty(oid, key, property),
    ),
    catalogFunction<[number, boolean]>(
      5500,
      'pg_relation_is_updatable',
      'regclass boolean -> int',
      (lookup, args) => lookup.possibleWrites(...args),
    ),
    catalogFunction<[number, number, boolean]>(
      5501,
      'pg_column_is_updatable',
      'regclass smallint boolean -> boolean',
      (lookup, args) => lookup.isColumnUpdatable(...args),
    ),
    catalogFunction(5910, 'pg_opfamily_is_visible', 'oid -> boolean', () => true),
  ],
  setFunctions: [
    keywordList,
    temporaryFiles,
    defineSet(
      'pg_get_sequence_data',
      [signature('regclass -> record', () => ({ kind: 'record', fields: SEQUENCE_FIELDS }))],
      ([oid]: [number], _call, _spend, context) => [lookupOf(context).sequenceData(oid)],
      { columns: SEQUENCE_FIELDS.map(({ name }) => name) },
    ),
    defineSet(
      'aclexplode',
      [signature('text[] -> record', () => ({ kind: 'record', fields: ACL_FIELDS }))],
      ([items]: [(string | null)[]], _call, _spend, context) => explodedAcl(items, lookupOf(context)),
      { columns: Object.keys(ACL_COLUMNS) },
    ),
    defineSet('pg_options_to_table', 'text[] -> text', optionRows, {
      columns: ['option_name', 'option_value'],
    }),
    ...partitionSets(lookupOf),
    publicationTables(lookupOf),
  ],
}

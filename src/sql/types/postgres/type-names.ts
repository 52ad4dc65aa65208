/** Type name resolution in the `postgres` dialect. */

import { SqlFailure } from '../../errors/failure.ts'
import { descriptors } from '../descriptors.ts'
import { elementOf, type PlainType, type SqlType } from '../sql-type.ts'
import { checkParameter, type TypeSyntax } from '../type-syntax.ts'
import { builtinOf, builtinTypes } from './builtin-types.ts'
import { missingTypeOid } from './missing-types.ts'

/** The spellings that are key words, and so cannot be quoted or qualified, by their names in pg_type. */
const KEY_WORDS: Readonly<Record<string, string>> = {
  bool: 'boolean',
  int2: 'smallint,smallserial,serial2',
  int4: 'int,integer,serial,serial4',
  int8: 'bigint,bigserial,serial8',
  float4: 'real',
  float8: 'float,double precision',
  numeric: 'decimal,dec',
  bpchar: 'char,character,nchar,national char,national character',
  varchar: 'char varying,character varying,nchar varying,national char varying,national character varying',
  time: 'time without time zone',
  timestamp: 'timestamp without time zone',
  timestamptz: 'timestamp with time zone',
  timetz: 'time with time zone',
  varbit: 'bit varying',
}

const catalogNames: ReadonlyMap<string, string> = new Map(
  Object.entries(KEY_WORDS).flatMap(([name, words]) => words.split(',').map((word) => [word, name])),
)

const builtins: ReadonlyMap<string, SqlType> = new Map(
  builtinTypes.flatMap(({ name, type, arrayOid }): [string, SqlType][] => {
    return arrayOid === 0
      ? [[name, type]]
      : [
          [name, type],
          [`_${name}`, { kind: 'array', element: type }],
        ]
  }),
)

/** FLOAT(n) with more binary digits than this is a double precision. */
const REAL_DIGITS = 24
const DOUBLE_DIGITS = 53

/** The name in pg_type of what `syntax` spells. It also names the result column of a cast. */
export function catalogName({ name, parameters, isExact }: TypeSyntax): string {
  if (isExact === true) return name
  if (name === 'float' && (parameters[0] ?? DOUBLE_DIGITS) <= REAL_DIGITS) return 'float4'
  return catalogNames.get(name) ?? name
}

/** The type with its modifiers, or its element if it is an array. Null if PostgreSQL has no such built-in type. */
export function builtinNamed(syntax: TypeSyntax): SqlType | null {
  const { namespace = 'pg_catalog', parameters, isExact, at } = syntax
  if (namespace !== 'pg_catalog') return null
  const name = catalogName(syntax)
  const type = builtins.get(name)
  if (type === undefined) return null
  const isKeyWord = isExact !== true && name !== syntax.name
  if (isKeyWord && syntax.name === 'float') {
    checkParameter('precision for type float', parameters[0] ?? 1, 1, DOUBLE_DIGITS, at)
    return type
  }
  // CHARACTER means CHARACTER(1), unlike bpchar, and BIT means BIT(1), unlike "bit".
  if (parameters.length === 0 && (name === 'bit' ? isExact !== true : isKeyWord && name === 'bpchar'))
    return { ...(type as PlainType), modifiers: [1] }
  return withParameters(type, syntax)
}

/** F47: whether a user's type can hide this built-in one, because cluster version 17 lacked it. */
export function mayBeHidden(type: SqlType): boolean {
  return builtinOf(elementOf(type))?.level !== undefined
}

/** Adds the modifiers that `syntax` gives to the type which it names. */
export function withParameters(type: SqlType, syntax: TypeSyntax): SqlType {
  const { parameters, at } = syntax
  if (parameters.length === 0 && syntax.fields === undefined) return type
  if (parameters.length > (type.kind === 'numeric' ? 2 : 1))
    throw new SqlFailure('INVALID_ARGUMENT', ['invalid type modifier'], at)
  const name = catalogName(syntax)
  const modifiers = descriptors[type.kind].modifiers?.(syntax, name)
  if (modifiers === undefined) throw new SqlFailure('MODIFIER_NOT_ALLOWED', [name], at)
  return { ...(type as PlainType), modifiers }
}

/** P26: a type of PostgreSQL that we lack is refused by name. */
export function missingType(syntax: TypeSyntax): SqlFailure {
  const { name, namespace, at } = syntax
  const isOfCatalog = namespace === 'information_schema' || /^_?pg_/.test(name)
  if (missingTypeOid(catalogName(syntax)) !== 0 || name === 'sparsevec' || isOfCatalog)
    return new SqlFailure('NOT_SUPPORTED', [`the type ${name}`, ''], at)
  return new SqlFailure('TYPE_NOT_FOUND', [namespace === undefined ? name : `${namespace}.${name}`], at)
}

/** Type name resolution in the `postgres` dialect. */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { PlainType, SqlType } from '../sql-type.ts'
import type { TypeSyntax } from '../type-syntax.ts'
import { NUMERIC_DIGITS } from '../value.ts'
import { builtinTypes } from './builtin-types.ts'
import { missingTypeOid } from './missing-types.ts'
import { VECTOR_DIMENSIONS_MAX } from './vector.ts'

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

const OF_EXTENSIONS = ['citext', 'hstore', 'ltree', 'halfvec', 'sparsevec']

/** FLOAT(n) with more binary digits than this is a double precision. */
const REAL_DIGITS = 24
const DOUBLE_DIGITS = 53
const SECOND_DIGITS = 6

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
  // CHARACTER means CHARACTER(1), unlike bpchar.
  if (parameters.length === 0)
    return isKeyWord && name === 'bpchar' ? { ...(type as PlainType), modifiers: [1] } : type
  return { ...(type as PlainType), modifiers: modifiersOf(name, syntax) }
}

function modifiersOf(name: string, { parameters, at }: TypeSyntax): readonly number[] {
  const [first = 0, second = 0] = parameters
  if (parameters.length > (name === 'numeric' ? 2 : 1))
    throw new SqlFailure('INVALID_ARGUMENT', ['invalid type modifier'], at)
  switch (name) {
    case 'numeric':
      checkParameter('NUMERIC precision', first, 1, NUMERIC_DIGITS, at)
      checkParameter('NUMERIC scale', second, -NUMERIC_DIGITS, NUMERIC_DIGITS, at)
      return [first, second]
    case 'varchar':
    case 'bpchar':
      checkParameter(`length for type ${name}`, first, 1, limits.sqlTextLength, at)
      return [first]
    case 'time':
    case 'timestamp':
    case 'timestamptz':
    case 'interval':
      checkParameter(`precision for type ${name}`, Math.min(first, SECOND_DIGITS), 0, SECOND_DIGITS, at)
      return [Math.min(first, SECOND_DIGITS)]
    default:
      throw new SqlFailure('MODIFIER_NOT_ALLOWED', [name], at)
  }
}

/** `vector` or `vector(n)`. */
export function vectorType({ parameters, at }: TypeSyntax): SqlType {
  const [dimensions] = parameters
  if (dimensions === undefined) return { kind: 'vector' }
  const invalid = (message: string): SqlFailure => new SqlFailure('INVALID_ARGUMENT', [message], at)
  if (parameters.length > 1) throw invalid('invalid type modifier')
  if (dimensions < 1) throw invalid('dimensions for type vector must be at least 1')
  if (dimensions > VECTOR_DIMENSIONS_MAX)
    throw invalid(`dimensions for type vector cannot exceed ${VECTOR_DIMENSIONS_MAX}`)
  return { kind: 'vector', modifiers: [dimensions] }
}

export function checkParameter(what: string, value: number, min: number, max: number, at: number): void {
  if (value >= min && value <= max) return
  throw new SqlFailure('INVALID_TYPE_PARAMETER', [what, `${value}`, `${min}`, `${max}`], at)
}

/** P26: a type of PostgreSQL that we lack is refused by name. */
export function missingType(syntax: TypeSyntax): SqlFailure {
  const { name, namespace, at } = syntax
  const isOfCatalog = namespace === 'information_schema' || /^_?pg_/.test(name)
  if (missingTypeOid(catalogName(syntax)) !== 0 || OF_EXTENSIONS.includes(name) || isOfCatalog)
    return new SqlFailure('NOT_SUPPORTED', [`the type ${name}`, ''], at)
  return new SqlFailure('TYPE_NOT_FOUND', [namespace === undefined ? name : `${namespace}.${name}`], at)
}

/** Type names of the `classic` dialect: KalamDB's names, and their synonyms in PostgreSQL and MySQL. */

import { SqlFailure } from '../errors/failure.ts'
import { MAX_PRECISION } from './decimal.ts'
import { checkParameter } from './postgres/type-names.ts'
import type { PlainKind, SqlType } from './sql-type.ts'
import type { TypeSyntax } from './type-syntax.ts'

const DIMENSIONS_MAX = 8_192
/** FLOAT(n) with more binary digits than this is a DOUBLE. */
const FLOAT_DIGITS = 24
const DECIMAL = { precision: MAX_PRECISION, scale: 10 } as const

const names: Readonly<Partial<Record<PlainKind, string>>> = {
  boolean: 'boolean,bool',
  smallint: 'smallint,int2,tinyint',
  int: 'int,integer,int4,mediumint',
  // The generated ids of SERIAL columns do not fit an INT.
  bigint: 'bigint,int8,serial,serial4,bigserial,serial8,smallserial,serial2',
  float: 'float,real,float4',
  double: 'double,double precision,float8',
  text: 'text,varchar,char,string,character,character varying,bpchar,name',
  json: 'json,jsonb',
  bytes: 'bytes,blob,bytea,binary,varbinary',
  timestamp: 'timestamp,timestamp without time zone',
  datetime: 'datetime,timestamptz,timestamp with time zone',
  date: 'date',
  time: 'time,time without time zone',
  uuid: 'uuid',
  file: 'file',
  interval: 'interval',
}

const kinds: ReadonlyMap<string, PlainKind> = new Map(
  Object.entries(names).flatMap(([kind, list]) => list.split(',').map((name) => [name, kind as PlainKind])),
)

export function classicType({ name, parameters, isArray, at }: TypeSyntax): SqlType {
  if (isArray) {
    throw new SqlFailure(
      'NOT_SUPPORTED',
      [`type ${name}[]`, 'use EMBEDDING(n) for an array of numbers, or JSON for any array'],
      at,
    )
  }
  if (name === 'decimal' || name === 'numeric' || name === 'dec') {
    // As in PostgreSQL, a precision alone means whole numbers.
    const { precision, scale } =
      parameters[0] === undefined ? DECIMAL : { precision: parameters[0], scale: parameters[1] ?? 0 }
    checkParameter('DECIMAL precision', precision, 1, MAX_PRECISION, at)
    checkParameter('DECIMAL scale', scale, 0, precision, at)
    return { kind: 'decimal', precision, scale }
  }
  if (name === 'embedding') {
    const dimensions = parameters[0] ?? 0
    checkParameter('EMBEDDING dimension', dimensions, 1, DIMENSIONS_MAX, at)
    return { kind: 'embedding', dimensions }
  }
  const kind = kinds.get(name)
  if (kind === undefined) throw new SqlFailure('TYPE_NOT_FOUND', [name], at)
  return { kind: kind === 'float' && (parameters[0] ?? 0) > FLOAT_DIGITS ? 'double' : kind }
}

/** Constants that name an index, type or routine in a routine's default or unquoted body (F1). */

import { qualifiedRelation } from '../binder/relation-literals.ts'
import { SqlFailure } from '../errors/failure.ts'
import { lookUpType } from '../expression-binder/named-type.ts'
import { parseObjectName } from '../names/object-name.ts'
import { parseTypeName, splitSignature } from '../parser/name-text.ts'
import { lookUpIndex, lookUpPrimaryKey, type NameResolution } from '../schema/resolver.ts'
import { inputKey, visibleRoutines } from '../schema/routines.ts'
import { builtinNamed } from '../types/postgres/type-names.ts'
import type { TypeVariant } from '../types/sql-type.ts'
import { signatureTypeOid } from './routine-names.ts'

interface ObjectConstant {
  /** Its names are qualified, and have no spaces around them. */
  readonly text: string
  /** What it depends on. For an index, that is the table. */
  readonly oids: readonly (number | undefined)[]
}

/** Returns null unless the text names an object that a user has created. */
export function objectConstant(
  resolution: NameResolution,
  variant: TypeVariant | undefined,
  text: string,
): ObjectConstant | null {
  if (/^\d+$/.test(text)) return null
  try {
    if (variant === 'regclass') return indexConstant(resolution, text)
    if (variant === 'regtype') return typeConstant(resolution, text)
    if (variant === 'regproc') return routineConstant(resolution, { written: text, types: null })
    return variant === 'regprocedure' ? routineConstant(resolution, splitSignature(text)) : null
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

function indexConstant(resolution: NameResolution, text: string): ObjectConstant | null {
  const name = parseObjectName(text)
  const table = lookUpIndex(resolution, name)?.table ?? lookUpPrimaryKey(resolution, name)
  if (table === null) return null
  return {
    text: qualifiedRelation(resolution.definitions, { ...name, namespace: table.namespace }),
    oids: [table.oid],
  }
}

function typeConstant(resolution: NameResolution, text: string): ObjectConstant | null {
  const syntax = parseTypeName(text)
  const found = builtinNamed(syntax) === null ? lookUpType(syntax, resolution) : null
  if (found === null) return null
  const suffix = found.isArray || syntax.isArray ? '[]' : ''
  return { text: qualifiedRelation(resolution.definitions, found.member) + suffix, oids: [found.member.oid] }
}

function routineConstant(
  resolution: NameResolution,
  { written, types }: { written: string; types: readonly string[] | null },
): ObjectConstant | null {
  const key = types?.map((type) => signatureTypeOid(resolution, parseTypeName(type))).join(' ')
  const [routine, other] = visibleRoutines(resolution, parseObjectName(written)).filter(
    (each) => key === undefined || key === inputKey(each),
  )
  if (routine === undefined || other !== undefined || routine.namespace === 'pg_temp') return null
  const inputs = (types ?? []).map(
    (text) => typeConstant(resolution, text) ?? { text: text.trim(), oids: [] },
  )
  const suffix = types === null ? '' : `(${inputs.map(({ text }) => text).join()})`
  return {
    text: qualifiedRelation(resolution.definitions, routine) + suffix,
    oids: [routine.oid, ...inputs.flatMap(({ oids }) => oids)],
  }
}

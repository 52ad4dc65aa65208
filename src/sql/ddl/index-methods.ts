/** Index methods (F18): validates a GIN, GiST, SP-GiST, BRIN or vector index, and chooses how it is built (F21). */

import { limits } from '../../protocol/limits.ts'
import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { seesExtension } from '../expression-binder/extension-calls.ts'
import type { TypeScope } from '../expression-binder/named-type.ts'
import type { IndexKeySyntax, OptionSyntax } from '../parser/syntax.ts'
import type { IndexDefinition, TableDefinition } from '../schema/definition.ts'
import type { IndexTuning } from '../schema/definition-parts.ts'
import { EXTENSIONS, installedExtension } from '../schema/extensions.ts'
import {
  declaredMethodOf,
  type IndexMethod,
  indexTypes,
  isGinIndex,
  isVectorMethod,
  withoutCollatedKeys,
} from '../schema/index-keys.ts'
import { databaseOf, PG_CATALOG } from '../schema/namespace-names.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import type { SqlType } from '../types/sql-type.ts'
import { checkOrdered } from './columns.ts'
import {
  type DeclaredMethod,
  type OperatorClass,
  operatorClassFor,
  operatorClassNamed,
  UNBOUNDED_INPUTS,
} from './operator-classes.ts'
import { between, type KnownParameters, SWITCH, withParameters } from './relation-parameters.ts'
import { keepsTuning, withKeyTuning } from './tuning.ts'

interface MethodSyntax {
  readonly columns: readonly IndexKeySyntax[]
  readonly parameters?: readonly OptionSyntax[] | undefined
}

/** `index` has its keys. Throws SqlFailure. */
export function withMethod(
  table: TableDefinition,
  index: IndexDefinition,
  method: DeclaredMethod,
  { columns, parameters = [] }: MethodSyntax,
  scope: TypeScope,
): IndexDefinition {
  const refuse = (what: string, hint = ''): never => {
    throw new SqlFailure('NOT_SUPPORTED', [
      `${isVectorMethod(method) ? 'an' : 'a'} ${method} index ${what}`,
      hint,
    ])
  }
  const isVector = isVectorMethod(method)
  if ((isVector || method === 'spgist') && columns.length > 1) refuse('on several columns')
  if (index.isUnique) refuse('that is unique')
  if (index.included !== undefined && method !== 'gist' && method !== 'spgist')
    refuse('with included columns')
  if (columns.some(({ isDescending, nullsFirst }) => isDescending || nullsFirst !== null))
    refuse('with a sort order')
  const operatorClasses = columns.map((key) => writtenClass(method, key, scope))
  const declared = withStorageParameters(
    { ...index, declaredMethod: method, operatorClasses },
    parameters,
    scope.environment,
  )
  return withOperatorClasses(table, declared, scope)
}

/** Throws SqlFailure unless the name is found in its schema, or on the search path. */
function writtenClass(
  method: DeclaredMethod,
  { operatorClass: written }: IndexKeySyntax,
  scope: TypeScope,
): string {
  if (written === undefined) return ''
  const { name, namespace, at } = written
  const found = operatorClassNamed(method, name)
  const extension = found?.extension
  const isSeen =
    extension === undefined
      ? !namespace || namespace === PG_CATALOG
      : seesExtension(scope, extension, namespace ?? '')
  if (found !== undefined && isSeen) return name
  const hint =
    extension === undefined ? '' : `it requires CREATE EXTENSION ${extension} in a schema of the search path`
  throw new SqlFailure(
    'UNKNOWN_OPERATOR_CLASS',
    [namespace ? `${namespace}.${name}` : name, method, hint],
    at,
  )
}

/** Derives all that depends on the types of the keys, so a change of type calls it again. Throws SqlFailure. */
export function withOperatorClasses(
  table: TableDefinition,
  index: IndexDefinition,
  { definitions }: TypeScope,
): IndexDefinition {
  const { extractors: _extractors, dependsOn: _dependsOn, operatorClasses, ...rest } = index
  const { declaredMethod: method } = index
  if (method === undefined || index.state === 'dropped') return index
  const isInstalled = ({ extension }: OperatorClass): boolean =>
    extension === undefined ||
    (definitions !== null && installedExtension(definitions, databaseOf(table.namespace), extension) !== null)
  const types = indexTypes(table, withoutCollatedKeys(index))
  const classes = types.map((type, at) => {
    const name = operatorClasses?.[at] ?? ''
    const found = operatorClassFor(method, name, type)
    if (found === undefined || !isInstalled(found)) throw classFailure(method, name, type, found)
    if (found.extractor === 'array') checkOrdered({ name: index.name, type }, -1, 'postgres')
    if (isVectorMethod(method)) checkVectorIndex(index, type)
    return found
  })
  const isExclusion = index.exclusionOperators !== undefined
  if (isExclusion) checkExclusionOperators(table, index)
  const hasTokens = method === 'gin' || isExclusion || classes.some(({ extractor }) => extractor !== 'scalar')
  // A B-tree would refuse long values that the declared method accepts.
  const isGin = hasTokens || classes.some(({ input }) => UNBOUNDED_INPUTS.includes(input))
  const extensions = new Set(classes.flatMap(({ extension }) => extension ?? []))
  return {
    ...rest,
    operatorClasses: classes.map((each, at) =>
      each === operatorClassFor(method, '', types[at] as SqlType) ? '' : each.name,
    ),
    ...(isGin && { extractors: classes.map(({ extractor }) => extractor) }),
    ...(isVectorMethod(method) && { extractors: [] }),
    ...(extensions.size > 0 && {
      dependsOn: [...extensions].map((name) => ({ oid: EXTENSIONS[name].oid, column: 0 })),
    }),
  }
}

/** Null for a B-tree or a hash index. */
function classOfKey(
  { declaredMethod, operatorClasses }: IndexDefinition,
  at: number,
  type: SqlType,
): OperatorClass | null {
  return (declaredMethod && operatorClassFor(declaredMethod, operatorClasses?.[at] ?? '', type)) ?? null
}

/** Whether a B-tree can have all values of the index's keys. */
export function fitsBtree(table: TableDefinition, index: IndexDefinition): boolean {
  return indexTypes(table, withoutCollatedKeys(index)).every((type, at) => {
    const found = classOfKey(index, at, type)
    return found === null || (found.extractor === 'scalar' && !UNBOUNDED_INPUTS.includes(found.input))
  })
}

/** F36. Throws SqlFailure unless the class of each key has its operator. */
export function checkExclusionOperators(table: TableDefinition, index: IndexDefinition): void {
  for (const [at, type] of indexTypes(table, withoutCollatedKeys(index)).entries()) {
    const operator = index.exclusionOperators?.[at] ?? '='
    const found = classOfKey(index, at, type)
    const name = postgresTypeText(type)
    const isScalar = found === null || found.extractor === 'scalar'
    const allowed = found === null ? ['='] : isScalar ? ['=', '<>'] : ['=', '&&', '-|-']
    const isUnbuilt = found?.name === 'point_ops' || (found?.name === 'inet_ops' && operator === '&&')
    if (isUnbuilt || (!isScalar && found.extractor !== 'range'))
      throw new SqlFailure('NOT_SUPPORTED', [`an exclusion constraint with ${operator} on type ${name}`, ''])
    if (found !== null && isScalar && (operator === '&&' || operator === '-|-'))
      throw new SqlFailure('NO_OPERATOR', [`${name} ${operator} ${name}`])
    if (!allowed.includes(operator))
      throw new SqlFailure('EXCLUSION_OPERATOR', [
        operator,
        name,
        declaredMethodOf(index),
        `use ${allowed.join(' or ')}`,
      ])
  }
}

const MOST_INDEXED_DIMENSIONS = { vector: 2_000, halfvec: 4_000 }

/** These are pgvector's rules, so a dump can be restored there. */
function checkVectorIndex(
  { declaredMethod = 'hnsw', storageParameters = [] }: IndexDefinition,
  type: SqlType,
): void {
  const dimensions = 'modifiers' in type ? type.modifiers?.[0] : undefined
  if (dimensions === undefined) throw new SqlFailure('INVALID_ARGUMENT', ['column does not have dimensions'])
  const most = MOST_INDEXED_DIMENSIONS[type.kind === 'halfvec' ? 'halfvec' : 'vector']
  if (dimensions > most) throw new SqlFailure('TOO_MANY_INDEXED_DIMENSIONS', [`${most}`, declaredMethod])
  const { m = 16, ef_construction = 64 } = Object.fromEntries(
    storageParameters.map((pair) => pair.split('=')),
  )
  if (Number(ef_construction) < 2 * Number(m))
    throw new SqlFailure('INVALID_ARGUMENT', ['ef_construction must be greater than or equal to 2 * m'])
}

/** PostgreSQL has a class for these types. */
const UNBUILT_INPUTS: Readonly<Partial<Record<DeclaredMethod, readonly string[]>>> = {
  gist: ['tsquery'],
  spgist: ['point'],
}

/** `missing` would serve if its extension were installed. */
function classFailure(
  method: DeclaredMethod,
  name: string,
  type: SqlType,
  missing?: OperatorClass,
): SqlFailure {
  const typeName = postgresTypeText(type).replace(/\(.*\)/, '')
  if (UNBUILT_INPUTS[method]?.includes(typeName))
    return new SqlFailure('NOT_SUPPORTED', [`a ${method} index on type ${typeName}`, ''])
  if (name !== '') return new SqlFailure('WRONG_OPERATOR_CLASS', [name, typeName])
  const trigrams = type.kind === 'text' ? `, or name the class ${method}_trgm_ops of pg_trgm` : ''
  const hint = missing === undefined ? '' : `run CREATE EXTENSION ${missing.extension}${trigrams}`
  return new SqlFailure('NO_DEFAULT_CLASS', [typeName, method, hint])
}

const FILLFACTOR = between(10, 100)
const STORAGE_PARAMETERS: Readonly<Record<IndexMethod, KnownParameters>> = {
  btree: {
    fillfactor: FILLFACTOR,
    deduplicate_items: SWITCH,
    vacuum_cleanup_index_scale_factor: between(0, 1e10),
  },
  hash: { fillfactor: FILLFACTOR },
  gin: { fastupdate: SWITCH, gin_pending_list_limit: between(64, 2 ** 31 - 1) },
  gist: { buffering: ['on', 'off', 'auto'], fillfactor: FILLFACTOR },
  spgist: { fillfactor: FILLFACTOR },
  brin: { autosummarize: SWITCH, pages_per_range: between(1, 131_072) },
  hnsw: { m: between(2, 100), ef_construction: between(4, 1_000) },
  ivfflat: { lists: between(1, 32_768) },
}

/** P26: they have no effect. Throws SqlFailure. */
export function withStorageParameters<
  Index extends IndexTuning & Pick<IndexDefinition, 'declaredMethod' | 'isHash'>,
>(index: Index, given: readonly OptionSyntax[], environment: SqlEnvironment, isReset = false): Index {
  if (given.length === 0 || (index.declaredMethod === undefined && !keepsTuning(environment))) return index
  const known = STORAGE_PARAMETERS[declaredMethodOf(index)]
  const pairs = withParameters(index.storageParameters ?? [], given, isReset, known)
  return { ...index, storageParameters: pairs.length === 0 ? undefined : pairs }
}

/** The same for the index of the primary key. */
export function withKeyParameters(
  table: TableDefinition,
  given: readonly OptionSyntax[],
  environment: SqlEnvironment,
  isReset = false,
): TableDefinition {
  return withKeyTuning(
    table,
    withStorageParameters(table.tuning?.primaryKey ?? {}, given, environment, isReset),
  )
}

/** F21: the notice for an index that is built with another method than it declares; otherwise null. */
export function substitutionNotice(index: IndexDefinition): string | null {
  const { declaredMethod = 'gin', name } = index
  // F45: an index on a range serves the searches that its method promises.
  if (declaredMethod === 'gin' || (declaredMethod !== 'brin' && index.extractors?.includes('range')))
    return null
  const start = `once it has ${limits.sqlTrainedVectors} vectors`
  if (isVectorMethod(declaredMethod))
    return `index "${name}" is built in the background ${start}, and searches are exact until then`
  const built = isGinIndex(index) ? 'a GIN index' : 'a B-tree'
  return `access method "${declaredMethod}" is not implemented: index "${name}" is built as ${built}`
}

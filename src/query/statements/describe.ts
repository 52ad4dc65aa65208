/** Describer (P7): finds the types of a statement's parameters and result, without running it. */

import type { DescribedColumn } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { bindStatement } from '../../sql/binder/bind-query.ts'
import { planGeneric } from '../../sql/binder/parameters.ts'
import { isSameEnvironment, type SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type MayPause, type Pauses, withoutPauses } from '../../sql/expression/pauses.ts'
import type { StatementInputs } from '../../sql/expression-binder/inputs.ts'
import { checkTypeVersion } from '../../sql/expression-binder/named-type.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import { CacheAdmission } from '../../sql/parser/parse-cache.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { extensionOfType, installedExtension } from '../../sql/schema/extensions.ts'
import { typeByOid, typeOwnerOf } from '../../sql/schema/user-types.ts'
import { withoutModifiers } from '../../sql/types/postgres/cast-rules.ts'
import { type SqlType, TEXT } from '../../sql/types/sql-type.ts'
import type { StatementCall } from '../call.ts'
import { mayUseType } from '../privileges/object-access.ts'
import { planColumn } from '../reads/explain.ts'
import { resultOf } from '../runtime/driver.ts'
import { columnsOf } from '../system/small-answer.ts'
import { writePlanOrNull } from '../write/write-plans.ts'
import type { StatementServices } from './services.ts'
import { propertyOf } from './spec.ts'
import { specOf } from './table.ts'

export interface Description {
  readonly parameters: readonly SqlType[]
  readonly columns: readonly DescribedColumn[] | null
  /** It is valid only for these. */
  readonly definitions: Definitions
  readonly environment: SqlEnvironment
}

const UNKNOWN_OID = 705
/** The most parameters and columns in the cache. */
const CACHED_TYPES = 100_000
/** The total length of its keys. */
const CACHED_LENGTH = limits.sqlShapes * limits.sqlShapeLength

export class Describer {
  readonly #services: StatementServices
  /** By declared types and text. Some drivers parse a statement each time that they run it. */
  readonly #cache = new Map<string, Description>()
  readonly #admission = new CacheAdmission()
  #cachedTypes = 0
  #cachedLength = 0
  #version: object | null = null

  constructor(services: StatementServices) {
    this.#services = services
  }

  /** Throws SqlFailure. */
  describe(call: StatementCall, oids: readonly number[]): MayPause<Description> {
    const { parsed, definitions, environment } = call
    const columns = propertyOf(specOf(parsed.statement).columns, parsed.statement)
    if (columns === 'bind') return this.#cached(call, oids)
    const parameters = declaredTypes(call, oids).map((type) => type ?? TEXT)
    const known = { parameters, definitions, environment }
    return columns === 'run' ? this.#byRunning(call, known) : { ...known, columns }
  }

  *#byRunning(call: StatementCall, known: Omit<Description, 'columns'>): Pauses<Description> {
    const { statement } = call.parsed
    const result = yield* resultOf(specOf(statement).run(call, statement, this.#services))
    return { ...known, columns: result.kind === 'rows' ? result.columns : null }
  }

  #cached(call: StatementCall, oids: readonly number[]): MayPause<Description> {
    const { parsed, definitions, environment } = call
    // A text that is too long for the cache is described with pauses.
    if (!CacheAdmission.isCacheable(parsed.text)) return this.#plan(call, oids)
    if ((environment.temporaryRoutines ?? environment.temporary) !== undefined)
      return withoutPauses(this.#plan(call, oids))
    if (
      definitions.permanentVersion !== this.#version ||
      this.#cache.size >= limits.sqlShapes ||
      this.#cachedTypes > CACHED_TYPES ||
      this.#cachedLength > CACHED_LENGTH
    ) {
      this.#version = definitions.permanentVersion
      this.#cache.clear()
      this.#cachedTypes = 0
      this.#cachedLength = 0
    }
    const key = `${oids.join()} ${parsed.text}`
    const known = this.#cache.get(key)
    if (known !== undefined && isSameEnvironment(known.environment, environment)) return known
    const description = withoutPauses(this.#plan(call, oids))
    if (!this.#admission.admits(key, parsed.text)) return description
    this.#cache.set(detachedText(key), description)
    this.#cachedLength += key.length
    this.#cachedTypes += description.parameters.length + (description.columns?.length ?? 0)
    return description
  }

  *#plan(call: StatementCall, oids: readonly number[]): Pauses<Description> {
    const { parsed, definitions, namespace, environment } = call
    const statement = parsed.statement.kind === 'explain' ? parsed.statement.statement : parsed.statement
    const rowsOf = (table: number): number => call.tables.rowsOf(table)
    const resultOf = (inputs: StatementInputs): readonly DescribedColumn[] | null => {
      const context = { definitions, namespace, inputs, rowsOf }
      if (statement.kind === 'create table') {
        bindStatement(must(statement.contents, 'query of CREATE TABLE AS').query, context)
        return null
      }
      if (statement.kind === 'select') return bindStatement(statement.query, context).query.columns
      const write = statement.kind === 'call' ? null : withoutPauses(writePlanOrNull(statement, context))
      const returned =
        write?.returning.map(({ shown }) => shown) ?? bindStatement(queryOf(statement), context).query.columns
      return returned.length === 0 ? null : returned
    }
    const declared = declaredTypes(call, oids)
    const generic = yield* planGeneric({ ...parsed, parameters: declared.length }, resultOf, call, declared)
    const columns: Description['columns'] =
      parsed.statement.kind === 'explain' ? columnsOf(planColumn(call, parsed.statement)) : generic.plan
    return {
      parameters: generic.parameters.map(({ type, isList }) =>
        isList && type.kind !== 'array' ? { kind: 'array', element: type } : type,
      ),
      columns: columns?.map(({ name, type, origin }) => ({ name, type, origin })) ?? null,
      definitions,
      environment,
    }
  }
}

/** One for each parameter; null where the client has left the type open. */
function declaredTypes(
  { parsed, definitions, environment, actor }: StatementCall,
  oids: readonly number[],
): (SqlType | null)[] {
  return Array.from({ length: Math.max(parsed.parameters, oids.length) }, (_, at) => {
    const oid = oids[at] ?? 0
    if (oid === 0 || oid === UNKNOWN_OID) return null
    const owner = typeOwnerOf(definitions, oid)
    const type = owner === null || mayUseType(actor, definitions, owner) ? typeByOid(definitions, oid) : null
    if (type !== null) checkTypeVersion(type, environment)
    // Without the extension, the cluster version may not have the type yet.
    if (
      type !== null &&
      (extensionOfType(type) === undefined ||
        installedExtension(definitions, environment.database, extensionOfType(type)) !== null)
    )
      // A parameter is checked against a domain only where it is cast or assigned to it.
      return withoutModifiers(type)
    throw new SqlFailure('UNKNOWN_TYPE_OID', [`${oid}`])
  })
}

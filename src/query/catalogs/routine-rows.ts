/** The rows of pg_proc and pg_language. */

import { variadicElementOid } from '../../sql/ddl/routines.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import { isInput } from '../../sql/schema/routines.ts'
import type { SystemRow } from '../system/system-row.ts'
import { aclOfObject } from './access.ts'
import { type CatalogObjects, nodeTree, ROOT_OID } from './objects.ts'
import { procedureRows } from './type-rows.ts'

const LANGUAGES = { internal: 12, sql: 14, plpgsql: 13_563 } as const

export function languageRows(): SystemRow[] {
  return Object.entries(LANGUAGES).map(([lanname, oid]) => ({
    oid,
    lanname,
    lanowner: ROOT_OID,
    lanispl: lanname === 'plpgsql',
    lanpltrusted: lanname !== 'internal',
  }))
}

export function* routineRows(objects: CatalogObjects): Generator<SystemRow> {
  yield* procedureRows(objects)
  for (const routine of objects.routines()) yield routineRow(objects, routine)
}

function routineRow(objects: CatalogObjects, routine: RoutineDefinition): SystemRow {
  const { oid, parameters, settings, bodyForm } = routine
  const inputs = parameters.filter(isInput)
  const variadic = inputs.find(({ mode }) => mode === 'variadic')
  const defaults = inputs.filter((input) => input.default !== undefined).length
  const hasModes = parameters.some(({ mode }) => mode !== 'in')
  return {
    oid,
    proname: routine.name,
    pronamespace: objects.namespaceOid(routine.namespace),
    proowner: routine.author,
    proacl: aclOfObject(objects, routine),
    prolang: LANGUAGES[routine.language],
    procost: Math.fround(routine.cost),
    prorows: Math.fround(routine.rows),
    provariadic:
      variadic === undefined ? 0 : variadicElementOid(objects.reader.definitions, variadic.typeOid),
    prokind: routine.isProcedure ? 'p' : 'f',
    prosecdef: routine.isSecurityDefiner,
    proleakproof: routine.isLeakproof,
    proisstrict: routine.isStrict,
    proretset: routine.returnsSet,
    provolatile: routine.volatility.charAt(0),
    proparallel: routine.parallel.charAt(0),
    pronargs: inputs.length,
    pronargdefaults: defaults,
    prorettype: routine.typeOid,
    proargtypes: inputs.map(({ typeOid }) => typeOid),
    proallargtypes: hasModes ? parameters.map(({ typeOid }) => typeOid) : null,
    proargmodes: hasModes ? parameters.map(({ mode }) => (mode === 'inout' ? 'b' : mode.charAt(0))) : null,
    proargnames: parameters.some(({ name }) => name !== '') ? parameters.map(({ name }) => name) : null,
    proargdefaults: defaults > 0 ? nodeTree('defaults', oid) : null,
    prosrc: bodyForm === 'string' ? routine.body : '',
    prosqlbody: bodyForm === 'string' ? null : nodeTree('body', oid),
    proconfig: settings.length > 0 ? settings.map(({ name, value }) => `${name}=${value}`) : null,
  }
}

/** The rows of pg_proc, pg_aggregate and pg_language. */

import { variadicElementOid } from '../../sql/ddl/routines.ts'
import type { ListedRoutine } from '../../sql/printer/routine-text.ts'
import type { AggregateSupport } from '../../sql/schema/objects.ts'
import { isInput } from '../../sql/schema/routines.ts'
import type { SystemRow } from '../system/system-row.ts'
import { aclOfObject } from './access.ts'
import { builtInFunction } from './built-in-objects.ts'
import { oidOfWord } from './built-in-overloads.ts'
import { type CatalogObjects, nodeTree, ROOT_OID } from './objects.ts'

const LANGUAGES = { internal: 12, sql: 14, plpgsql: 13_563 } as const

const OF_AGGREGATES = {
  prokind: 'a',
  prolang: LANGUAGES.internal,
  prosrc: 'aggregate_dummy',
  provolatile: 'i',
  procost: 1,
}

export function languageRows(): SystemRow[] {
  return Object.entries(LANGUAGES).map(([lanname, oid]) => ({
    oid,
    lanname,
    lanowner: ROOT_OID,
    lanispl: lanname === 'plpgsql',
    lanpltrusted: lanname !== 'internal',
  }))
}

export function* routineRows(objects: CatalogObjects): Generator<SystemRow[]> {
  for (const routine of objects.builtInRoutines())
    yield [routineRow(objects, routine), { prokind: routine.letter }]
  for (const routine of objects.routines())
    yield [
      routineRow(objects, routine),
      { prokind: routine.isProcedure ? 'p' : 'f', proacl: aclOfObject(objects, routine) },
      routine.aggregate ? OF_AGGREGATES : {},
    ]
}

/** No built-in aggregate is made of functions that SQL can call, so the columns for those are 0. */
export function* aggregateRows(objects: CatalogObjects): Generator<SystemRow> {
  for (const { oid, letter, directArguments } of objects.builtInRoutines()) {
    if (letter !== 'a') continue
    yield {
      aggfnoid: oid,
      aggkind: directArguments === undefined ? 'n' : 'o',
      aggnumdirectargs: directArguments ?? 0,
      aggfinalmodify: 'r',
      aggmfinalmodify: 'r',
      aggtranstype: oidOfWord('internal'),
    }
  }
  for (const { oid, aggregate, parameters } of objects.routines()) {
    if (aggregate === undefined) continue
    const { transition, final, hasFinalExtra } = aggregate
    const oidOf = (support: AggregateSupport | undefined, takesInputs: boolean): number =>
      support?.oid ?? builtInFunction(support?.name ?? '', takesInputs ? 1 + parameters.length : 1)?.oid ?? 0
    yield {
      aggfnoid: oid,
      aggkind: 'n',
      aggtransfn: oidOf(transition, true),
      aggfinalfn: oidOf(final, hasFinalExtra),
      aggfinalextra: hasFinalExtra,
      aggfinalmodify: 'r',
      aggmfinalmodify: 'r',
      aggtranstype: aggregate.typeOid,
      agginitval: aggregate.initial ?? null,
    }
  }
}

function routineRow(objects: CatalogObjects, routine: ListedRoutine): SystemRow {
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
    prolang: LANGUAGES[routine.language],
    procost: Math.fround(routine.cost),
    prorows: Math.fround(routine.rows),
    provariadic:
      variadic === undefined ? 0 : variadicElementOid(objects.reader.definitions, variadic.typeOid),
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

/** The names and texts of routines in the catalogs: regproc, regprocedure, pg_get_functiondef() and the like. */

import { SqlFailure } from '../../sql/errors/failure.ts'
import type { CatalogLookup, RoutinePart } from '../../sql/expression/catalog-lookup.ts'
import { isMissingFunction } from '../../sql/expression-binder/missing-functions.ts'
import { aggregatesNamed, functionsNamed, windowFunctionsNamed } from '../../sql/functions/function-table.ts'
import { quoteIdentifier } from '../../sql/functions/postgres/strings.ts'
import { setFunctionsNamed } from '../../sql/functions/set-returning.ts'
import { parseObjectName } from '../../sql/names/object-name.ts'
import { splitSignature } from '../../sql/parser/name-text.ts'
import { printRoutineSource } from '../../sql/printer/deparse/routine-body.ts'
import type { ViewStyle } from '../../sql/printer/deparse/view-text.ts'
import { RoutinePrinter } from '../../sql/printer/routine-text.ts'
import { PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import { inputKey, isInput, visibleRoutines } from '../../sql/schema/routines.ts'
import type { CatalogObjects } from './objects.ts'
import { PROCEDURES } from './type-rows.ts'

type Variant = 'regproc' | 'regprocedure'

export class RoutineLookup {
  readonly #objects: CatalogObjects
  readonly #types: Pick<CatalogLookup, 'typeText' | 'oidNamed'>

  constructor(objects: CatalogObjects, types: Pick<CatalogLookup, 'typeText' | 'oidNamed'>) {
    this.#objects = objects
    this.#types = types
  }

  /** Throws SqlFailure. */
  oidNamed(variant: Variant, text: string): number {
    const objects = this.#objects
    const { written, types } = variant === 'regproc' ? { written: text, types: null } : splitSignature(text)
    const name = parseObjectName(written)
    const key = types?.map((type) => this.#types.oidNamed('regtype', type)).join(' ')
    const mayBeBuiltIn = name.namespace === '' || name.namespace === PG_CATALOG
    const listed = mayBeBuiltIn ? PROCEDURES.filter((each) => each.name === name.name) : []
    const [first, second] = [
      ...listed.filter(({ parameters }) => key === undefined || key === parameters.join(' ')),
      ...visibleRoutines(objects.reader, name).filter(
        (routine) =>
          objects.routine(routine.oid) !== null && (key === undefined || key === inputKey(routine)),
      ),
    ]
    if (second !== undefined && key === undefined) throw new SqlFailure('SEVERAL_FUNCTIONS', [text])
    if (first !== undefined) return first.oid
    // The other built-in functions have no OIDs.
    if (mayBeBuiltIn && listed.length === 0 && isBuiltInName(name.name))
      throw new SqlFailure('NOT_SUPPORTED', [`the ${variant} of ${quoteIdentifier(name.name)}`, ''])
    throw new SqlFailure('ROUTINE_NOT_FOUND', [`function "${text}" does not exist`])
  }

  nameOf(variant: Variant, oid: number): string | null {
    const withTypes = (name: string, types: readonly number[]): string =>
      variant === 'regproc' ? name : `${name}(${types.map((type) => this.#typeText(type)).join()})`
    const builtIn = PROCEDURES.find((each) => each.oid === oid)
    if (builtIn !== undefined) return withTypes(builtIn.name, builtIn.parameters)
    const routine = this.#objects.routine(oid)
    if (routine === null) return null
    const found = this.#onPath(routine)
    const isUnique = variant === 'regprocedure' || (found.length === 1 && !isBuiltInName(routine.name))
    return withTypes(
      isUnique && found.includes(routine) ? quoteIdentifier(routine.name) : this.#qualified(routine),
      routine.parameters.filter(isInput).map(({ typeOid }) => typeOid),
    )
  }

  /** The name in a call. It has its schema if the search path could lead to another function. */
  calledName(routine: RoutineDefinition): string {
    const isFound = this.#onPath(routine).includes(routine) && !isBuiltInName(routine.name)
    return isFound ? quoteIdentifier(routine.name) : this.#qualified(routine)
  }

  isVisible(oid: number): boolean | null {
    const routine = this.#objects.routine(oid)
    if (routine !== null) return this.#onPath(routine).includes(routine)
    return PROCEDURES.some((each) => each.oid === oid) || null
  }

  text(oid: number, part: RoutinePart, style: ViewStyle): string | null {
    const routine = this.#objects.routine(oid)
    if (routine === null) return null
    const printer = this.#printer(routine, style)
    if (part === 'identity') return printer.arguments(false)
    if (part !== 'defaults' && typeof part === 'string') return printer[part]()
    const parameters = routine.parameters.filter((_, at) => part === 'defaults' || part === at + 1)
    return parameters.flatMap((parameter) => printer.default(parameter) ?? []).join(', ') || null
  }

  #printer(routine: RoutineDefinition, style: ViewStyle): RoutinePrinter {
    return new RoutinePrinter(routine, {
      name: this.#qualified(routine),
      type: (oid) => this.#typeText(oid),
      source: (source) =>
        printRoutineSource(routine, source, this.#objects.reader, this.#objects.meter, style),
    })
  }

  #onPath({ name }: RoutineDefinition): readonly RoutineDefinition[] {
    return visibleRoutines(this.#objects.reader, { namespace: '', name, at: -1 })
  }

  #qualified({ namespace, name }: RoutineDefinition): string {
    return `${quoteIdentifier(this.#objects.schemaName(namespace))}.${quoteIdentifier(name)}`
  }

  #typeText(oid: number): string {
    return this.#types.typeText(oid, null) ?? `${oid}`
  }
}

function isBuiltInName(name: string): boolean {
  const lists = [functionsNamed, aggregatesNamed, setFunctionsNamed, windowFunctionsNamed]
  return isMissingFunction(name) || lists.some((named) => named(name, 'postgres').length > 0)
}

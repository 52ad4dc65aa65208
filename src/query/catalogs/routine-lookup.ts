/** The names and texts of routines in the catalogs: regproc, regprocedure, pg_get_functiondef() and the like. */

import { must } from '../../lib/assert.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { CatalogLookup, RoutinePart } from '../../sql/expression/catalog-lookup.ts'
import { isMissingFunction } from '../../sql/expression-binder/missing-functions.ts'
import { isOwnName } from '../../sql/expression-binder/routine-choice.ts'
import { aggregatesNamed, functionsNamed, windowFunctionsNamed } from '../../sql/functions/function-table.ts'
import { quoteIdentifier } from '../../sql/functions/postgres/strings.ts'
import { setFunctionsNamed } from '../../sql/functions/set-returning.ts'
import { parseObjectName, type QualifiedName } from '../../sql/names/object-name.ts'
import { splitSignature } from '../../sql/parser/name-text.ts'
import { printRoutineSource } from '../../sql/printer/deparse/routine-body.ts'
import type { ViewStyle } from '../../sql/printer/deparse/view-text.ts'
import { type ListedRoutine, RoutinePrinter } from '../../sql/printer/routine-text.ts'
import { PG_CATALOG } from '../../sql/schema/namespace-names.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import { searchedFor } from '../../sql/schema/resolver.ts'
import { isInput, visibleRoutines } from '../../sql/schema/routines.ts'
import { type BuiltInRoutine, builtInRoutinesNamed } from './built-in-objects.ts'
import type { CatalogObjects } from './objects.ts'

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
    const fits = (routine: ListedRoutine): boolean =>
      key === undefined || key === inputTypes(routine).join(' ')
    const stored = visibleRoutines(objects.reader, name).filter(
      (routine) => objects.routine(routine.oid) !== null && fits(routine),
    )
    const builtIn = stored.length > 0 && isOwnName(name.name) ? [] : this.#builtInsNamed(name).filter(fits)
    const [first, second] = [...builtIn, ...stored]
    if (second !== undefined && key === undefined) throw new SqlFailure('SEVERAL_FUNCTIONS', [text])
    if (first !== undefined) return first.oid
    if (
      (name.namespace === '' || name.namespace === PG_CATALOG) &&
      isMissingFunction(name.name) &&
      builtInRoutinesNamed(name.name).length === 0
    )
      throw notSupported(`the ${variant} of ${quoteIdentifier(name.name)}`)
    throw new SqlFailure('ROUTINE_NOT_FOUND', [`function "${text}" does not exist`])
  }

  nameOf(variant: Variant, oid: number): string | null {
    const stored = this.#objects.routine(oid)
    const routine = stored ?? this.#objects.builtInRoutine(oid)
    if (routine === null) return null
    const found = this.#onPath(routine)
    const isOnly =
      stored === null
        ? found.length + this.#builtInsOnPath(routine).length === 1
        : found.length === 1 && !isBuiltInName(routine.name)
    const isFound = (variant === 'regprocedure' || isOnly) && this.isVisible(oid)
    const name = isFound ? quoteIdentifier(routine.name) : this.#qualified(routine)
    return variant === 'regproc'
      ? name
      : `${name}(${inputTypes(routine).map((type) => this.#typeText(type))})`
  }

  /** The name in a call. It has its schema if the search path could lead to another function. */
  calledName(routine: RoutineDefinition): string {
    const isFound = this.#onPath(routine).includes(routine) && !isBuiltInName(routine.name)
    return isFound ? quoteIdentifier(routine.name) : this.#qualified(routine)
  }

  isVisible(oid: number): boolean | null {
    const routine = this.#objects.routine(oid)
    if (routine !== null) return this.#onPath(routine).includes(routine)
    const builtIn = this.#objects.builtInRoutine(oid)
    if (builtIn === null) return null
    return builtIn.namespace === PG_CATALOG || this.#builtInsOnPath(builtIn).some((each) => each.oid === oid)
  }

  text(oid: number, part: RoutinePart, style: ViewStyle): string | null {
    const builtIn = this.#objects.builtInRoutine(oid)
    const routine = builtIn ?? this.#objects.routine(oid)
    // CREATE FUNCTION cannot describe an aggregate.
    if (routine === null || ((builtIn?.letter === 'a' || routine.aggregate) && part === 'definition'))
      return null
    const { reader, meter } = this.#objects
    const printer = new RoutinePrinter(routine, {
      name: this.#qualified(routine),
      type: (type) => this.#typeText(type),
      source: (source) =>
        printRoutineSource(must(this.#objects.routine(oid), 'stored routine'), source, reader, meter, style),
    })
    if (part === 'identity') return printer.arguments(false)
    if (part !== 'defaults' && typeof part === 'string') return printer[part]()
    const parameters = routine.parameters.filter((_, at) => part === 'defaults' || part === at + 1)
    return parameters.flatMap((parameter) => printer.default(parameter) ?? []).join(', ') || null
  }

  #builtInsNamed(name: QualifiedName): readonly BuiltInRoutine[] {
    const searched = searchedFor(this.#objects.reader, name)
    return [...this.#objects.builtInRoutines(builtInRoutinesNamed(name.name))].filter(({ namespace }) =>
      searched.some((each) => each.name === namespace),
    )
  }

  #builtInsOnPath({ name }: ListedRoutine): readonly BuiltInRoutine[] {
    return this.#builtInsNamed({ namespace: '', name, at: -1 })
  }

  #onPath({ name }: ListedRoutine): readonly RoutineDefinition[] {
    return visibleRoutines(this.#objects.reader, { namespace: '', name, at: -1 })
  }

  #qualified({ namespace, name }: ListedRoutine): string {
    return `${quoteIdentifier(this.#objects.schemaName(namespace))}.${quoteIdentifier(name)}`
  }

  #typeText(oid: number): string {
    return this.#types.typeText(oid, null) ?? `${oid}`
  }
}

function inputTypes({ parameters }: ListedRoutine): number[] {
  return parameters.filter(isInput).map(({ typeOid }) => typeOid)
}

function isBuiltInName(name: string): boolean {
  const lists = [functionsNamed, aggregatesNamed, setFunctionsNamed, windowFunctionsNamed]
  return isMissingFunction(name) || lists.some((named) => named(name, 'postgres').length > 0)
}

/** RoutinePrinter: a routine's definition and its parts, as pg_get_functiondef() and its relatives print them. */

import { DEFAULT_ROUTINE_COST, DEFAULT_ROUTINE_ROWS } from '../ddl/routines.ts'
import { quoteIdentifier } from '../functions/postgres/strings.ts'
import { readNameList } from '../names/object-name.ts'
import type { RoutineDefinition, RoutineParameter, RoutineSetting, StoredNames } from '../schema/objects.ts'
import { printText } from './expression.ts'

/** A stored routine, or the description of a built-in one. */
export interface ListedRoutine extends Omit<RoutineDefinition, 'language'> {
  readonly language: RoutineDefinition['language'] | 'internal'
}

export interface RoutineSource {
  readonly text: string
  readonly names: StoredNames
  /** Set if the text is SELECT and an expression, of which only the latter is wanted: the type that a literal gets. */
  readonly typeOid?: number
}

export function defaultSource({
  default: text,
  defaultNames: names,
  typeOid,
}: RoutineParameter): RoutineSource | null {
  return names === undefined ? null : { text: `SELECT ${text}`, names, typeOid }
}

export function bodySource({
  body: text,
  bodyNames: names,
  bodyForm,
  typeOid,
}: ListedRoutine): RoutineSource | null {
  return names === undefined ? null : { text, names, ...(bodyForm === 'return' && { typeOid }) }
}

export interface RoutineStyle {
  /** The routine's name, with its schema. */
  readonly name: string
  type(oid: number): string
  /** Prints a default or an unquoted body. */
  source(source: RoutineSource): string
}

export class RoutinePrinter {
  readonly #routine: ListedRoutine
  readonly #style: RoutineStyle

  constructor(routine: ListedRoutine, style: RoutineStyle) {
    this.#routine = routine
    this.#style = style
  }

  definition(command = 'CREATE OR REPLACE'): string {
    const { isProcedure, language, settings } = this.#routine
    const lines = [
      `${command} ${isProcedure ? 'PROCEDURE' : 'FUNCTION'} ${this.#style.name}(${this.arguments()})`,
      isProcedure ? '' : ` RETURNS ${this.result()}`,
      ` LANGUAGE ${language}`,
      this.#attributes(),
      ...settings.map(settingClause),
      this.standardBody() ?? `AS ${this.#quotedBody()}`,
    ]
    return `${lines.filter((line) => line !== '').join('\n')}\n`
  }

  arguments(hasDefaults = true): string {
    const { parameters, isProcedure } = this.#routine
    const text = (parameter: RoutineParameter): string => {
      const mode = parameter.mode === 'in' && !isProcedure ? '' : `${parameter.mode.toUpperCase()} `
      const value = hasDefaults ? this.default(parameter) : null
      return `${mode}${this.#declaration(parameter)}${value === null ? '' : ` DEFAULT ${value}`}`
    }
    return parameters
      .filter(({ mode }) => mode !== 'table')
      .map(text)
      .join(', ')
  }

  default(parameter: RoutineParameter): string | null {
    const source = defaultSource(parameter)
    return source && this.#style.source(source)
  }

  /** Null for a procedure. */
  result(): string | null {
    const { isProcedure, parameters, returnsSet, typeOid } = this.#routine
    const columns = parameters.filter(({ mode }) => mode === 'table').map((each) => this.#declaration(each))
    if (columns.length > 0) return `TABLE(${columns.join(', ')})`
    return isProcedure ? null : `${returnsSet ? 'SETOF ' : ''}${this.#style.type(typeOid)}`
  }

  /** Null if the body is a string. */
  standardBody(): string | null {
    const source = bodySource(this.#routine)
    if (source === null) return null
    if (this.#routine.bodyForm === 'return') return `RETURN ${this.#style.source(source)}`
    return `BEGIN ATOMIC\n${source.text && `${this.#style.source(source)};\n`}END`
  }

  #declaration({ name, typeOid }: RoutineParameter): string {
    return `${name && `${quoteIdentifier(name)} `}${this.#style.type(typeOid)}`
  }

  #attributes(): string {
    const { volatility, parallel, isStrict, isSecurityDefiner, isLeakproof, cost, rows } = this.#routine
    return [
      volatility === 'volatile' ? '' : ` ${volatility.toUpperCase()}`,
      parallel === 'unsafe' ? '' : ` PARALLEL ${parallel.toUpperCase()}`,
      isStrict ? ' STRICT' : '',
      isSecurityDefiner ? ' SECURITY DEFINER' : '',
      isLeakproof ? ' LEAKPROOF' : '',
      cost === DEFAULT_ROUTINE_COST ? '' : ` COST ${cost}`,
      rows === 0 || rows === DEFAULT_ROUTINE_ROWS ? '' : ` ROWS ${rows}`,
    ].join('')
  }

  /** The tag is longer than any like it in the body. */
  #quotedBody(): string {
    const { body, isProcedure } = this.#routine
    const word = isProcedure ? 'procedure' : 'function'
    let tag = `$${word}`
    for (const [used] of body.matchAll(new RegExp(`\\$${word}x*`, 'g')))
      if (used.length >= tag.length) tag = `${used}x`
    return `${tag}$${body}${tag}$`
  }
}

export function settingClause({ name, value }: RoutineSetting): string {
  const values = name === 'search_path' ? (readNameList(value) ?? []) : [value]
  return ` SET ${quoteIdentifier(name)} TO ${values.map(printText).join(', ') || "''"}`
}

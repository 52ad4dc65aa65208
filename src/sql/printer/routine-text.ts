/** RoutinePrinter: a routine's definition and its parts, as pg_get_functiondef() and its relatives print them. */

import { DEFAULT_ROUTINE_COST, DEFAULT_ROUTINE_ROWS } from '../ddl/routines.ts'
import { quoteIdentifier } from '../functions/postgres/strings.ts'
import { readNameList } from '../names/object-name.ts'
import type { RoutineDefinition, RoutineParameter, RoutineSetting } from '../schema/objects.ts'
import type { RoutineSource } from './deparse/routine-body.ts'
import { printText } from './expression.ts'

export interface RoutineStyle {
  /** The routine's name, with its schema. */
  readonly name: string
  type(oid: number): string
  /** Prints a default or an unquoted body. */
  source(source: RoutineSource): string
}

export class RoutinePrinter {
  readonly #routine: RoutineDefinition
  readonly #style: RoutineStyle

  constructor(routine: RoutineDefinition, style: RoutineStyle) {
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

  default({ default: text, defaultNames: names, typeOid }: RoutineParameter): string | null {
    return names === undefined ? null : this.#style.source({ text: `SELECT ${text}`, names, typeOid })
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
    const { body: text, bodyNames: names, bodyForm, typeOid } = this.#routine
    if (names === undefined) return null
    if (bodyForm === 'return') return `RETURN ${this.#style.source({ text, names, typeOid })}`
    return `BEGIN ATOMIC\n${text && `${this.#style.source({ text, names })};\n`}END`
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

function settingClause({ name, value }: RoutineSetting): string {
  const values = name === 'search_path' ? (readNameList(value) ?? []) : [value]
  return ` SET ${quoteIdentifier(name)} TO ${values.map(printText).join(', ') || "''"}`
}

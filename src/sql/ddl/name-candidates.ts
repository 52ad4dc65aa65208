/**
 * NameCandidates (F1): everything that a name in one statement of a routine could mean. It ignores scopes, so a meaning
 * is certain only if all candidates agree on it.
 */

import type { QualifiedName } from '../names/object-name.ts'
import type { ExpressionSyntax, SourceSyntax, WriteSyntax } from '../parser/query-syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import { columnType, type Definitions, isTable, liveColumns } from '../schema/definition.ts'
import { schemaName } from '../schema/namespace-names.ts'
import { typeDependency } from '../schema/needed-objects.ts'
import type { RoutineDefinition } from '../schema/objects.ts'
import { isInput } from '../schema/routines.ts'
import { typeByOid } from '../schema/user-types.ts'
import type { SqlType } from '../types/sql-type.ts'

export interface Candidate {
  readonly name: string
  /** The OID of the relation or type whose column it is, or 0 for a parameter or a whole row. */
  readonly owner: number
  /** The OID of the object that defines its type, 0 for a built-in type, or null if that is not certain. */
  readonly type: number | null
}

/** More sources would make the search too slow for a step that cannot pause. */
const SOURCES_MAX = 32

export class NameCandidates {
  readonly #definitions: Definitions
  readonly #routine: RoutineDefinition
  readonly #parameters: readonly Candidate[]
  readonly #relations = new Map<string, number>()
  readonly #columns = new Map<number, ReadonlyMap<string, Candidate>>()
  #sources: Candidate[] = []

  constructor(definitions: Definitions, routine: RoutineDefinition) {
    this.#definitions = definitions
    this.#routine = routine
    this.#parameters = routine.parameters
      .filter(isInput)
      .map(({ name, typeOid }) => ({ name, owner: 0, type: definerOf(typeByOid(definitions, typeOid)) }))
    for (const { oid } of routine.namedInText ?? []) {
      const used = definitions.tableByOid(oid) ?? definitions.objectByOid(oid)
      if (used !== null && used.kind !== 'routine')
        this.#relations.set(`${schemaName(definitions, used.namespace)}\0${used.name}`, oid)
    }
  }

  /** Starts on a statement. Returns false unless all its sources are tables and views with their own column names. */
  enter(statement: object): boolean {
    let isPlain = true
    this.#sources = []
    walkSyntax(statement, null, (given) => {
      const node = given as SourceSyntax | WriteSyntax
      if (given.kind === undefined || !('alias' in given)) return null
      if (node.kind === 'join') isPlain &&= !node.isNatural && node.alias === ''
      else if (node.kind === 'query' || node.kind === 'function' || node.kind === 'vector search')
        isPlain = false
      else {
        const type = this.oidOf(node.table)
        isPlain &&= this.columnsOf(type).size > 0 && (node.kind !== 'table' || node.columns.length === 0)
        this.#sources.push({ name: node.alias || node.table.name, owner: 0, type })
        if (node.kind === 'insert') this.#sources.push({ name: 'excluded', owner: 0, type })
      }
      return null
    })
    return isPlain && this.#sources.length <= SOURCES_MAX
  }

  /** Returns 0 for a built-in type, a catalog or a WITH query. */
  oidOf({ namespace, name }: Partial<QualifiedName>): number {
    return this.#relations.get(`${namespace}\0${name}`) ?? 0
  }

  columnsOf(owner: number): ReadonlyMap<string, Candidate> {
    let found = this.#columns.get(owner)
    if (found !== undefined) return found
    const object = this.#definitions.tableByOid(owner) ?? this.#definitions.objectByOid(owner)
    const columns =
      object === null || !('columns' in object) ? [] : isTable(object) ? liveColumns(object) : object.columns
    found = new Map(
      columns.map((column) => [
        column.name,
        { name: column.name, owner, type: definerOf(columnType(column)) },
      ]),
    )
    this.#columns.set(owner, found)
    return found
  }

  isParameter(name: string): boolean {
    return name !== '' && this.#parameters.some((each) => each.name === name)
  }

  /** Whether one of the sources has such a column. */
  isTaken(name: string): boolean {
    return this.#fields(this.#sources, name).length > 0
  }

  /** The result is empty if the meaning is unknown. */
  of(node: ExpressionSyntax): readonly Candidate[] {
    if (node.kind === 'parameter') return this.#parameters.slice(node.number - 1, node.number)
    if (node.kind === 'field') return this.#fields(this.of(node.operand), node.name ?? '')
    if (node.kind !== 'column' || node.namespace || node.table === this.#routine.name) return []
    const named = [...this.#sources, ...this.#parameters].filter(
      ({ name }) => name === (node.table || node.name),
    )
    return node.table === ''
      ? [...named, ...this.#fields(this.#sources, node.name)]
      : this.#fields(named, node.name)
  }

  #fields(rows: readonly Candidate[], name: string): readonly Candidate[] {
    if (rows.some(({ type }) => type === null)) return []
    return rows.flatMap(({ type }) => this.columnsOf(type ?? 0).get(name) ?? [])
  }
}

export function definerOf(type: SqlType | null): number | null {
  return type === null || type.domain !== undefined || type.kind === 'array' ? null : typeDependency(type)
}

/**
 * Stored syntax (P10, F1): the syntax tree of a view, default or unquoted body, in which each name carries the meaning
 * that name-recorder.ts has recorded for it. Names keep their spelling, because aliases and result columns follow it.
 */

import type { Meter } from '../../protocol/cost-meter.ts'
import type { Dialect } from '../environment.ts'
import { plainCall } from '../parser/calls.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax, SourceSyntax, WriteSyntax } from '../parser/query-syntax.ts'
import type { ParsedStatement } from '../parser/syntax.ts'
import { mapSyntax } from '../parser/walk.ts'
import type { Definitions } from '../schema/definition.ts'
import { schemaName } from '../schema/namespace-names.ts'
import type { NameReference, StoredNames, ViewSource } from '../schema/objects.ts'
import { numberedFields } from '../schema/user-types.ts'
import { type ExpansionMeter, expansionMeter, withCurrentConstants } from './stored-constants.ts'

/** Units of the cost meter for binding and compiling the NULL of a new field. */
const ADDED_FIELD_COST = 10_000

type Node = ExpressionSyntax | SourceSyntax | WriteSyntax
type Of<Kind extends Node['kind']> = Extract<Node, { readonly kind: Kind }>

/** The caller may change the trees. Their rows and constants are those of `definitions`. Throws SqlFailure. */
export function parseStored(
  text: string,
  names: StoredNames,
  definitions: Definitions,
  statementMeter?: Meter,
  dialect: Dialect = 'postgres',
): readonly ParsedStatement[] {
  const meter = expansionMeter(statementMeter)
  const meanings = new Meanings(names, definitions, meter)
  const current = withCurrentConstants(text, names, definitions, meter)
  return parse(current, dialect, { isStored: true }).map((parsed) => ({
    ...parsed,
    statement: mapSyntax(parsed.statement, (node) => meanings.apply(node as Node)),
  }))
}

class Meanings {
  readonly #names: StoredNames
  readonly #definitions: Definitions
  readonly #meter: ExpansionMeter
  readonly #sources: ReadonlyMap<number, ViewSource>
  readonly #references: ReadonlyMap<string, NameReference>

  constructor(names: StoredNames, definitions: Definitions, meter: ExpansionMeter) {
    this.#meter = meter
    this.#names = names
    this.#definitions = definitions
    this.#sources = new Map(names.sources.map((source) => [source.at, source]))
    this.#references = new Map(names.references?.map((each) => [`${each.kind} ${each.at}`, each]))
  }

  apply(node: Node): object {
    const { at } = node
    switch (node.kind) {
      case 'table':
      case 'insert':
      case 'update':
      case 'delete':
      case 'merge':
        return this.#table(node)
      case 'function': {
        const rows = this.#names.functionRows?.filter((row) => row.at === at) ?? []
        return { ...node, formerFields: Object.fromEntries(rows.map((row) => [row.call, row.columns])) }
      }
      case 'call':
        if (this.#find('fields', at)) return this.#field(node.args[0] as ExpressionSyntax, node.name, at)
        // The schema of an extension may have another name now.
        return { ...node, ...(node.schema && { schema: '' }), routine: this.#find('routine', at)?.oid ?? 0 }
      case 'column': {
        const row = { ...node, kind: 'star' } as const
        return (
          this.#attributeCall(this.#parameter(row) ?? this.#wholeRow(row), node.name, at) ??
          this.#parameter(node) ??
          this.#wholeRow(node)
        )
      }
      case 'star':
        return this.#parameter(node) ?? this.#wholeRow(node)
      case 'field':
        return this.#attributeCall(node.operand, node.name, at) ?? this.#field(node.operand, node.name, at)
      case 'collate': {
        // Earlier releases ignored the clause, and recorded nothing for it.
        const oid = this.#find('collation', at)?.oid
        return oid === undefined ? node.operand : { ...node, collation: { ...node.collation, oid } }
      }
      case 'parameter':
        return { ...node, isArgument: true }
      case 'row':
        return { ...node, ...this.#positions(at) }
      default: {
        const kind = 'isArray' in node ? 'type' : 'constraint' in node ? 'constraint' : null
        const found = kind && this.#find(kind, at)
        if (!found) return node
        return kind === 'type'
          ? { ...node, oid: found.oid, ...(found.number && { isArray: true }) }
          : { ...node, arbiter: found.number }
      }
    }
  }

  #find(kind: NameReference['kind'], at: number): NameReference | undefined {
    return this.#references.size === 0 ? undefined : this.#references.get(`${kind} ${at}`)
  }

  #table(node: Of<'table'> | WriteSyntax): Node {
    const { table } = node
    const source = this.#sources.get(table.at)
    const oid = (source ?? this.#find('sequence', table.at))?.oid
    // A system table has no OID here, and the caller's search path must not hide it.
    const namespace =
      table.namespace ||
      (source && this.#names.references ? schemaName(this.#definitions, source.namespace) : '')
    return {
      ...node,
      table: oid ? { ...table, oid } : { ...table, namespace },
      ...(source && { stored: () => source }),
    }
  }

  /** p, p.field or p.*, each of which may follow the name that the routine had. */
  #parameter(node: Of<'column' | 'star'>): ExpressionSyntax | null {
    const { at } = node
    const number = this.#find('parameter', at)?.number
    if (number === undefined) return null
    const parameter = { kind: 'parameter', number, isArgument: true, at } as const
    if (node.kind === 'star') return this.#field(parameter, null, at)
    if (this.#find('fields', at)) return this.#field(parameter, node.name, at)
    return { ...parameter, variable: { table: node.table, name: node.name, conflict: 'variable' } }
  }

  #attributeCall(row: ExpressionSyntax, name: string | null, at: number): ExpressionSyntax | null {
    const routine = this.#find('attribute call', at)?.oid
    return routine === undefined ? null : { ...plainCall(name ?? '', [row], at), schema: '', routine }
  }

  #field(operand: ExpressionSyntax, name: string | null, at: number): ExpressionSyntax {
    const selected = this.#find('fields', at)?.fields
    return { kind: 'field', operand, name, ...(selected && { selected }), at }
  }

  /** Where the row of the subquery q is cast to a composite type, it means ROW(q.*). */
  #wholeRow(node: Of<'column' | 'star'>): ExpressionSyntax {
    const { at } = node
    const positions = this.#positions(at)
    if (positions === null) return node
    const alias = node.kind === 'star' ? node.table : node.name
    return { kind: 'row', items: [{ kind: 'star', table: alias, at }], alias, ...positions, at }
  }

  /** A row of a composite type has NULL in the fields that were added since. */
  #positions(at: number): { readonly positions: readonly number[] } | null {
    const row = this.#find('row', at)
    if (row?.fields === undefined) return null
    const byId = new Map(row.fields.map(({ id }, index) => [id, index]))
    const current = numberedFields(this.#definitions, row.oid)
    this.#meter.charge(ADDED_FIELD_COST * Math.max(0, current.length - byId.size))
    return { positions: current.map(({ id }) => byId.get(id) ?? -1) }
  }
}

/** WrittenNames (F1): records what the names in a gateway expression mean while it is bound for the first time. */

import { relationInLiteral } from '../binder/relation-literals.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { extensionDependency } from '../expression-binder/extension-calls.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { WrittenExpression } from '../parser/syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { GatewayExpression, SourceReference } from '../schema/definition-parts.ts'
import { extensionOfOid, installedExtension, typeOfExtension } from '../schema/extensions.ts'
import { typeDependency } from '../schema/needed-objects.ts'
import type { ExtensionDefinition } from '../schema/objects.ts'
import { numberedFields } from '../schema/user-types.ts'
import type { SessionClock } from '../types/postgres/text-settings.ts'
import { elementOf, isComposite, type SqlType } from '../types/sql-type.ts'
import { sourceOf } from './source-text.ts'

export class WrittenNames {
  /** The binder must be given these. */
  readonly inputs: StatementInputs
  readonly #given: StatementInputs
  readonly #found: SourceReference[] = []
  readonly #types = new Map<ExpressionSyntax | undefined, SqlType>()
  readonly #needed = new Set<number>()

  constructor(given: StatementInputs) {
    const { definitions, environment } = given
    const found = this.#found
    this.#given = given
    this.inputs = {
      ...given,
      uses: {},
      onBound: (part, bound) => {
        const { type } = bound
        given.onBound?.(part, bound)
        this.#types.set(part, type)
        if (part.kind === 'field') this.#noteField(part.at + 1, part.name, part.operand)
        if (part.kind === 'call' && bound.kind === 'call' && bound.function === CONTAINER.field)
          this.#noteField(part.at, part.name, part.args[0])
        this.#needed.add(typeDependency(type))
        this.#noteExtension(typeDependency(type))
        const extension = this.#noteExtension(extensionDependency(bound))
        if (
          extension !== null &&
          part.kind === 'call' &&
          part.schema !== undefined &&
          typeOfExtension(extension) === null
        )
          found.push({ at: part.at, oid: extension.oid })
        // sourceOf() knows only the types that a column can have.
        const named = type.domain === undefined ? elementOf(type) : null
        if (part.kind === 'cast' && named?.kind === 'record' && named.named?.name === part.type.name)
          found.push({ at: part.type.at, oid: named.named.owner })
      },
      onRoutine: (call, { definition }) => {
        const { at } = call
        let [row] = call.kind === 'call' ? call.args : []
        while (row?.kind === 'field') row = row.operand
        // In a[1].f and g().f, no parenthesis shows where the argument starts.
        if (row !== undefined && row.at < at && row.kind !== 'column' && row.kind !== 'star')
          throw new SqlFailure(
            'NOT_SUPPORTED',
            ['a function that is written as a field here', `write ${definition.name}(…)`],
            at,
          )
        found.push({ at, oid: definition.oid })
      },
      onLiteral: ({ index, at = -1 }, type) => {
        const literal = given.values[index]
        if (typeof literal !== 'string' || definitions === null) return
        if (type.kind !== 'oid' || type.variant !== 'regclass') return
        const relation = relationInLiteral({ definitions, environment, namespace: '' }, literal)
        if (relation?.oid !== undefined && relation.kind !== 'system') found.push({ at, oid: relation.oid })
      },
    }
  }

  #noteField(at: number, name: string | null, record: ExpressionSyntax | undefined): void {
    const [type, { definitions }] = [this.#types.get(record), this.#given]
    if (type === undefined || !isComposite(type) || definitions === null) return
    const oid = type.named.owner
    const field = numberedFields(definitions, oid).find((each) => each.name === name)?.id
    if (field !== undefined) this.#found.push({ at, oid, field })
  }

  /** The fixed OID makes the extension's names visible to the text, and the installed one identifies the database. */
  #noteExtension(oid: number): ExtensionDefinition | null {
    const { definitions, environment } = this.#given
    const extension =
      definitions && installedExtension(definitions, environment.database, extensionOfOid(oid))
    if (extension !== null) this.#needed.add(oid).add(extension.oid)
    return extension
  }

  /** Whether it calls a function that only a statement of this session can run. Sequence functions do not count. */
  get needsSession(): boolean {
    const { advisoryLocks, notifications, changesSettings, backends, routines = [] } = this.inputs.uses
    return (
      advisoryLocks ??
      notifications ??
      changesSettings ??
      backends ??
      [...routines].some(({ namespace }) => namespace === 'pg_temp')
    )
  }

  /** `columns` are the references to the columns of `table`, unless they are plain names. Throws SqlFailure. */
  stored(
    written: WrittenExpression,
    bound: Expression,
    table: TableDefinition | null,
    clock: SessionClock | undefined,
    columns?: readonly SourceReference[],
  ): GatewayExpression {
    const { expression: syntax, text } = written
    walkSyntax(syntax, null, (node) => {
      const part = node as ExpressionSyntax
      if (part.kind === 'parameter') throw new SqlFailure('NO_PARAMETER', [`$${part.number}`], part.at)
      return null
    })
    const { source = text, references = [] } = sourceOf(
      written,
      bound,
      columns ? null : table,
      this.#given,
      clock,
    )
    const first = syntax.at - parseExpressionText(text).expression.at
    const found = [...(columns ?? []), ...this.#found]
    const objects = new Set([...this.#needed, ...found.map(({ oid = 0 }) => oid)])
    for (const oid of this.inputs.uses.drawsFrom ?? []) objects.add(oid ?? 0)
    for (const oid of [0, table?.oid ?? 0]) objects.delete(oid)
    return {
      source,
      references: [...references, ...found.map((each) => ({ ...each, at: each.at - first }))],
      dependsOn: [
        ...[...objects].map((oid) => ({ oid, column: 0 })),
        ...found.flatMap(({ oid = 0, field }) => (field ? { oid, column: field } : [])),
      ],
    }
  }
}

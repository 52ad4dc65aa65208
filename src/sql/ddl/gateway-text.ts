/** The stored text of a gateway expression (F15): what a NameRecorder has found, as references of source text (P25). */

import { must } from '../../lib/assert.ts'
import { NameRecorder } from '../binder/name-recorder.ts'
import { relationInLiteral } from '../binder/relation-literals.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { configReferences } from '../expression-binder/config-names.ts'
import { extensionDependency } from '../expression-binder/extension-calls.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { WrittenExpression } from '../parser/syntax.ts'
import { walkSyntax } from '../parser/walk.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { GatewayExpression, SourceReference } from '../schema/definition-parts.ts'
import { extensionOfOid, installedExtension, typeOfExtension } from '../schema/extensions.ts'
import type { ExtensionDefinition } from '../schema/objects.ts'
import type { NameResolution } from '../schema/resolver.ts'
import type { SessionClock } from '../types/postgres/text-settings.ts'
import { elementOf, isComposite } from '../types/sql-type.ts'
import { sourceOf } from './source-text.ts'

/** Whether an expression calls a function that only a statement of this session can run, apart from sequences. */
export function needsSession({ uses }: StatementInputs): boolean {
  return uses.advisoryLocks ?? uses.notifications ?? uses.changesSettings ?? uses.backends ?? false
}

/** `columns` are the references to the columns of `table`, unless they are plain names. Throws SqlFailure. */
export function gatewayText(
  written: WrittenExpression,
  bindWith: (inputs: StatementInputs) => Expression,
  table: TableDefinition | null,
  inputs: StatementInputs,
  clock: SessionClock | undefined,
  columns?: readonly SourceReference[],
): GatewayExpression {
  const { expression: root, text } = written
  const resolution = {
    definitions: must(inputs.definitions, 'schema'),
    environment: inputs.environment,
    namespace: '',
  }
  const recorder = new NameRecorder(resolution)
  const bound = recorder.record(root, inputs, bindWith)
  const found = [...(columns ?? []), ...relationsIn(recorder, resolution)]
  walkSyntax(root, null, (node) => {
    const syntax = node as ExpressionSyntax
    if (syntax.kind === 'parameter') throw new SqlFailure('NO_PARAMETER', [`$${syntax.number}`], syntax.at)
    const part = recorder.boundOf(syntax)
    if (part === undefined) return null
    recorder.expression(part)
    const reference = referenceOf(syntax, part, recorder, resolution)
    if (reference !== null) found.push(reference)
    return null
  })
  for (const { oid } of [...found, ...configReferences(bound)]) recorder.depend(oid)
  // The fixed OID makes an extension's names visible to the text, and the installed one identifies the database.
  for (const { oid } of recorder.dependencies) recorder.depend(extensionWith(oid, resolution)?.oid)
  const { source = text, references = [] } = sourceOf(written, bound, columns ? null : table, inputs, clock)
  const first = root.at - parseExpressionText(text).expression.at
  return {
    source,
    references: [...references, ...found.map((each) => ({ ...each, at: each.at - first }))],
    dependsOn: recorder.dependencies.filter(({ oid, column }) => oid !== table?.oid || column !== 0),
  }
}

/** The catalogs do not have the relations that the statement itself creates. */
function relationsIn({ literals }: NameRecorder, resolution: NameResolution): SourceReference[] {
  return [...literals].flatMap(([at, { literal, type }]) => {
    const relation =
      type.kind === 'oid' && type.variant === 'regclass' ? relationInLiteral(resolution, literal) : null
    return relation?.oid === undefined || relation.kind === 'system' ? [] : { at, oid: relation.oid }
  })
}

function referenceOf(
  syntax: ExpressionSyntax,
  bound: Expression,
  recorder: NameRecorder,
  resolution: NameResolution,
): SourceReference | null {
  const { at } = syntax
  if (syntax.kind === 'cast') {
    // sourceOf() knows only the types that a column can have.
    const type =
      bound.type.domain === undefined &&
      isComposite(elementOf(bound.type)) &&
      recorder.find('type', syntax.type.at)
    return type && !type.number ? { at: type.at, oid: type.oid } : null
  }
  if (!('name' in syntax) || syntax.name === null) return null
  const routine = recorder.find('routine', at) ?? recorder.find('attribute call', at)
  if (routine !== undefined) {
    if (syntax.kind === 'field') checkAttributeCall(syntax)
    return { at, oid: routine.oid }
  }
  const { oid = 0, fields: [field] = [] } = recorder.find('fields', at) ?? {}
  if (field !== undefined) return { at: syntax.kind === 'field' ? at + 1 : at, oid, field: field.id }
  if (syntax.kind !== 'call' || syntax.schema === undefined) return null
  const extension = extensionWith(extensionDependency(bound), resolution)
  return extension === null || typeOfExtension(extension) !== null ? null : { at, oid: extension.oid }
}

/** In a[1].f and g().f, no parenthesis shows where the argument starts. */
function checkAttributeCall({
  operand,
  name,
  at,
}: Extract<ExpressionSyntax, { readonly kind: 'field' }>): void {
  let row = operand
  while (row.kind === 'field') row = row.operand
  if (row.kind !== 'column' && row.kind !== 'star')
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['a function that is written as a field here', `write ${name}(…)`],
      at,
    )
}

function extensionWith(
  oid: number,
  { definitions, environment }: NameResolution,
): ExtensionDefinition | null {
  return installedExtension(definitions, environment.database, extensionOfOid(oid))
}

/**
 * Stored constants (P10, F1): the strings in a view or routine that contain the names of objects, the labels of an enum
 * or the fields of a composite type. Those parts are recorded by number, so that they follow changes.
 */

import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CatalogLookup } from '../expression/catalog-lookup.ts'
import { printName } from '../names/print-name.ts'
import { replaceTokens } from '../parser/replace-tokens.ts'
import { printText } from '../printer/expression.ts'
import { DdlPrinter } from '../printer/expression-ddl.ts'
import { type Definitions, isTable, primaryKeyName } from '../schema/definition.ts'
import { databaseOf, schemaName } from '../schema/namespace-names.ts'
import { CONSTANT_KINDS, type StoredConstant, type StoredNames } from '../schema/objects.ts'
import { FIRST_OID, TABLE_OIDS } from '../schema/oids.ts'
import { pseudoTypeOf } from '../schema/routine-signature.ts'
import { isInput } from '../schema/routines.ts'
import { numberedFields, typeByOid, typeOwnerOf } from '../schema/user-types.ts'
import { type ShapeSource, shapeOfList, withShape } from '../types/array-shape.ts'
import { arrayText, readRecord, recordText, splitArrayText } from '../types/postgres/array-text.ts'
import { namedVariant } from '../types/postgres/builtin-types.ts'
import { hasPart, isComposite, type SqlType, TEXT } from '../types/sql-type.ts'

/** Units of the cost meter for writing a part of a constant, each of its characters, and the name of an object. */
const PART_COST = 1_000
const CHARACTER_COST = 50
const NAME_COST = 5_000

export type ExpansionMeter = Pick<Meter, 'charge'>

/** New fields and longer names can make a stored text far larger than it was written, so that work has a limit. */
export function expansionMeter(statement?: Meter): ExpansionMeter {
  let cost = 0
  return {
    charge: (units) => {
      statement?.charge(units)
      cost += units
      if (cost > limits.sqlPlanningCost) throw new SqlFailure('PLAN_TOO_COMPLEX')
    },
  }
}

/** Returns null if no change can affect the string, or if it is invalid, which evaluating it then reports. */
export function storedConstant(
  literal: string,
  whole: SqlType,
  definitions: Definitions,
  catalogs: CatalogLookup | undefined,
  source: ShapeSource,
): StoredConstant | null {
  const read = (text: string | null, type: SqlType): StoredConstant => {
    if (text === null) return { kind: 'text' }
    const plain = { kind: 'text', text } as const
    if (!hasPart(type, (part) => part.kind === 'enum' || isComposite(part) || namedVariant(part) !== null))
      return plain
    if (type.kind === 'array') {
      const texts = splitArrayText(text, type, source)
      const shape = shapeOfList(texts)
      return { kind: 'array', items: texts.map((item) => read(item, type.element)), ...(shape && { shape }) }
    }
    if (type.kind === 'enum') {
      const label = type.labels.find((each) => each.label === text)?.value
      return label === undefined ? plain : { kind: 'label', oid: type.oid, label }
    }
    if (isComposite(type)) {
      const texts = readRecord(text, type, String) as readonly (string | null)[]
      const items = numberedFields(definitions, type.named.owner).map(({ id }, at) => ({
        ...read(texts[at] ?? null, type.fields[at]?.type ?? TEXT),
        field: id,
      }))
      return { kind: 'row', oid: type.named.owner, items }
    }
    const variant = namedVariant(type)
    const kind = CONSTANT_KINDS.find((each) => each === variant)
    const oid = (kind && variant && catalogs?.oidNamed(variant, text)) ?? 0
    return kind === undefined || oid < FIRST_OID ? plain : { kind, oid }
  }
  try {
    const constant = read(literal, whole)
    return constant.kind === 'text' ? null : constant
  } catch (error) {
    if (error instanceof SqlFailure) return null
    throw error
  }
}

/** The OIDs of the definitions that it needs. For an index, that is the table. */
export function objectsInConstant(
  { oid = 0, items = [] }: StoredConstant,
  definitions: Definitions,
): number[] {
  const owner = definitions.tableByOid(oid) ?? definitions.objectByOid(oid) ?? typeOwnerOf(definitions, oid)
  return [owner?.oid ?? 0, ...items.flatMap((item) => objectsInConstant(item, definitions))]
}

/** The text with today's names in its constants. Tokens keep their numbers. Throws SqlFailure. */
export function withCurrentConstants(
  text: string,
  { references = [] }: StoredNames,
  definitions: Definitions,
  meter = expansionMeter(),
): string {
  const constants = new Map(references.flatMap(({ at, constant }) => (constant ? [[at, constant]] : [])))
  if (constants.size === 0) return text
  const textOf: ConstantText = (constant) => {
    const current = currentText(constant, definitions, textOf)
    meter.charge((constant?.oid ? NAME_COST : PART_COST) + CHARACTER_COST * (current?.length ?? 0))
    return current
  }
  return replaceTokens(text, (at) => {
    const current = constants.has(at) ? textOf(constants.get(at)) : null
    return current === null ? undefined : printText(current)
  })
}

type ConstantText = (constant: StoredConstant | undefined) => string | null

function currentText(
  constant: StoredConstant | undefined,
  definitions: Definitions,
  textOf: ConstantText,
): string | null {
  const { kind = 'text', oid = 0, text = null, label, items = [], shape } = constant ?? {}
  switch (kind) {
    case 'text':
      return text
    case 'label': {
      const type = definitions.objectByOid(oid)
      return (type?.kind === 'enum' ? type.labels : []).find(({ value }) => value === label)?.label ?? null
    }
    case 'array':
      return arrayText(withShape(items.map(textOf), shape), { kind, element: TEXT }, String)
    case 'row': {
      const byId = new Map(items.map((item) => [item.field, item]))
      const texts = numberedFields(definitions, oid).map(({ id }) => textOf(byId.get(id)))
      return recordText(
        texts,
        { kind: 'record', fields: texts.map(() => ({ name: '', type: TEXT })) },
        String,
      )
    }
    default:
      return objectName(kind, oid, definitions) ?? `${oid}`
  }
}

/** Undefined if no name means just this object. */
function objectName(kind: StoredConstant['kind'], oid: number, definitions: Definitions): string | undefined {
  if (kind === 'regnamespace') {
    const found = definitions.namespaces.find((each) => each.oid === oid)
    return found && printName(schemaName(definitions, found.name))
  }
  const object = definitions.tableByOid(oid) ?? definitions.objectByOid(oid)
  const printer = new DdlPrinter(definitions, 'postgres', databaseOf(object?.namespace ?? ''))
  const typeName = (typeOid: number): string | undefined => {
    const type = typeByOid(definitions, typeOid)
    return type === null ? pseudoTypeOf(typeOid)?.name : printer.type(type)
  }
  if (kind === 'regtype') return typeName(oid)
  if (object === null) return undefined
  const { namespace } = object
  if (isTable(object) && object.oid !== oid) {
    const isKey = object.oid === oid - TABLE_OIDS.primaryKeyIndex
    const index = object.indexes.find((each) => each.oid === oid && each.state !== 'dropped')
    const name = isKey ? primaryKeyName(object) : index?.name
    return name && printer.qualified({ namespace, name })
  }
  const name = printer.qualified(object)
  if (object.kind !== 'routine') return name
  if (kind === 'regproc') return definitions.routines(namespace, object.name).length > 1 ? undefined : name
  return `${name}(${object.parameters.filter(isInput).map(({ typeOid }) => typeName(typeOid))})`
}

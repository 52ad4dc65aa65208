/** Routine resolution (F1): which routine a call means, among those of its name and the built-in functions. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import { aggregatesNamed, functionsNamed } from '../functions/function-table.ts'
import {
  bestCandidates,
  type Overload,
  type OverloadParameter,
  targetTypes,
} from '../functions/postgres/resolve.ts'
import { variadicForms } from '../functions/postgres/strings.ts'
import { UUID_FUNCTIONS } from '../functions/postgres/uuids.ts'
import { setFunctionsNamed } from '../functions/set-returning.ts'
import { installedExtension } from '../schema/extensions.ts'
import { PG_CATALOG } from '../schema/namespace-names.ts'
import { ROOT_AUTHOR, type RoutineDefinition } from '../schema/objects.ts'
import { pathNamespaces } from '../schema/resolver.ts'
import {
  type RoutineSignature,
  type SignatureType,
  signatureOf,
  type TypedParameter,
} from '../schema/routine-signature.ts'
import { lookUpRoutines, routineOf } from '../schema/routines.ts'
import { asPostgresType, declaredOid, postgresTypeText } from '../types/postgres/builtin-types.ts'
import { isAnyRecord, withoutModifiers } from '../types/postgres/cast-rules.ts'
import { builtinNamed } from '../types/postgres/type-names.ts'
import { elementOf, type SqlType } from '../types/sql-type.ts'
import { visibleExtensionOverloads } from './extension-calls.ts'
import type { StatementInputs } from './inputs.ts'
import type { CallSyntax } from './scope.ts'

export interface RoutineChoice {
  readonly definition: RoutineDefinition
  readonly declared: RoutineSignature
  /** The parameter that each written argument is passed to. */
  readonly targets: readonly TypedParameter[]
  /** The VARIADIC parameter, if the last arguments are its elements. */
  readonly collector: TypedParameter | null
  /** It has one parameter for each written argument. */
  readonly signature: Overload
}

/** Units of the cost meter for matching one parameter of one overload. */
const PARAMETER_COST = 2_000

/** The built-in functions that PostgreSQL 15 lacks. An application may define its own under these names. */
const OWN_NAMES: ReadonlySet<string> = new Set(
  `any_value approx_distinct approx_median approx_percentile_cont cosine_distance cosine_score covar ends_with
  ifnull inner_product instr json_as_text json_contains json_get json_get_bool json_get_float json_get_int
  json_get_json json_get_str json_length l1_distance l2_distance l2_norm l2_normalize l2_score log2 mean median nvl
  pg_sequence_counter pg_stat_statements_reset quantile_cont snowflake_id subvector to_timestamp_millis today
  trim ulid uuid uuid_v7 uuidv4 uuidv7 var var_population var_sample vector_dims vector_norm
  json_agg_strict json_object_agg_strict json_object_agg_unique json_object_agg_unique_strict jsonb_agg_strict
  jsonb_object_agg_strict jsonb_object_agg_unique jsonb_object_agg_unique_strict to_bin to_oct uuid_extract_timestamp
  uuid_extract_version`
    .split(/\s+/)
    .concat(UUID_FUNCTIONS),
)

/** An earlier release lacked these functions of PostgreSQL, so the routines of its databases take precedence. */
const LATER_NAMES: ReadonlySet<string> = new Set(
  `cash_words datemultirange daterange inet_merge int4multirange int4range int8multirange int8range isempty ishorizontal
  isvertical lower_inc lower_inf macaddr8_set7bit multirange network nummultirange numrange point range_merge slope
  tsmultirange tsrange tstzmultirange tstzrange upper_inc upper_inf xml_is_well_formed xml_is_well_formed_content
  xml_is_well_formed_document xmlparse xmlserialize`.split(/\s+/),
)

export function isOwnName(name: string): boolean {
  return OWN_NAMES.has(name)
}

/** The routines that a call can mean, in the order of the search path. */
export function routinesNamed(
  { schema, name, routine, at }: CallSyntax,
  { definitions, environment }: Pick<StatementInputs, 'definitions' | 'environment'>,
): readonly RoutineDefinition[] {
  if (schema === undefined || definitions === null) return []
  if (routine !== undefined) return [routineOf(definitions, routine) ?? []].flat()
  const found = lookUpRoutines({ definitions, environment }, { namespace: schema, name, at })
  const { dependsOn } = environment
  // A newer overload must not change what a stored text means.
  return dependsOn === undefined ? found : found.filter((one) => dependsOn.some(({ oid }) => oid === one.oid))
}

/** Returns null if no routine fits, or if a built-in function fits better. Throws SqlFailure if several fit alike. */
export function chooseRoutine(
  routines: readonly RoutineDefinition[],
  syntax: CallSyntax,
  types: readonly SqlType[],
  inputs: StatementInputs,
): RoutineChoice | null {
  const definitions = must(inputs.definitions, 'schema of a routine')
  const byTypes = new Map<string, RoutineChoice[]>()
  const ofRoot: Overload[] = []
  for (const definition of routines) {
    inputs.meter.charge(PARAMETER_COST * (1 + definition.parameters.length + types.length))
    const choice = matchArguments(definition, signatureOf(definitions, definition), syntax)
    if (choice === null) continue
    if (definition.author === ROOT_AUTHOR) ofRoot.push(choice.signature)
    const key = keyOf(choice.signature.parameters)
    byTypes.set(key, unhidden(byTypes.get(key) ?? [], choice))
  }
  // Only an exact match tells a domain from its base type.
  const own = byTypes.get(keyOf(types)) ?? [...byTypes.values()].flat()
  if (own.length === 0) return null
  const isOwnName = OWN_NAMES.has(syntax.name) || (syntax.name === 'random' && types.length > 0)
  const rivals = isOwnName || LATER_NAMES.has(syntax.name) ? [] : builtInOverloads(syntax)
  const added = extensionOverloads(syntax, inputs)
  const best = bestCandidates([...own, ...rivals.map((signature) => ({ signature })), ...added], types)
  if (best !== 'ambiguous') {
    const found = own.filter((choice) => best.includes(choice))
    const [first] = found
    if (first === undefined) return null
    const rivalNamespace = added.find((each) => best.includes(each))?.namespace ?? PG_CATALOG
    if (found.length < best.length && !winsTie(first, rivalNamespace, types, inputs)) return null
    if (first.definition.author !== ROOT_AUTHOR)
      refuseCapture([...ofRoot, ...added.map(({ signature }) => signature)], syntax, types, inputs)
    if (found.length === 1) return first
  }
  throw new SqlFailure(
    'AMBIGUOUS_CALL',
    [`${syntax.isProcedure ? 'procedure' : 'function'} ${shownCall(syntax, types)}`],
    syntax.at,
  )
}

/**
 * F26: a service's routine must not capture an administrator's unqualified call of something else. It would see the
 * arguments and choose the result, which may be the text for an EXECUTE. Stored text was checked when it was created.
 */
function refuseCapture(
  ofRoot: readonly Overload[],
  syntax: CallSyntax,
  types: readonly SqlType[],
  { environment }: StatementInputs,
): void {
  const { schema, name, at } = syntax
  if (!environment.isAdministrator || schema || environment.dependsOn !== undefined) return
  const isCast =
    types.length === 1 && builtinNamed({ name, isExact: true, parameters: [], isArray: false, at }) !== null
  const [row] = types
  const isField =
    types.length === 1 && row?.kind === 'record' && row.fields.some((field) => field.name === name)
  // No signature describes a cast or field that is written as a call, or unnest() of several arrays.
  if (
    isCast ||
    isField ||
    name === 'unnest' ||
    [...ofRoot, ...builtInOverloads(syntax)].some((other) => targetTypes(other, types) !== null)
  )
    throw new SqlFailure('OVERLOAD_OF_SERVICE', [shownCall(syntax, types)], at)
}

function keyOf(parameters: readonly OverloadParameter[]): string {
  return parameters.map((type) => (typeof type === 'string' ? type : declaredOid(type))).join()
}

/** Among overloads that take the same types, an earlier schema wins, and then one that collects no arguments. */
function unhidden(earlier: RoutineChoice[], choice: RoutineChoice): RoutineChoice[] {
  const [first] = earlier
  if (first === undefined) return [choice]
  if (first.definition.namespace !== choice.definition.namespace) return earlier
  if ((first.collector === null) === (choice.collector === null)) return [first, choice]
  return first.collector === null ? earlier : [choice]
}

/** Whether a routine is preferred to a built-in function that fits as well. */
function winsTie(
  { definition, signature }: RoutineChoice,
  rivalNamespace: string,
  types: readonly SqlType[],
  { definitions, environment }: StatementInputs,
): boolean {
  if (types.some(({ domain }) => domain !== undefined) && keyOf(types) === keyOf(signature.parameters))
    return true
  const path = pathNamespaces({ definitions: must(definitions, 'schema of a routine'), environment }).map(
    ({ name }) => name,
  )
  return path.indexOf(definition.namespace) < path.indexOf(rivalNamespace)
}

function extensionOverloads(
  { schema, name, routine, argumentNames }: CallSyntax,
  inputs: StatementInputs,
): readonly { readonly signature: Overload; readonly namespace: string | undefined }[] {
  const { definitions, environment } = inputs
  if (definitions === null || schema === undefined || routine !== undefined || argumentNames !== undefined)
    return []
  // A stored text names its routines with their schemas.
  const scope =
    schema === '' ? inputs : { definitions, environment: { ...environment, dependsOn: undefined } }
  return visibleExtensionOverloads(scope, name, schema).flatMap(({ extension, signatures }) => {
    const namespace = installedExtension(definitions, environment.database, extension)?.namespace
    return signatures.map((signature) => ({ signature, namespace }))
  })
}

export function builtInOverloads({
  schema,
  name,
  routine,
  argumentNames,
  isVariadic,
}: CallSyntax): readonly Overload[] {
  if (schema || routine !== undefined || argumentNames !== undefined) return []
  if (isVariadic === true) return variadicForms(name).flatMap(({ signatures }) => signatures)
  return [
    ...functionsNamed(name, 'postgres'),
    ...aggregatesNamed(name, 'postgres'),
    ...setFunctionsNamed(name, 'postgres').filter(({ extension }) => extension === undefined),
  ].flatMap(({ signatures }) => signatures)
}

/** Returns null if the number or the names of the arguments do not fit. */
function matchArguments(
  definition: RoutineDefinition,
  declared: RoutineSignature,
  { args, argumentNames = [], isVariadic = false, isProcedure }: CallSyntax,
): RoutineChoice | null {
  const parameters = isProcedure === true ? declared.parameters : declared.inputs
  const last = parameters.at(-1)
  const mayCollect = last?.mode === 'variadic' && !isVariadic
  if (mayCollect && argumentNames.length > 0) return null
  const collector = mayCollect && args.length >= parameters.length ? last : null
  if (collector === null && args.length > parameters.length) return null
  const targets = args.slice(argumentNames.length).map((_arg, i) => (parameters[i] ?? last) as TypedParameter)
  for (const name of argumentNames) {
    const named = parameters.find((parameter) => parameter.name === name)
    if (named === undefined || targets.includes(named)) return null
    targets.push(named)
  }
  if (parameters.some((parameter) => parameter.default === undefined && !targets.includes(parameter)))
    return null
  const taken = targets.map((target) =>
    target === collector ? collectedType(target.type) : overloadParameter(target.type),
  )
  return { definition, declared, targets, collector, signature: overloadOf(taken) }
}

export function overloadOf(parameters: readonly OverloadParameter[]): Overload {
  return { parameters, required: parameters.length, isVariadic: false }
}

export function overloadParameter(type: SignatureType): OverloadParameter {
  if (type.kind === 'pseudo') return type.name === 'trigger' ? 'void' : type.name
  if (!isAnyRecord(elementOf(type))) return type
  return type.kind === 'array' ? 'anyarray' : 'record'
}

function collectedType(type: SignatureType): OverloadParameter {
  if (type.kind !== 'pseudo') return overloadParameter(elementOf(type))
  return type.name === 'anyarray' ? 'anyelement' : 'anycompatible'
}

/** The call with the types of its arguments, for messages. */
export function shownCall(
  { schema, name, argumentNames = [] }: CallSyntax,
  types: readonly SqlType[],
): string {
  const shown = types.map((type, i) => {
    const label = argumentNames[i - types.length + argumentNames.length]
    return `${label === undefined ? '' : `${label} => `}${postgresTypeText(withoutModifiers(asPostgresType(type)))}`
  })
  return `${schema ? `${schema}.` : ''}${name}(${shown.join(', ')})`
}

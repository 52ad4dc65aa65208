/** The cjson library. Its settings last for one run, because a run must not depend on what ran earlier on the node. */
import { type LibraryFunction, type LuaArguments, library } from './arguments.ts'
import { JsonDecoder } from './json-decode.ts'
import { defaultJsonSettings, JsonEncoder, type JsonSettings } from './json-encode.ts'
import type { LuaMachine } from './machine.ts'
import type { LuaTable } from './table.ts'
import { LightUserdata, type LuaResults, type LuaValue, type LuaValues } from './values.ts'

type JsonFunction = (args: LuaArguments, settings: JsonSettings) => LuaResults

const NULL = new LightUserdata('null')
const INT_MAX = 2 ** 31 - 1
/** The default nesting depth is also the maximum, because it must fit the JavaScript stack on every node. */
const DEPTH_MAX = 1_000
/** The heap that one copy of the library takes. */
const LIBRARY_BYTES = 6_144

function only(args: LuaArguments): void {
  if (args.count !== 1) args.bad(1, 'expected 1 argument')
}

/** An optional integer argument within bounds. */
function bounded(args: LuaArguments, position: number, least: number, most: number): number | null {
  if (args.at(position) === undefined) return null
  const value = args.integer(position)
  if (value < least || value > most) args.bad(position, `expected integer between ${least} and ${most}`)
  return value
}

function flag(args: LuaArguments, position: number): boolean | null {
  const value = args.at(position)
  if (value === undefined) return null
  return typeof value === 'boolean' ? value : args.wrongType(position, 'boolean')
}

const FUNCTIONS: Readonly<Record<string, JsonFunction>> = {
  encode: (args, settings) => {
    only(args)
    return new JsonEncoder(args.machine, settings).encode(args.at(1))
  },
  decode: (args, settings) => {
    only(args)
    return new JsonDecoder(args.machine, settings, args.string(1), NULL).decode()
  },
  encode_max_depth: (args, settings) =>
    (settings.encodeDepth = bounded(args, 1, 1, DEPTH_MAX) ?? settings.encodeDepth),
  decode_max_depth: (args, settings) =>
    (settings.decodeDepth = bounded(args, 1, 1, DEPTH_MAX) ?? settings.decodeDepth),
  encode_number_precision: (args, settings) =>
    (settings.precision = bounded(args, 1, 1, 14) ?? settings.precision),
  encode_keep_buffer: (args) => flag(args, 1) ?? true,
  encode_invalid_numbers: (args, settings) => {
    if (args.at(1) === 'null') settings.encodeInvalid = 'null'
    else settings.encodeInvalid = flag(args, 1) ?? settings.encodeInvalid
    return settings.encodeInvalid
  },
  decode_invalid_numbers: (args, settings) =>
    (settings.decodeInvalid = flag(args, 1) ?? settings.decodeInvalid),
  encode_sparse_array: (args, settings): LuaValues => {
    settings.sparseConvert = flag(args, 1) ?? settings.sparseConvert
    settings.sparseRatio = bounded(args, 2, 0, INT_MAX) ?? settings.sparseRatio
    settings.sparseSafe = bounded(args, 3, 0, INT_MAX) ?? settings.sparseSafe
    return [settings.sparseConvert, settings.sparseRatio, settings.sparseSafe]
  },
  new: ({ machine }): LuaValue => {
    machine.budget.hold(LIBRARY_BYTES)
    const settings = defaultJsonSettings()
    return libraryWith(() => settings)
  },
}

function libraryWith(settingsOf: (machine: LuaMachine) => JsonSettings): LuaTable {
  const functions: Record<string, LibraryFunction> = {}
  for (const [name, body] of Object.entries(FUNCTIONS)) {
    functions[name] = (args, machine) => body(args, settingsOf(machine))
  }
  return library(functions, { null: NULL, _NAME: 'cjson', _VERSION: '2.1.0' })
}

export const cjsonLibrary = libraryWith((machine) => (machine.jsonSettings ??= defaultJsonSettings()))

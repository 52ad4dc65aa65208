/** JSON from clients, parsed within limits and without stalling the node. */
import { isUtf8 } from 'node:buffer'
import {
  type Json,
  JsonBoundExceeded,
  type JsonBounds,
  readJson,
  readJsonInSteps,
} from '../../lib/exact-json.ts'
import { atOnce, type LongWork } from '../../lib/long-work.ts'
import { limits } from '../../protocol/limits.ts'
import type { FrontendContext } from '../context.ts'
import { inSlices } from '../in-slices.ts'
import type { ApiCall } from './call.ts'
import { ProblemError } from './problem.ts'

const JSON_TYPE = /^\s*application\/json\s*(;|$)/i
const BOUNDS: JsonBounds = { depth: limits.jsonDepth, values: limits.jsonValues, names: limits.jsonNames }
const LIMIT_NAMES = { depth: 'jsonDepth', values: 'jsonValues', names: 'jsonNames' } as const
/** Any text of this length is read in a few milliseconds. */
const SHORT_LENGTH = 64 * 1024
/** The heap that parsing takes for each byte of a text, and for any text within the bounds. */
const PARSED_BYTES = 32
const PARSED_BYTES_MAX = 240 * 1024 * 1024

/** Whether the body needs longJsonBody(). Other calls must start their commands at once, to keep their order. */
export function hasLongBody(call: ApiCall): boolean {
  const { body } = call.request
  return (typeof body === 'string' ? body : call.body).length > SHORT_LENGTH
}

/** Parses the body, preserving all digits of numbers. */
export function jsonBody(call: ApiCall): Json {
  const text = sourceOf(call).toString()
  try {
    // The native parser has no bounds, but a text this short cannot exceed any.
    return text.length <= 2 * BOUNDS.depth ? readJson(text) : atOnce(bounded(text))
  } catch (error) {
    return refuseSyntax(error)
  }
}

/** Like jsonBody(), in time slices. */
export function longJsonBody(call: ApiCall): Promise<Json> {
  return bodyInTurn(call, (parsing) => parsing)
}

/** Like longJsonBody(), followed by `read`, so that the parsed body is garbage before the next one is parsed. */
export function readLongBody<Result>(call: ApiCall, read: (body: Json) => LongWork<Result>): Promise<Result> {
  return bodyInTurn(call, function* (parsing) {
    return yield* read(yield* parsing)
  })
}

async function bodyInTurn<Result>(
  call: ApiCall,
  workOf: (parsing: LongWork<Json>) => LongWork<Result>,
): Promise<Result> {
  const source = sourceOf(call)
  const result = await inTurn(call.frontend, source.length, workOf(bounded(source))).catch(refuseSyntax)
  if (call.isGone) throw new ProblemError('OVERLOADED', 'the request ended while its body was being read')
  return result
}

/** Rejects with SyntaxError if `source` is not JSON, and with ProblemError at a limit or with a full heap. */
export async function clientJson(frontend: FrontendContext, source: Buffer | string): Promise<Json> {
  const { length } = source
  return length <= SHORT_LENGTH ? atOnce(bounded(source)) : inTurn(frontend, length, bounded(source))
}

function sourceOf(call: ApiCall): Buffer | string {
  if (!JSON_TYPE.test(call.header('content-type') ?? ''))
    throw new ProblemError('UNSUPPORTED_TYPE', 'expected application/json')
  const { body } = call.request
  if (typeof body === 'string') return body
  if (!isUtf8(call.body)) throw new ProblemError('BAD_REQUEST', 'the body is not UTF-8')
  return call.body
}

function refuseSyntax(error: unknown): never {
  if (!(error instanceof SyntaxError)) throw error
  throw new ProblemError('BAD_REQUEST', `the body is not JSON: ${error.message}`)
}

function* bounded(source: Buffer | string): LongWork<Json> {
  try {
    return yield* readJsonInSteps(source.toString(), BOUNDS)
  } catch (error) {
    if (!(error instanceof JsonBoundExceeded)) throw error
    throw new ProblemError('TOO_LARGE', `${error.message} (limit ${LIMIT_NAMES[error.bound]})`)
  }
}

/** Long texts are read one at a time, and only if the heap has room besides what earlier requests still hold. */
function inTurn<Result>(frontend: FrontendContext, length: number, work: LongWork<Result>): Promise<Result> {
  const run = async (): Promise<Result> => {
    if (frontend.config.hasHeapRoom?.(Math.min(length * PARSED_BYTES, PARSED_BYTES_MAX)) === false)
      throw new ProblemError('OVERLOADED', `the node has too little free memory for ${length} bytes of JSON`)
    return inSlices(frontend.executor.scheduler, work)
  }
  return new Promise((resolve, reject) =>
    frontend.longJson.add((finished) => void run().then(resolve, reject).then(finished)),
  )
}

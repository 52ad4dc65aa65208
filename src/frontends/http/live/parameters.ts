/** The parameters of a live query, whichever way it was asked for. */
import type { LiveRequest } from '../../../api/live.ts'
import { type Json, writeJson } from '../../../lib/exact-json.ts'
import { parameterOf } from '../sql/request-body.ts'

/** Null: it is no list. */
export function liveParameters(json: Json): LiveRequest['parameters'] | null {
  if (!Array.isArray(json)) return null
  return { values: json.map(parameterOf), bytes: Buffer.byteLength(writeJson(json)) }
}

/** Parses the parameters of a live query, for every transport. */
import type { LiveRequest } from '../../../api/live.ts'
import { type Json, writeJson } from '../../../lib/exact-json.ts'
import { parameterOf } from '../sql/request-body.ts'

/** Returns null if `json` is not an array. */
export function liveParameters(json: Json, refusesMilliseconds: boolean): LiveRequest['parameters'] | null {
  if (!Array.isArray(json)) return null
  return {
    values: json.map((value) => parameterOf(value, refusesMilliseconds)),
    bytes: Buffer.byteLength(writeJson(json)),
  }
}

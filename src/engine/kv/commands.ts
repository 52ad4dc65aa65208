/** Internal commands for the HTTP KV API and for idempotency keys. */
import { kvGet } from './get.ts'
import { kv, kvLeased, kvPut, kvRead, kvRefused } from './kv.ts'
import { once, onceRefused, remember } from './once.ts'

export const kvCommands = { kv, kvPut, kvLeased, kvRead, kvGet, kvRefused, once, onceRefused, remember }

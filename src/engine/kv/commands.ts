/** Commands of HTTP and of idempotency keys, by the names that the program has for them. */
import { kv, kvLeased, kvPut, kvRead, kvRefused } from './kv.ts'
import { once, onceRefused, remember } from './once.ts'

export const kvCommands = { kv, kvPut, kvLeased, kvRead, kvRefused, once, onceRefused, remember }

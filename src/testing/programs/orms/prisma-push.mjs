/** The equivalent of `prisma db push`, for the quick start. */
import { readFileSync } from 'node:fs'
import { push } from './prisma-engine.mjs'

await push(readFileSync('schema.prisma', 'utf8'))
// The schema engine leaves timers running.
process.exit()

/** `npm run postgres:record -- [word…]`: writes PostgreSQL's answers into the dialect scripts that the words name. */

import { writeFileSync } from 'node:fs'
import { must } from '../lib/assert.ts'
import { startReferenceServer } from './postgres/reference-server.ts'
import { recordedScript, SCRIPTS, scriptNames } from './postgres/scripts.ts'

const words = process.argv.slice(2)
const server = must(await startReferenceServer(), 'installation of PostgreSQL')
try {
  for (const name of scriptNames()) {
    if (words.length > 0 && !words.some((word) => name.includes(word))) continue
    writeFileSync(SCRIPTS + name, await server.withDatabase((client) => recordedScript(name, client)))
  }
} finally {
  server.stop()
}

/** `npm run tool -- postgres-record [word…]`: writes PostgreSQL's answers into the scripts and interleavings named. */

import { writeFileSync } from 'node:fs'
import { must } from '../lib/assert.ts'
import { EVERY_TYPE, recordedAnswers } from '../testing/postgres/every-type.ts'
import { INTERLEAVINGS, interleavingNames, recordedInterleavings } from '../testing/postgres/interleavings.ts'
import { startReferenceServer } from '../testing/postgres/reference-server.ts'
import { ctypeOf, recordedScript, SCRIPTS, scriptNames, scriptsFor } from '../testing/postgres/scripts.ts'

const words = process.argv.slice(2)
const isNamed = (name: string): boolean => words.length === 0 || words.some((word) => name.includes(word))
const server = must(await startReferenceServer(), 'installation of PostgreSQL')
try {
  if (isNamed('every-type')) writeFileSync(EVERY_TYPE, await server.withDatabase(recordedAnswers))
  for (const name of interleavingNames().filter(isNamed))
    writeFileSync(INTERLEAVINGS + name, await recordedInterleavings(name, server))
  for (const name of (await server.withDatabase((client) => scriptsFor(client))).filter(isNamed)) {
    writeFileSync(
      SCRIPTS + name,
      await server.withDatabase((client) => recordedScript(name, client), ctypeOf(name)),
    )
  }
} finally {
  server.stop()
}

const newer = scriptNames(18).filter(isNamed)
if (newer.length > 0) {
  const newest = must(await startReferenceServer(18), 'installation of PostgreSQL 18')
  try {
    for (const name of newer)
      writeFileSync(SCRIPTS + name, await newest.withDatabase((client) => recordedScript(name, client)))
  } finally {
    newest.stop()
  }
}

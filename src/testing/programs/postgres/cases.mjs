/** What the JavaScript driver programs share: the server that DATABASE_URL names, their packages and their cases. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

export const url = process.env.DATABASE_URL
export const library = createRequire(new URL('../../../../.tmp/programs/package.json', import.meta.url))

function linesOf(name) {
  return readFileSync(new URL(name, import.meta.url), 'utf8')
    .trimEnd()
    .split('\n')
}

export const schema = linesOf('schema.sql')
/** Pairs of a type and a value in PostgreSQL's text form. */
export const values = linesOf('values.tsv').map((line) => line.split('\t'))
/** Pairs of a SQLSTATE and a statement that fails with it. */
export const errors = linesOf('errors.tsv').map((line) => line.split('\t'))

/** PGlite fixture: an empty PostgreSQL database in this process. */
import { PGlite } from '@electric-sql/pglite'

/** initdb takes seconds, so later databases start from a copy of the first one's data directory. */
let template: Blob | null = null

export async function openPglite(): Promise<PGlite> {
  const postgres = await PGlite.create(template === null ? {} : { loadDataDir: template })
  template ??= await postgres.dumpDataDir('none')
  return postgres
}

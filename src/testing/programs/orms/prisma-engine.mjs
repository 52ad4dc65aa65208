/**
 * Prisma's schema engine, which is behind `prisma migrate` and `prisma db`, in its WebAssembly build on the pg adapter.
 * The CLI uses a native build that is not on npm, so it cannot be pinned and installed like the other packages.
 */
import { readFileSync } from 'node:fs'
import { PrismaPg } from '@prisma/adapter-pg'
import { bindMigrationAwareSqlAdapterFactory } from '@prisma/driver-adapter-utils'
import * as bindings from '@prisma/schema-engine-wasm/schema_engine_bg'
import pg from 'pg'
import { url } from './steps.mjs'

const binary = readFileSync(
  new URL('schema_engine_bg.wasm', import.meta.resolve('@prisma/schema-engine-wasm')),
)
const { instance } = await WebAssembly.instantiate(binary, { './schema_engine_bg.js': bindings })
bindings.__wbg_set_wasm(instance.exports)
instance.exports.__wbindgen_start()

/** The adapter rejects columns of the type "char", which the engine reads from the catalogs, so they pass as text. */
class CatalogPool extends pg.Pool {
  async query(...args) {
    const result = await super.query(...args)
    const { CHAR, TEXT } = pg.types.builtins
    for (const field of result.fields ?? []) if (field.dataTypeID === CHAR) field.dataTypeID = TEXT
    return result
  }
}

/** One connection, because the engine takes a session-level advisory lock. */
const pool = new CatalogPool({ connectionString: url, max: 1, allowExitOnIdle: true })
const adapter = new PrismaPg(pool, { schema: 'public' })
export const engine = await bindings.SchemaEngine.new(
  {},
  () => {},
  bindMigrationAwareSqlAdapterFactory(adapter),
)
export const filters = { externalTables: [], externalEnums: [] }
export const filesOf = (content) => ({ files: [{ path: 'schema.prisma', content }] })
export const push = (schema) => engine.schemaPush({ schema: filesOf(schema), force: false, filters })

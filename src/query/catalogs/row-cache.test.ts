/** What CatalogCache reuses, and what it drops. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { POSTGRES } from '../../sql/environment.ts'
import { CATALOG_OIDS } from '../../sql/schema/catalog-columns.ts'
import { Schema } from '../../sql/schema/schema.ts'
import { CATALOGS, type CatalogReader } from './objects.ts'
import { CatalogCache } from './row-cache.ts'

const table = must(CATALOGS.get(CATALOG_OIDS.pg_class), 'pg_class')
const definitions = Schema.of(1, [], [])

/** Reads up to `limit` of `count` rows of 1,000 characters, and says whether they had to be built. */
function builds(cache: CatalogCache, changes: object, count = 3, limit = count + 1): boolean {
  const reader = {
    definitions,
    environment: POSTGRES,
    actor: { role: 'dba' },
    ...changes,
  } as unknown as CatalogReader
  let [isBuilt, read] = [false, 0]
  const build = (): string[][] => {
    isBuilt = true
    return Array(count).fill(['x'.repeat(1_000)])
  }
  for (const _row of cache.rows(table, reader, build)) if (++read === limit) break
  assert.equal(read, Math.min(count, limit))
  return isBuilt
}

test('P10, Q12: rows are reused only for the same schema, role and environment', () => {
  const cache = new CatalogCache(100_000)
  assert.deepEqual([builds(cache, {}), builds(cache, {})], [true, false])
  assert.ok(builds(cache, { definitions: Schema.of(1, [], []) }))
  assert.ok(builds(cache, { actor: { role: 'user' } }))
  assert.ok(builds(cache, { environment: { ...POSTGRES, searchPath: [] } }))
})

test('the rows of a scan that stopped early are not reused', () => {
  const cache = new CatalogCache(100_000)
  assert.deepEqual([builds(cache, {}, 3, 1), builds(cache, {}), builds(cache, {})], [true, true, false])
})

test('the cache keeps within its size', () => {
  const cache = new CatalogCache(5_000)
  assert.deepEqual([builds(cache, {}, 9), builds(cache, {}, 9)], [true, true])
  assert.deepEqual(
    [builds(cache, {}), builds(cache, { actor: { role: 'user' } }), builds(cache, {})],
    [true, true, true],
  )
})

test('P10: lookups build the whole catalog once they have cost as much, and then build nothing', () => {
  const cache = new CatalogCache(100_000)
  const reader = { definitions, environment: POSTGRES, actor: { role: 'dba' } } as unknown as CatalogReader
  const rows = Array.from({ length: 200 }, (_, at) => [at])
  const built: string[] = []
  const builder = (what: string) => () => {
    built.push(what)
    return rows
  }
  for (let key = 0; key < 9; key++) {
    const keys = { position: 0, keys: new Set([`${key}`]), build: builder('some') }
    let first = null
    for (first of cache.lookUp(table, reader, builder('all'), keys)) if (first !== null && key > 2) break
    if (key > 2) assert.deepEqual(first, [key])
  }
  assert.deepEqual(built, ['some', 'some', 'some', 'all'])
})

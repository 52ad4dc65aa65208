/** DuckDB runner, which reads the files of FLUSH TABLE as users do. scripts/install-test-packages.mjs installs it. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const PATHS = [
  fileURLToPath(new URL('../../.tmp/duckdb/bin/duckdb', import.meta.url)),
  '/usr/bin/duckdb',
  '/usr/local/bin/duckdb',
  '/opt/homebrew/bin/duckdb',
]

/** The skip reason for node:test if DuckDB is missing. In CI the tests fail instead of being skipped. */
export function skipWithoutDuckDb(): string | false {
  if (PATHS.some((path) => existsSync(path)) || process.env.CI !== undefined) return false
  return 'no DuckDB here: `node scripts/install-test-packages.mjs` installs it'
}

/** Runs a query and returns the rows of DuckDB's JSON output. */
export function askDuckDb(query: string): Record<string, unknown>[] {
  const path = PATHS.find((each) => existsSync(each))
  if (path === undefined) throw new Error('DuckDB is not installed; in CI no test goes without it')
  const { status, stdout, stderr } = spawnSync(path, ['-json', '-c', query], { encoding: 'utf8' })
  if (status !== 0) throw new Error(`DuckDB refuses ${query}: ${stderr}`)
  return stdout.trim() === '' ? [] : JSON.parse(stdout)
}

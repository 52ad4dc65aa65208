/**
 * Loader for the chunks of the bundle, next to which it runs. ES modules cannot use the code cache, so each chunk is a
 * script whose value is a ChunkFunction (scripts/chunk-scripts.mjs).
 */
import { readdirSync } from 'node:fs'
import { createRequire, isBuiltin } from 'node:module'
import { join } from 'node:path'
import { compileCached } from './code-cache.ts'

/** Runs the chunk and returns its exports. The parameters stand for import() and import.meta. */
type ChunkFunction = (load: (specifier: string) => Promise<object>, meta: ImportMeta) => Promise<object>

const CACHE = join(import.meta.dirname, '..', 'code-cache')
const require = createRequire(import.meta.url)
const chunks = new Map<string, Promise<object>>()

/** Returns the exports of a chunk, a package or a built-in module. */
export async function load(specifier: string): Promise<object> {
  // An import would evaluate every getter of the module, and some of those load further modules.
  if (isBuiltin(specifier)) return require(specifier)
  if (!specifier.startsWith('./')) return import(specifier)
  const exports = chunks.get(specifier) ?? compile(specifier)(load, import.meta)
  chunks.set(specifier, exports)
  return exports
}

/** Caches all chunks without running them, for an installation that will be read-only. */
export function fillCache(): void {
  for (const name of readdirSync(import.meta.dirname)) if (name.endsWith('.chunk.js')) compile(name)
}

function compile(name: string): ChunkFunction {
  return compileCached(join(import.meta.dirname, name), CACHE).runInThisContext()
}

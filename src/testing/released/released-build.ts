/**
 * Released binaries, built from this repository's history, for upgrades and for old data. They are unavailable without
 * the history, as in an unpacked archive or a shallow clone.
 */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { copyFile, mkdir, rename, rm, symlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runExecutable, runOrThrow } from '../processes/executables.ts'

export interface Release {
  readonly commit: string
  /** The highest cluster version that it supports (engine/level.ts). */
  readonly engineLevel: number
}

/** It predates the cost meter, the PostgreSQL port and the client's current protocol. */
export const EARLY_RELEASE: Release = { commit: 'a04a0808', engineLevel: 9 }
/** It predates shards, roles and triggers. */
export const RELEASE_16: Release = { commit: 'ea56e8ac', engineLevel: 16 }
/** It predates layers and collations. */
export const RELEASE_17: Release = { commit: '2e5199d49', engineLevel: 17 }
export const LATEST_RELEASE: Release = { commit: '983c82fd2', engineLevel: 18 }

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
/** What its build needs. Its linter configuration is left out, because it must not be nested below ours. */
const PARTS = ['src', 'scripts', 'package.json', 'tsconfig.json']
const BUNDLER_PLUGIN = 'scripts/chunk-scripts.mjs'

/** Builds it once and returns its node-main.js for NodeProcess.entry, or null if the commit is not in the history. */
export async function releasedEntry({ commit }: Release = LATEST_RELEASE): Promise<string | null> {
  const folder = join(ROOT, '.tmp', `released-${commit}`)
  const entry = join(folder, 'dist', 'testing', 'processes', 'node-main.js')
  if (existsSync(entry)) return entry
  const git = ['-C', ROOT]
  const known = await runExecutable('git', [...git, 'cat-file', '-e', `${commit}^{commit}`])
  if (known.status !== 0) return null
  // Several test processes may build it at the same time.
  const staging = `${folder}.${process.pid}`
  await rm(staging, { recursive: true, force: true })
  await mkdir(staging, { recursive: true })
  const archive = join(staging, 'source.tar')
  await runOrThrow('git', [...git, 'archive', '--output', archive, commit, ...PARTS])
  await runOrThrow('tar', ['-x', '-f', archive, '-C', staging])
  await symlink(join(ROOT, 'node_modules'), join(staging, 'node_modules'))
  // It is built with our packages, and this plugin depends on what their bundler prints.
  await copyFile(join(ROOT, BUNDLER_PLUGIN), join(staging, BUNDLER_PLUGIN))
  // The console is slow to build, and no test opens that of a release.
  await rm(join(staging, 'src', 'console'), { recursive: true, force: true })
  await stripTypes(staging)
  await runOrThrow(process.execPath, [join(staging, 'scripts', 'bundle.mjs')])
  await rename(staging, folder).catch(async (error) => {
    if (!existsSync(entry)) throw error
    await rm(staging, { recursive: true })
  })
  return entry
}

/** The compiler would take several times as long. */
async function stripTypes(root: string): Promise<void> {
  const { transformSync } = await import('rolldown/utils')
  const typescript = { onlyRemoveTypeImports: true, rewriteImportExtensions: 'rewrite' } as const
  for (const name of readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })) {
    if (!/\.[jt]s$/.test(name) || name.endsWith('.test.ts')) continue
    const source = readFileSync(join(root, 'src', name), 'utf8')
    const { code, errors } = transformSync(name, source, { tsconfig: false, typescript })
    assert.deepEqual(errors, [])
    const output = join(root, 'dist', name.replace(/ts$/, 'js'))
    mkdirSync(dirname(output), { recursive: true })
    writeFileSync(output, code)
  }
}

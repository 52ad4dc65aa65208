/**
 * The released binary, built from this repository's history, for mixed-version clusters. It is unavailable without the
 * history, as in an unpacked archive or a shallow clone.
 */
import { existsSync } from 'node:fs'
import { mkdir, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runExecutable, runOrThrow } from '../processes/executables.ts'

export const RELEASED: { readonly commit: string; readonly engineLevel: number } = {
  commit: 'a04a0808',
  /** The highest cluster version that it supports (engine/level.ts). */
  engineLevel: 9,
}

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
/** What its build needs. Its linter configuration is left out, because it must not be nested below ours. */
const PARTS = ['src', 'scripts', 'package.json', 'tsconfig.json']

/** Builds it once and returns its node-main.js for NodeProcess.entry, or null if the commit is not in the history. */
export async function releasedEntry(): Promise<string | null> {
  const folder = join(ROOT, '.tmp', `released-${RELEASED.commit}`)
  const entry = join(folder, 'dist', 'testing', 'processes', 'node-main.js')
  if (existsSync(entry)) return entry
  const git = ['-C', ROOT]
  const known = await runExecutable('git', [...git, 'cat-file', '-e', `${RELEASED.commit}^{commit}`])
  if (known.status !== 0) return null
  // Several test processes may build it at the same time.
  const staging = `${folder}.${process.pid}`
  await rm(staging, { recursive: true, force: true })
  await mkdir(staging, { recursive: true })
  const archive = join(staging, 'source.tar')
  await runOrThrow('git', [...git, 'archive', '--output', archive, RELEASED.commit, ...PARTS])
  await runOrThrow('tar', ['-x', '-f', archive, '-C', staging])
  await symlink(join(ROOT, 'node_modules'), join(staging, 'node_modules'))
  const compiler = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc')
  await runOrThrow(process.execPath, [compiler, '--pretty', 'false', '--noCheck', '--project', staging])
  await runOrThrow(process.execPath, [join(staging, 'scripts', 'bundle.mjs')])
  await rename(staging, folder).catch(async (error) => {
    if (!existsSync(entry)) throw error
    await rm(staging, { recursive: true })
  })
  return entry
}

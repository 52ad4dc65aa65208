/**
 * The program as it was released, built from the history of this repository: for clusters of both versions. Where there
 * is no history (an unpacked archive, a shallow clone) there is none.
 */
import { existsSync } from 'node:fs'
import { mkdir, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runProgram } from '../processes/kvorum.ts'

export const RELEASED: { readonly commit: string; readonly engineLevel: number } = {
  commit: 'a04a0808',
  /** What it can execute (engine/level.ts). */
  engineLevel: 9,
}

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
/** What its build needs; the settings of the linter must not lie below ours. */
const PARTS = ['src', 'scripts', 'package.json', 'tsconfig.json']

/** Its node-main.js, for NodeProcess.entry; null when the history does not have the commit. Built once. */
export async function releasedEntry(): Promise<string | null> {
  const folder = join(ROOT, '.tmp', `released-${RELEASED.commit}`)
  const entry = join(folder, 'dist', 'testing', 'processes', 'node-main.js')
  if (existsSync(entry)) return entry
  const git = ['-C', ROOT]
  const known = await runProgram('git', [...git, 'cat-file', '-e', `${RELEASED.commit}^{commit}`])
  if (known.status !== 0) return null
  const making = `${folder}.new`
  await rm(making, { recursive: true, force: true })
  await mkdir(making, { recursive: true })
  const archive = join(making, 'source.tar')
  await run('git', ...git, 'archive', '--output', archive, RELEASED.commit, ...PARTS)
  await run('tar', '-x', '-f', archive, '-C', making)
  await symlink(join(ROOT, 'node_modules'), join(making, 'node_modules'))
  const compiler = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc')
  await run(process.execPath, compiler, '--pretty', 'false', '--noCheck', '--project', making)
  await run(process.execPath, join(making, 'scripts', 'bundle.mjs'))
  await rm(folder, { recursive: true, force: true })
  await rename(making, folder)
  return entry
}

async function run(program: string, ...args: string[]): Promise<void> {
  const { status, stdout, stderr } = await runProgram(program, args)
  if (status !== 0) throw new Error(`${program} ${args.join(' ')} failed:\n${stdout}${stderr}`)
}

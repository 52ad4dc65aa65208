/**
 * Writes dist/build-date, which health responses report. It is the date of the sources, not of the clock, so builds are
 * reproducible. The file is absent if that date is unknown.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** SOURCE_DATE_EPOCH (reproducible-builds.org), else the commit that is checked out in `root`. */
export function writeBuildDate(root) {
  const file = join(root, 'dist', 'build-date')
  const seconds = process.env.SOURCE_DATE_EPOCH || commitSeconds(root)
  if (/^\d{1,11}$/.test(seconds)) writeFileSync(file, new Date(Number(seconds) * 1000).toISOString())
  else rmSync(file, { force: true })
}

/** '' if `root` is not a repository itself, because an enclosing one has other commits. */
function commitSeconds(root) {
  if (!existsSync(join(root, '.git'))) return ''
  return spawnSync('git', ['log', '-1', '--format=%ct'], { cwd: root, encoding: 'utf8' }).stdout?.trim() ?? ''
}

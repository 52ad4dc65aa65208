/** The directory below which BACKUP DATABASE may write, and the paths that the statement accepts. */
import type { BackupTarget } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'

export interface BackupRoot {
  /** Absolute and normalized. */
  readonly path: string
  /** Opens an existing directory below the root, with the configured encryption key. */
  readonly open: (folder: string, done: Callback<BackupTarget>) => void
}

/** The `parameters` of a backup job. */
export interface BackupParameters {
  /** As the statement gave it. The node that runs the job resolves it against its own root. */
  readonly backup_path: string
}

const PATH_LENGTH = 255
const NAME = /^\w[\w.-]*$/

/** Returns the names of the directories that lead from the root to `path`, or the reason why it is refused. */
export function namesBelow(root: string, path: string): readonly string[] | string {
  if (path === '' || path.length > PATH_LENGTH) return `the path must have 1 to ${PATH_LENGTH} characters`
  const prefix = root.endsWith('/') ? root : `${root}/`
  const whole = path.endsWith('/') ? path : `${path}/`
  if (whole.startsWith('/') && !whole.startsWith(prefix)) return `it is not below the backup root ${root}`
  const relative = whole.startsWith('/') ? whole.slice(prefix.length) : whole.replace(/^\.\//, '')
  const names = relative.split('/').slice(0, -1)
  if (names.includes('..')) return "the path must not contain '..'"
  if (!names.every((name) => NAME.test(name)))
    return "a directory name must consist of letters, digits, '_', '.' and '-', and not begin with '.' or '-'"
  return /\.(tar\.gz|tgz)\/$/i.test(whole) ? 'a backup is a directory; archives are not supported' : names
}

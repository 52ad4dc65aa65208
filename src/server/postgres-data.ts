/**
 * The choice of the data directory in a container that has a volume for PostgreSQL. Our image declares a volume only
 * at /data, which is anonymous unless the user mounts one, and so is lost with the container. A new node therefore
 * prefers PostgreSQL's volume. A node that has data stays with it, wherever an earlier release has put it.
 */
import type { ConfigSources } from './config-sources.ts'

/** The image sets KVORUM_DATA to this, so it does not count as the user's choice. */
export const IMAGE_DATA = '/data'
const POSTGRES_HOME = '/var/lib/postgresql/'
const POSTGRES_DATA = `${POSTGRES_HOME}data`
const BITNAMI_DATA = '/bitnami/postgresql/data'
/** The images of PostgreSQL 18 and later keep their data in VERSION/docker. */
const VERSION_HOME = /^\/var\/lib\/postgresql\/\d+(?=$|\/docker$)/
/** A mount that may be meant for the data, although we do not know where in it. */
const NAMED_FOR_POSTGRES =
  /^\/(?!etc\/|usr\/|(?:var\/)?(?:run|log)\/|docker-entrypoint).*(?:postgres|pgsql|pgdata)/

/** `asked` is PGDATA. `isReplacing` says whether the POSTGRES_* variables apply. */
export function imageDataDirectory(
  asked: string | undefined,
  isReplacing: boolean,
  { readFile, directoryState = () => 'unusable' }: ConfigSources,
  warnings: string[],
): string {
  const mounts = mountsOf(readFile)
  if (mounts === null) return isReplacing ? (asked ?? POSTGRES_DATA) : IMAGE_DATA
  const isOnVolume = (path: string): boolean => mounts.some((mount) => isWithin(path, mount))
  const versioned = mounts.flatMap((mount) => VERSION_HOME.exec(mount) ?? []).map((home) => `${home}/docker`)
  const own = asked === undefined ? [] : [asked]
  // A mount of all of /var is rather a scratch directory of a read-only container.
  const specific = mounts.filter((mount) => !isWithin('/var/lib', mount))
  const volumes = [...own, POSTGRES_DATA, ...versioned, BITNAMI_DATA].filter((path) =>
    specific.some((mount) => isWithin(path, mount)),
  )
  // This is the choice of earlier releases. It must not change, because their data is found by it.
  const earlier = (
    asked === undefined ? [POSTGRES_DATA, ...versioned.filter((path) => mounts.includes(path))] : own
  ).find((path) => isReplacing && (!path.startsWith(POSTGRES_HOME) || isOnVolume(path)))
  const fallback = earlier ?? IMAGE_DATA
  const wanted = isOnVolume(fallback) ? [fallback] : volumes
  const [used, other] = [...new Set([fallback, ...wanted, IMAGE_DATA])].filter(
    (path) => directoryState(path) === 'node',
  )
  const data = used ?? wanted.slice(0, 1).find((path) => directoryState(path) === 'empty') ?? fallback
  const unused = volumes[0] ?? mounts.find((mount) => NAMED_FOR_POSTGRES.test(mount))
  const missed =
    unused ?? (isReplacing && asked !== undefined && asked !== data ? `${asked} (PGDATA)` : undefined)
  if (!isOnVolume(data) && missed !== undefined)
    warnings.push(
      `The data is in ${data}, and not in ${missed}. It is lost with the container unless you have mounted a volume ` +
        'there. To move it, stop the node, copy it to an empty volume that this user can write to, and set KVORUM_DATA',
    )
  else if (other !== undefined)
    warnings.push(`The data is in ${data}, but ${other} has other data, which is not used`)
  return data
}

/** The mount points other than the root and /data. Null if they are unknown. */
function mountsOf(readFile: ConfigSources['readFile']): string[] | null {
  try {
    return Buffer.from(readFile('/proc/self/mountinfo'))
      .toString()
      .split('\n')
      .flatMap((line) => line.split(' ')[4] ?? [])
      .map((path) =>
        path.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8))),
      )
      .filter((path) => path !== '/' && path !== IMAGE_DATA)
  } catch {
    return null
  }
}

function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`)
}

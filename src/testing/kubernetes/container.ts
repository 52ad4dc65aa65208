/**
 * A pod's container, built from plain Linux features: its own network, a read-only root with the pod's volumes, the
 * pod's user and environment, and this build's binary. Requires root.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url))
const PATH = '/programs:/usr/local/bin:/usr/bin:/bin'
/** The image's entry point and its arguments. */
const START = ['node', '/app/bin/kvorum.js', 'start'] as const
const KEPT_OUTPUT = 100_000

/** $1 = an empty directory that becomes the root. The other arguments are named below, followed by the volumes. */
const SETUP = `set -e
root=$1 checkout=$2 node=$3 server=$4 search=$5 host=$6 user=$7; shift 7
mount -t tmpfs tmpfs "$root"
for at in bin sbin lib lib64 usr dev proc; do
  if [ -L "/$at" ]; then cp -P "/$at" "$root/"
  elif [ -e "/$at" ]; then mkdir "$root/$at"; mount --rbind "/$at" "$root/$at"; fi
done
mkdir "$root/etc" "$root/app" "$root/programs"
cp /etc/passwd /etc/group "$root/etc/"
echo 'hosts: files dns' > "$root/etc/nsswitch.conf"
printf '127.0.0.1 localhost\\n::1 localhost\\n%s\\n' "$host" > "$root/etc/hosts"
printf 'nameserver %s\\nsearch %s\\noptions ndots:5\\n' "$server" "$search" > "$root/etc/resolv.conf"
mount --bind -o ro "$checkout" "$root/app"
ln -s /app/bin/kvorum.js "$root/programs/kvorum"
touch "$root/programs/node"; mount --bind "$node" "$root/programs/node"
while [ "$1" != -- ]; do
  mkdir -p "$root$2"; mount --bind "$1" "$root$2"
  [ "$3" = rw ] || mount -o remount,bind,ro "$root$2"
  shift 3
done; shift
mount -o remount,ro "$root"
exec chroot "$root" setpriv --reuid="$user" --regid="$user" --clear-groups --no-new-privs --bounding-set=-all \\
  env --chdir=/data -i "$@"`

export interface Volume {
  readonly folder: string
  readonly at: string
  readonly isReadOnly: boolean
}

export interface ContainerOptions {
  readonly name: string
  /** The command prefix that runs an executable in the pod's network. */
  readonly prefix: readonly string[]
  readonly ip: string
  /** An empty directory. */
  readonly root: string
  readonly user: number
  readonly volumes: readonly Volume[]
  readonly env: Readonly<Record<string, string>>
  /** Overrides the image's command. */
  readonly command?: readonly string[] | undefined
  readonly dns: { readonly server: string; readonly search: string }
}

export class Container {
  readonly ended: Promise<void>
  output = ''
  hasEnded = false
  readonly #child: ChildProcess

  constructor({ name, prefix, ip, root, user, volumes, env, dns, command = START }: ContainerOptions) {
    mkdirSync(root, { recursive: true })
    const environment = { ...env, PATH, HOME: '/tmp', HOSTNAME: name }
    const [executable = '', ...words] = [
      ...prefix,
      ...['bash', '-c', SETUP, name, root, CHECKOUT, process.execPath, dns.server, dns.search],
      ...[`${ip} ${name}`, String(user)],
      ...volumes.flatMap(({ folder, at, isReadOnly }) => [folder, at, isReadOnly ? 'ro' : 'rw']),
      '--',
      ...Object.entries(environment).map(([variable, value]) => `${variable}=${value}`),
      ...command,
    ]
    this.#child = spawn(executable, words, { stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.setEncoding('utf8')
      stream?.on('data', (text: string) => {
        this.output = (this.output + text).slice(-KEPT_OUTPUT)
      })
    }
    this.ended = new Promise((resolve) => {
      this.#child.once('close', () => {
        this.hasEnded = true
        resolve()
      })
    })
  }

  /** Every setup step execs the next one, so this is the pid of the node itself. */
  get pid(): number {
    return this.#child.pid ?? 0
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }
}

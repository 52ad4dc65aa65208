/**
 * PID namespaces, which give a node the process ids that it would have in a container, on top of its host's network.
 * For the `prefix` of a NodeProcess. Requires Linux and root.
 */
import type { NodeHost } from './cluster.ts'

/** The namespace ends when the outer process is killed or the test exits, because process 1 cannot kill itself. */
const ENTER = ['setpriv', '--pdeathsig', 'KILL', 'unshare', '--fork', '--kill-child', '--pid', '--mount-proc']

/** The node is process 1. */
export function inContainer({ host, prefix }: NodeHost): NodeHost {
  return { host, prefix: [...prefix, ...ENTER] }
}

/** The node is process 3, and process 2 is unrelated to it. */
export function asThirdProcess({ host, prefix }: NodeHost): NodeHost {
  return { host, prefix: [...prefix, ...ENTER, 'sh', '-c', 'sleep 1000 & "$@" & wait $!', 'sh'] }
}

/** The node is process 2. */
export function asSecondProcess({ host, prefix }: NodeHost): NodeHost {
  return { host, prefix: [...prefix, ...ENTER, 'sh', '-c', '"$@" & wait $!', 'sh'] }
}

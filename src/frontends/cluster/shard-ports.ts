/** The Redis Cluster ports (M17): one for each shard. A new node learns the number of shards only at bootstrap. */

import { formatHostPort, parseHostPort } from '../../lib/host-port.ts'
import type { FrontendContext } from '../context.ts'
import type { Listener, PortService } from '../listener.ts'
import type { FrontendOptions } from '../settings/config.ts'

/** Makes a listener that closes with the others. */
type AddListener = (service: PortService) => Listener

/** Opens the ports now if the node belongs to a cluster, and otherwise once it does. */
export async function openShardPorts(
  frontend: FrontendContext,
  { onListenFailure }: FrontendOptions,
  add: AddListener,
): Promise<void> {
  const { executor, config } = frontend
  const first = config.redisClusterPort
  if (first === null) return
  const opened = new Promise<void>((resolve) => executor.whenStarted(resolve)).then(() =>
    listen(frontend, first, add),
  )
  if (executor.shardCount > 0) await opened
  else void opened.catch(onListenFailure)
}

async function listen(frontend: FrontendContext, first: number, add: AddListener): Promise<void> {
  const { executor, config, commands, log } = frontend
  if (executor.shardCount === 0)
    return log('warn', '--redis-cluster-port is ignored, because the cluster was created without --shards', {
      event: 'redis_cluster_port_ignored',
    })
  const host = parseHostPort(config.advertiseRedis)?.host ?? config.host
  // The topology needs the address before the first client arrives.
  executor.setRedisClusterAddress(config.advertiseRedisCluster || formatHostPort(host, first))
  const ports: number[] = []
  for (let shard = 1; shard <= executor.shardCount && !frontend.isClosing; shard++) {
    const listener = add({ commands, shard, takeHttp: null })
    // M18: subscribers and tracking clients would otherwise wait for messages that no longer come.
    const stop = executor.shardMap.onChange((changed, state) => {
      if (changed === shard && state === 'absent') listener.finish()
    })
    frontend.stopHooks.push(stop)
    ports.push(await listener.listen(config.host, first + shard - 1))
  }
  frontend.redisClusterPorts = ports
  log('info', 'Listening for Redis Cluster clients. Their keyspace is separate from that of the Redis port', {
    event: 'redis_cluster_listening',
    firstPort: first,
    lastPort: first + ports.length - 1,
  })
}

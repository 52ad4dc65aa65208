/** Catalog of the Redis Cluster clients that tests run, unmodified, on a real Redis Cluster and on Kvorum. */
import { type Application, findApplication, nodeScript, PROGRAMS, ROOT } from './applications.ts'

function libraries(script: string, pythonScript: string): Application[] {
  return [
    ...['ioredis5', 'ioredis6', 'redis5', 'redis6'].map((name) => ({
      name,
      needs: `${ROOT}node_modules/${name}`,
      ...nodeScript(script, name),
    })),
    { ...findApplication('rq'), name: 'redis-py', args: [`${PROGRAMS}${pythonScript}`] },
  ]
}

export const CLUSTER_PROGRAMS: readonly Application[] = [
  { name: 'redis-tools', needs: '/usr/bin/redis-benchmark', ...nodeScript('cluster-tools.mjs') },
  ...libraries('cluster-uses.mjs', 'cluster_uses.py'),
  findApplication('bullmq'),
]

/** They follow the protocol of client-writer.ts. */
export const CLUSTER_WRITERS: readonly Application[] = libraries('cluster-writer.mjs', 'cluster_writer.py')

/**
 * Benchmark runner (`npm run bench`). The module of each benchmark describes what it measures.
 *
 *   npm run bench                       Redis commands, compared with redis-server (bench/commands-bench.ts)
 *   npm run bench -- --turns OTHER      interleaved with another build, or `redis` with replicas (interleaved-bench.ts)
 *   npm run bench -- --distance         round trips between nodes, and a transaction at 1 and 10 ms (distance-bench.ts)
 *   npm run bench -- --growth           1, 10 and 30 million keys (growth-bench.ts)
 *   npm run bench -- --caches           data ten times the cache size, against data that fits (caches-bench.ts)
 *   npm run bench -- --eviction         hit rates against redis-server, SET at the limit, the disk (eviction-bench.ts)
 *   npm run bench -- --collections      lists, sets, hashes, sorted sets, against redis-server (collections-bench.ts)
 *   npm run bench -- --waiting          1 000 workers blocked on an empty queue (blocking-bench.ts)
 *   npm run bench -- --bullmq           BullMQ jobs, compared with redis-server (bullmq-bench.ts)
 *   npm run bench -- --http             the HTTP API, compared with etcd (http-bench.ts)
 *   npm run bench -- --client           the package's client, including failover (client-bench.ts)
 *   npm run bench -- --embedded         the start of an embedded server (embedded-bench.ts)
 *   npm run bench -- --files            uploads and downloads of files (files-bench.ts)
 *   npm run bench -- --sql              SQL, compared with PostgreSQL (sql-bench.ts)
 *   npm run bench -- --pgbench          the PostgreSQL port, compared with PostgreSQL (pgbench-bench.ts)
 *   npm run bench -- --tpcb             pgbench's TPC-B, compared with PostgreSQL and its standby (tpcb-bench.ts)
 *   npm run bench -- --routines         triggers and a PL/pgSQL loop, compared with PostgreSQL (routines-bench.ts)
 *   npm run bench -- --replication      published tables, and a slot that is far behind (replication-bench.ts)
 *   npm run bench -- --grants           point statements through a grant and a policy, against root's (grants-bench.ts)
 *   npm run bench -- --ddl              schema changes among 250 tables, compared with PostgreSQL (ddl-bench.ts)
 *   npm run bench -- --changes          commits of 4,000 to 20,000 rows on three nodes (changes-bench.ts)
 *   npm run bench -- --large            bulk work on a million rows, against PostgreSQL (large-bench.ts)
 *   npm run bench -- --migrations       a load, new constraints and indexes, against PostgreSQL (migrations-bench.ts)
 *   npm run bench -- --copy             COPY of five million rows, compared with PostgreSQL (copy-bench.ts)
 *   npm run bench -- --scans            only the three queries of --sql over a million rows
 *   npm run bench -- --spill            a sort, a grouping and a join of 1 GB, or --megabytes N (spill-bench.ts)
 *   npm run bench -- --tpch             22 queries derived from TPC-H, compared with PostgreSQL (tpch/tpch-bench.ts)
 *   npm run bench -- --app              the statements of ORMs and queues, compared with PostgreSQL (app/app-bench.ts)
 *   npm run bench -- --transactions     applications' write transactions, against PostgreSQL (app/transaction-bench.ts)
 *   npm run bench -- --vectors          exact vector search, compared with pgvector (vector-bench.ts)
 *   npm run bench -- --embeddings FILE  vector indexes, compared with pgvector's (vector-index-bench.ts)
 *   npm run bench -- --search           GIN indexes on 200,000 documents, against PostgreSQL (search/search-bench.ts)
 *   npm run bench -- --live             live queries (live-bench.ts)
 *   npm run bench -- --live-policies    5,000 subscribers of a chat, with and without a policy (live-policies-bench.ts)
 *   npm run bench -- --shards           a USER table with and without shards, failover, idle shards (shards-bench.ts)
 *   npm run bench -- --scale-out        six shards on three nodes and on six, and tunnels (scale-out-bench.ts)
 *   npm run bench -- --redis-cluster    SET on three shards, against Redis Cluster with WAIT 1 (redis-cluster-bench.ts)
 *   npm run bench -- --backup           writes during backups (backup-bench.ts)
 *   npm run bench -- --restore          a restore of ten million keys (restore-bench.ts)
 *
 * All take --quick (a short, rough run) and --json FILE. --turns may be repeated. It, --caches, --http, --sql, --scans,
 * --pgbench, --copy, --vectors, --bullmq and the default take --rounds N. --growth takes --folder DIR, where the data
 * is kept, and --minutes N, after which the next run resumes. --collections takes --members N,N…, --types
 * list,set,hash,zset and --seconds N, the length of one run.
 * --tpch takes --rounds N, --scale S,S…, --queries N,N… and --folder DIR, where the loaded data is kept for the next
 * run. --tpcb takes --rounds N, --scale N and --protocol simple|extended|prepared.
 * --app takes --rounds N, --seconds N, --folder DIR, --queries PREFIX,PREFIX…, --schema FILE and --statements FILE.
 * --transactions takes --rounds N, --seconds N, --nodes 1|3 and --queries checkout,orm,mastodon,gitea,job,cascade. It
 * and --bullmq take --turns OTHER to add another build.
 * --distance takes --rounds N and --turns OTHER.
 * --eviction takes --rounds N and --queries lru,lfu,rate,disk.
 * --search takes --rounds N and --folder DIR.
 * --shards and --routines take --rounds N, and --turns OTHER to add another build without shards or triggers.
 * --routines splits each round into three of one second.
 * --ddl takes --rounds N, --turns OTHER and --queries WORD,WORD…, which selects cases by name.
 * --large and --migrations take --rounds N or --once (one run without a warm-up), --rows N, --nodes 1|3, --memory SIZE,
 * --turns OTHER and --queries ID,ID…. The cases of --large are index,text,update,insert,delete,all,copy,load,3000,5000,
 * 15000,wide. Those of --migrations are load,json,fk,fk-indexed,check,not-null,index,text,unique,concurrently,
 * index-block,fk-block,gin. Its servers have default settings, unless --cached gives both a cache that holds the table
 * and turns off PostgreSQL's parallel workers.
 * --redis-cluster, --scale-out, --changes, --replication and --grants take --rounds N.
 */

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { appBench } from './bench/app/app-bench.ts'
import { transactionBench } from './bench/app/transaction-bench.ts'
import { backupBench } from './bench/backup-bench.ts'
import { blockingBench } from './bench/blocking-bench.ts'
import { bullmqBench } from './bench/bullmq-bench.ts'
import { cachesBench } from './bench/caches-bench.ts'
import { changesBench } from './bench/changes-bench.ts'
import { clientBench } from './bench/client-bench.ts'
import { collectionsBench } from './bench/collections-bench.ts'
import { commandsBench } from './bench/commands-bench.ts'
import { copyBench } from './bench/copy-bench.ts'
import { ddlBench } from './bench/ddl-bench.ts'
import { distanceBench } from './bench/distance-bench.ts'
import { embeddedBench } from './bench/embedded-bench.ts'
import { evictionBench } from './bench/eviction-bench.ts'
import { filesBench } from './bench/files-bench.ts'
import { grantsBench } from './bench/grants-bench.ts'
import { growthBench } from './bench/growth-bench.ts'
import { httpBench } from './bench/http-bench.ts'
import { interleavedBench } from './bench/interleaved-bench.ts'
import { largeBench } from './bench/large-bench.ts'
import { liveBench } from './bench/live-bench.ts'
import { livePoliciesBench } from './bench/live-policies-bench.ts'
import { migrationsBench } from './bench/migrations-bench.ts'
import { pgbenchBench } from './bench/pgbench-bench.ts'
import { redisClusterBench } from './bench/redis-cluster-bench.ts'
import { replicationBench } from './bench/replication-bench.ts'
import { restoreBench } from './bench/restore-bench.ts'
import { routinesBench } from './bench/routines-bench.ts'
import { scaleOutBench } from './bench/scale-out-bench.ts'
import { searchBench } from './bench/search/search-bench.ts'
import { shardsBench } from './bench/shards-bench.ts'
import { spillBench } from './bench/spill-bench.ts'
import { scanBench, sqlBench } from './bench/sql-bench.ts'
import { tpcbBench } from './bench/tpcb-bench.ts'
import { tpchBench } from './bench/tpch/tpch-bench.ts'
import { vectorBench } from './bench/vector-bench.ts'
import { vectorIndexBench } from './bench/vector-index-bench.ts'

const MILLION = 1_000_000

const { values } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    json: { type: 'string', default: '' },
    turns: { type: 'string', multiple: true, default: [] },
    rounds: { type: 'string' },
    distance: { type: 'boolean', default: false },
    growth: { type: 'boolean', default: false },
    folder: { type: 'string', default: '' },
    minutes: { type: 'string', default: '600' },
    caches: { type: 'boolean', default: false },
    eviction: { type: 'boolean', default: false },
    collections: { type: 'boolean', default: false },
    members: { type: 'string', default: '1000,1000000' },
    seconds: { type: 'string' },
    types: { type: 'string', default: '' },
    waiting: { type: 'boolean', default: false },
    bullmq: { type: 'boolean', default: false },
    http: { type: 'boolean', default: false },
    client: { type: 'boolean', default: false },
    embedded: { type: 'boolean', default: false },
    files: { type: 'boolean', default: false },
    sql: { type: 'boolean', default: false },
    pgbench: { type: 'boolean', default: false },
    replication: { type: 'boolean', default: false },
    grants: { type: 'boolean', default: false },
    routines: { type: 'boolean', default: false },
    ddl: { type: 'boolean', default: false },
    changes: { type: 'boolean', default: false },
    large: { type: 'boolean', default: false },
    migrations: { type: 'boolean', default: false },
    cached: { type: 'boolean', default: false },
    once: { type: 'boolean', default: false },
    rows: { type: 'string' },
    nodes: { type: 'string' },
    memory: { type: 'string' },
    copy: { type: 'boolean', default: false },
    vectors: { type: 'boolean', default: false },
    embeddings: { type: 'string' },
    search: { type: 'boolean', default: false },
    tpcb: { type: 'boolean', default: false },
    protocol: { type: 'string', default: 'simple' },
    scans: { type: 'boolean', default: false },
    spill: { type: 'boolean', default: false },
    megabytes: { type: 'string' },
    tpch: { type: 'boolean', default: false },
    app: { type: 'boolean', default: false },
    transactions: { type: 'boolean', default: false },
    schema: { type: 'string' },
    statements: { type: 'string' },
    scale: { type: 'string' },
    queries: { type: 'string' },
    live: { type: 'boolean', default: false },
    'live-policies': { type: 'boolean', default: false },
    shards: { type: 'boolean', default: false },
    'scale-out': { type: 'boolean', default: false },
    'redis-cluster': { type: 'boolean', default: false },
    backup: { type: 'boolean', default: false },
    restore: { type: 'boolean', default: false },
  },
})

function positive(
  name: 'rounds' | 'minutes' | 'seconds' | 'megabytes' | 'rows' | 'nodes',
  fallback = 1,
): number {
  const number = Number(values[name] ?? fallback)
  assert.ok(number > 0, `--${name} requires a number above 0`)
  return number
}

function applicationBench(rounds: number, share: number): Promise<readonly object[]> {
  const { schema, statements, folder, quick, turns } = values
  const queries = values.queries?.split(',')
  if (values.app) {
    const ms = 1_000 * positive('seconds', 0.25) * share
    return appBench({ schema, statements, queries, rounds, ms, folder }, console.log)
  }
  const [nodes, seconds] = [positive('nodes'), positive('seconds', quick ? 1 : 2)]
  return transactionBench({ nodes, other: turns[0], queries, rounds, seconds, share }, console.log)
}

const { embeddings } = values

function bench(): Promise<readonly object[]> {
  const { quick, turns, growth, folder, caches, collections, waiting, http, sql, live, backup, restore } =
    values
  const print = console.log
  const seconds = quick ? 1 : 3
  const share = quick ? 0.1 : 1
  const queries = values.queries?.split(',')
  const [rounds, minutes] = [positive('rounds', values.transactions ? 3 : 5), positive('minutes')]
  if (values.shards) return shardsBench({ others: turns, rounds, ms: quick ? 300 : 2_000 }, share, print)
  if (values['redis-cluster']) return redisClusterBench(rounds, quick ? 300 : 2_000, print)
  if (values['scale-out']) return scaleOutBench(rounds, share, print)
  if (values.distance) return distanceBench({ rounds, seconds: quick ? 1 : 2, share, other: turns[0] }, print)
  if (values.eviction) return evictionBench({ rounds, share, parts: values.queries?.split(',') }, print)
  if (values.changes) return changesBench(rounds, print)
  if (values.large || values.migrations) {
    const [rows, nodes] = [positive('rows', MILLION * share), positive('nodes')]
    const options = { rounds, isOnce: values.once, rows, nodes, queries, other: turns[0] }
    return values.large
      ? largeBench({ ...options, memory: values.memory ?? '512mb' }, print)
      : migrationsBench({ ...options, memory: values.memory ?? '0', isCached: values.cached }, print)
  }
  if (values.replication) return replicationBench(rounds, print)
  if (values.grants) return grantsBench(rounds, print)
  if (values.routines) return routinesBench({ other: turns[0], rounds: rounds * seconds, seconds: 1 }, print)
  if (values.ddl) return ddlBench({ rounds, partitions: 1_000 * share, queries, other: turns[0] }, print)
  if (values.app || values.transactions) return applicationBench(rounds, share)
  if (values.bullmq) return bullmqBench({ rounds, jobs: 5_000 * share, other: turns[0] }, print)
  if (turns.length > 0) return interleavedBench({ others: turns, rounds, ms: quick ? 300 : 1_000 }, print)
  if (growth) {
    const steps = (quick ? [0.1, 0.3] : [1, 10, 30]).map((millions) => millions * MILLION)
    return growthBench({ steps, ms: 10_000 * share, folder, minutes }, print)
  }
  if (caches) return cachesBench(rounds, 8_000 * share, print)
  if (collections) {
    const types = values.types.split(',').filter((name) => name !== '')
    const sizes = values.members.split(',').map(Number)
    return collectionsBench({ sizes, types, ms: 1_000 * positive('seconds') * share }, print)
  }
  if (waiting) return blockingBench(1_000, 15_000 * share, print)
  if (http) return httpBench(rounds, 15_000 * share, print)
  if (values.client) return clientBench(1_000 * share, print)
  if (values.embedded) return embeddedBench(quick ? 1 : rounds, print)
  if (values.files) return filesBench(quick ? 2 : 20, print)
  const sqlOptions = { rounds, statements: 12_800 * share, rows: MILLION * share }
  if (sql) return sqlBench(sqlOptions, print)
  if (values.tpcb) {
    const scale = Number(values.scale ?? (quick ? 1 : 10))
    return tpcbBench({ rounds, seconds, scale, protocol: values.protocol }, print)
  }
  if (values.pgbench) return pgbenchBench({ rounds, seconds }, print)
  if (values.copy) return copyBench({ rounds, rows: 5 * MILLION * share }, print)
  if (values.vectors) return vectorBench({ rounds, rows: 100_000 * share }, print)
  if (embeddings) return vectorIndexBench({ embeddings, rounds, rows: 200_000 * share }, print)
  if (values.search) return searchBench({ rounds, rows: quick ? 10_000 : 200_000, folder }, print)
  if (values.scans) return scanBench(sqlOptions, print)
  if (values.spill) return spillBench(positive('megabytes', quick ? 50 : 1_000), print)
  if (values.tpch) {
    const scales = (values.scale ?? (quick ? '0.01' : '0.1')).split(',').map(Number)
    return tpchBench({ scales, queries: values.queries?.split(',').map(Number), rounds, folder }, print)
  }
  if (values['live-policies']) return livePoliciesBench(share, rounds, print)
  if (live) return liveBench(2_000 * share, print)
  if (backup) return backupBench(500_000 * share, 200_000 * share, print)
  if (restore) return restoreBench(quick ? 100_000 : 10 * MILLION, print)
  return commandsBench(rounds, share, print)
}

const rows = await bench()
if (values.json !== '') writeFileSync(values.json, `${JSON.stringify(rows, null, 2)}\n`)

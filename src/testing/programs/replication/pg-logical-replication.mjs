/** pg-logical-replication. ../postgres/stream-readers.ts describes the steps. */
import { createRequire } from 'node:module'

const library = createRequire(new URL('../../../../.tmp/programs/replication/package.json', import.meta.url))
const { Client } = library('pg')
const { LogicalReplicationService, PgoutputPlugin } = library('pg-logical-replication')
const config = { connectionString: process.env.DATABASE_URL }

const client = new Client(config)
await client.connect()
await client.query("SELECT pg_create_logical_replication_slot('reader', 'pgoutput')")
await client.end()

const service = new LogicalReplicationService(config)
let hasLast = false
service.on('start', () => console.log('streaming'))
service.on('data', (_lsn, message) => {
  if (message.tag === 'commit' && hasLast) setImmediate(() => service.stop())
  if (message.tag !== 'insert') return
  console.log(message.new.note)
  hasLast = message.new.note === 'last'
})
await service.subscribe(new PgoutputPlugin({ protoVersion: 1, publicationNames: ['notes'] }), 'reader')

/** PowerDNS with its own schema: a signed zone, managed through its API and queried with dig. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import {
  database,
  databaseName,
  failoverStep,
  httpClient,
  installed,
  PASSWORD,
  port,
  psql,
  serve,
} from './service.mjs'
import { finish, step, tool } from './steps.mjs'

/** Without caches, every query reaches the database. The empty settings turn off update checks and notifications. */
const CONFIG = `launch=gpgsql
gpgsql-host=${database.hostname}
gpgsql-port=${database.port}
gpgsql-dbname=${databaseName}
gpgsql-user=${database.username}
gpgsql-password=${database.password}
gpgsql-dnssec=yes
local-address=127.0.0.1:${port + 1}
socket-dir=.
api=yes
api-key=${PASSWORD}
webserver-address=127.0.0.1
webserver-port=${port}
cache-ttl=0
query-cache-ttl=0
negquery-cache-ttl=0
zone-metadata-cache-ttl=0
dnssec-key-cache-ttl=0
security-poll-suffix=
only-notify=
`
const api = httpClient('/api/v1/servers/localhost', { 'x-api-key': PASSWORD })
const dig = (query) => tool(`dig @127.0.0.1 -p ${port + 1} +tries=1 +time=30 ${query}`)
const pdnsutil = (words) => tool(`pdnsutil --config-dir=. ${words}`)

async function addRecord(label) {
  const name = `${label}.shop.test.`
  const rrset = { name, type: 'TXT', ttl: 60, changetype: 'REPLACE', records: [{ content: `"${label}"` }] }
  await api('PATCH /zones/shop.test.', { rrsets: [rrset] })
  assert.equal(dig(`+short ${name} TXT`), `"${label}"\n`)
}

await step('load the schema and start', async () => {
  psql(readFileSync(`${installed}/schema/schema.pgsql.sql`, 'utf8'))
  writeFileSync('pdns.conf', CONFIG)
  await serve(['/usr/sbin/pdns_server', '--config-dir=.'])
})

await step('create a signed zone', async () => {
  await api('POST /zones', { name: 'shop.test.', kind: 'Native', nameservers: ['ns.test.'], dnssec: true })
  for (const label of ['cup', 'tea', 'jug', 'pot']) await addRecord(label)
  assert.match(dig('+dnssec tea.shop.test TXT'), /RRSIG\s+TXT/)
})

await step('prove that a name is missing', () => {
  assert.match(dig('+dnssec mug.shop.test'), /NXDOMAIN.*\njug\.shop\.test\.\s+\d+\s+IN\s+NSEC\s+pot\./s)
  assert.match(dig('+dnssec urn.shop.test'), /NXDOMAIN.*\ntea\.shop\.test\.\s+\d+\s+IN\s+NSEC\s+shop\./s)
  pdnsutil('set-nsec3 shop.test')
  pdnsutil('rectify-zone shop.test')
  assert.match(dig('+dnssec mug.shop.test'), /NXDOMAIN.*IN\s+NSEC3/s)
})

// Concurrent changes of one zone would each insert a new SOA record.
await failoverStep({ request: addRecord, stored: "SELECT split_part(name, '.', 1) FROM records", clients: 1 })

await step('transfer, search, check and delete the zone', async () => {
  assert.match(dig('shop.test AXFR'), /"load0".*XFR size/s)
  assert.equal((await api('GET /search-data?q=JUG*')).length, 1)
  assert.match(pdnsutil('check-zone shop.test'), / 0 errors/)
  await api('DELETE /zones/shop.test.')
  assert.deepEqual(psql('TABLE records'), [])
})

finish()

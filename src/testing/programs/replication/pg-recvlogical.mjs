/** pg_recvlogical. ../postgres/stream-readers.ts describes the steps. */
import { execFileSync, spawn } from 'node:child_process'

const slot = ['--dbname', process.env.DATABASE_URL, '--slot', 'reader']
execFileSync('pg_recvlogical', [...slot, '--create-slot', '--plugin', 'pgoutput'])
const options = ['-o', 'proto_version=1', '-o', 'publication_names=notes', '-s', '1', '-F', '1']
const child = spawn('pg_recvlogical', [
  ...slot,
  '--start',
  '--no-loop',
  '--verbose',
  '--file',
  '-',
  ...options,
])
console.log('streaming')

/** An Insert message with one column, and the line break that the program adds. */
const INSERT = /I.{4}N\0.t\0{3}.([^\n]*)\n/gs
let [bytes, printed, log] = ['', 0, '']
let hasLast = false
child.stdout.setEncoding('latin1').on('data', (chunk) => {
  bytes += chunk
  for (const [, text] of [...bytes.matchAll(INSERT)].slice(printed)) {
    console.log(Buffer.from(text, 'latin1').toString())
    printed++
    hasLast = text === 'last'
  }
})
child.stderr.on('data', (chunk) => {
  log += chunk
  if (hasLast && /write up to (\S+), flush to \1 /.test(chunk)) child.kill('SIGINT')
})
child.on('close', (status) => {
  if (status !== 0 || !hasLast) throw new Error(log)
})

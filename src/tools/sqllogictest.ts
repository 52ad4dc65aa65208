/**
 * sqllogictest command (`npm run tool -- sqllogictest DIRECTORY [--only WORD] [--causes N] [--failures]`): runs the
 * files in a directory (.test or .slt, optionally gzipped) as 'postgresql' through the HTTP API of a fresh node. It
 * prints how many of the records passed and why the others failed, and exits with status 1 if too few passed.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { withCluster } from '../testing/processes/cluster.ts'
import { readRecords } from '../testing/sql/records.ts'
import {
  causesOf,
  type FileOutcomes,
  failuresOf,
  markdownOf,
  missedTargets,
  rowOfFile,
  TARGETS,
} from '../testing/sql/report.ts'
import { runRecords } from '../testing/sql/run-records.ts'
import { SqlHttp } from '../testing/sql/sql-http.ts'

const FILE = /\.(test|slt)(\.gz)?$/

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: '' },
    causes: { type: 'string', default: '20' },
    failures: { type: 'boolean' },
  },
})
const [folder] = positionals
if (folder === undefined) {
  console.error('usage: npm run tool -- sqllogictest DIRECTORY [--only WORD] [--causes N] [--failures]')
  process.exit(2)
}

function textOf(path: string): string {
  const bytes = readFileSync(path)
  return (path.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString()
}

const all = readdirSync(folder)
  .filter((name) => FILE.test(name))
  .sort()
/** Resolves the file that `include` names. Directory names may have been folded into the file names. */
const included = (name: string) => all.find((one) => one.endsWith(basename(name))) ?? name
const parts = new Set(
  all.flatMap((name) =>
    [...textOf(join(folder, name)).matchAll(/^include\s+(\S+)/gm)].map(([, other = '']) => included(other)),
  ),
)
const names = all.filter((name) => name.includes(values.only) && !parts.has(name))
const files: FileOutcomes[] = []
await withCluster({ size: 1 }, async (cluster) => {
  const http = new SqlHttp(cluster.node(0).options.httpPort)
  for (const [index, name] of names.entries()) {
    const include = (name: string) => textOf(join(folder, included(name)))
    const file = readRecords(textOf(join(folder, name)), name.includes('.slt'), 'postgresql', include)
    const namespace = `file${index}`
    const made = await http.ask(`CREATE SCHEMA ${namespace}`, 'default')
    if (made.kind === 'error') throw new Error(made.message)
    const beganMs = performance.now()
    const outcomes = await runRecords(file, (sql) => http.ask(sql, namespace))
    await http.ask(`DROP SCHEMA ${namespace} CASCADE`, 'default')
    const found = { name: name.replace(FILE, ''), skipped: file.skipped, outcomes }
    files.push(found)
    const seconds = ((performance.now() - beganMs) / 1000).toFixed(1)
    process.stderr.write(`${index + 1} of ${names.length} ${rowOfFile(found)} ${seconds} s\n`)
  }
  http.close()
})
console.log(`${markdownOf(files)}\n`)
console.log(`Failures by cause:\n${causesOf(files, Number(values.causes)) || 'none'}\n`)
if (values.failures === true) {
  for (const { name, outcomes } of files) {
    for (const { record, problem } of failuresOf(outcomes))
      console.log(`${name}:${record.line}: ${record.sql}\n${problem}\n`)
  }
}
const missed = missedTargets(files)
const met = `The targets are met: ${TARGETS.total}% of all records, and ${TARGETS.file}% in each file.`
console.log(missed.join('\n') || met)
if (missed.length > 0) process.exitCode = 1

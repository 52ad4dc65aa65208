/**
 * File benchmark (`npm run bench -- --files`): the throughput of uploads and downloads through one node, and meanwhile
 * that node's memory and the latency of small writes to it.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { get, type IncomingMessage } from 'node:http'
import { limits } from '../../protocol/limits.ts'
import { type FileRef, parseFileRef } from '../../sql/types/file-ref.ts'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { FORM_HEADERS, formOf } from '../../testing/clients/multipart-form.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { machineInfo, memoryBytes } from '../../testing/processes/statistics.ts'
import { pause } from '../../testing/processes/wait.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const MiB = 1024 * 1024
const WRITE_EVERY_MS = 10
const SLOW_READER_PAUSE_MS = 5_000

export interface FilesRow {
  readonly load: string
  readonly mibPerSecond: number
  readonly peakMib: number
  readonly writeMedianMs: number
  readonly writeP99Ms: number
  readonly load1: number
}

export function filesBench(clients: number, print: Print): Promise<FilesRow[]> {
  return withCluster({}, async (cluster) => {
    const node = await cluster.leader()
    const port = node.options.httpPort
    const sql = 'CREATE TABLE docs (id BIGINT AUTO_INCREMENT PRIMARY KEY, att FILE)'
    await httpRequest(port, '/v1/api/sql', { method: 'POST', body: { sql } })
    const body = formOf(
      ['sql', 'INSERT INTO docs (att) VALUES (FILE("a")) RETURNING att'],
      ['file:a', randomBytes(limits.uploadedFileBytes)],
    )
    const files: FileRef[] = []
    const upload = async (): Promise<void> => {
      const answer = await httpRequest(port, '/v1/api/sql', { method: 'POST', headers: FORM_HEADERS, body })
      assert.equal(answer.status, 200, answer.text)
      files.push(parseFileRef(answer.json<{ results: [{ rows: [[string]] }] }>().results[0].rows[0][0]))
    }
    const rows = [
      await measure(node, 'idle', () => pause(2_000).then(() => 0)),
      await measure(node, '1 upload', () => atOnce(1, upload)),
      await measure(node, `${clients} uploads`, () => atOnce(clients, upload)),
      await measure(node, `${clients} downloads`, () =>
        atOnce(clients, (at) => download(port, files[at] as FileRef, 0)),
      ),
      await measure(node, `${clients} downloads whose readers pause for 5 s`, () =>
        atOnce(clients, (at) => download(port, files[at] as FileRef, SLOW_READER_PAUSE_MS)),
      ),
    ]
    const cells = rows.map((row) => [
      row.load,
      ...[row.mibPerSecond, row.peakMib].map(withCommas),
      ...[row.writeMedianMs, row.writeP99Ms, row.load1].map((figure) => figure.toFixed(1)),
    ])
    printTable(['Clients', 'MiB/s', 'Peak RSS, MiB', 'SET p50, ms', 'SET p99, ms', 'Load'], cells, print)
    return rows
  })
}

/** Returns the number of files that were transferred. */
async function atOnce(count: number, transfer: (at: number) => Promise<void>): Promise<number> {
  return (await Promise.all(Array.from({ length: count }, (_, at) => transfer(at)))).length
}

async function download(port: number, { sub, id, size }: FileRef, pauseMs: number): Promise<void> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(`http://127.0.0.1:${port}/v1/files/default/docs/${sub}/${id}`, resolve).on('error', reject)
  })
  await pause(pauseMs)
  // Hashing the content would stall this process, which also times the writes.
  let received = 0
  for await (const chunk of response) received += chunk.length
  assert.equal(received, size)
}

async function measure(node: NodeProcess, load: string, run: () => Promise<number>): Promise<FilesRow> {
  const latencies: number[] = []
  let [peak, isOver] = [0, false]
  const writing = node.withConnection(async (connection) => {
    while (!isOver) {
      const sinceMs = performance.now()
      await connection.command('SET', 'key', 'value')
      latencies.push(performance.now() - sinceMs)
      peak = Math.max(peak, memoryBytes(node.pid, 'VmRSS'))
      await pause(WRITE_EVERY_MS)
    }
  })
  const startMs = performance.now()
  const files = await run().finally(() => {
    isOver = true
  })
  const seconds = (performance.now() - startMs) / 1_000
  await writing
  latencies.sort((a, b) => a - b)
  const quantile = (share: number): number => latencies[Math.floor(share * latencies.length)] as number
  return {
    load,
    mibPerSecond: (files * limits.uploadedFileBytes) / MiB / seconds,
    peakMib: peak / MiB,
    writeMedianMs: quantile(0.5),
    writeP99Ms: quantile(0.99),
    load1: machineInfo().load1,
  }
}

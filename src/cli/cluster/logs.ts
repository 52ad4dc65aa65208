/** Implementation of `kvorum cluster logs`: tails one node's log, or all logs merged by time. */
import { type FSWatcher, openSync, readFileSync, readSync, statSync, watch } from 'node:fs'
import { parseJsonObject } from '../../lib/json.ts'
import { prettyLine } from '../../lib/pretty-log.ts'
import { type ClusterLayout, type LocalNode, logFile } from '../../remote/cluster-layout.ts'
import { printResult } from '../exit.ts'
import { isJsonOutput } from '../output/json.ts'
import { terminalText } from '../output/terminal.ts'

export interface LogRequest {
  readonly nodes: readonly LocalNode[]
  /** Number of existing lines to show. */
  readonly lines: number
  readonly follow: boolean
}

/** Prints the logs. With `follow`, it runs until the process is interrupted. */
export async function showLogs(layout: ClusterLayout, request: LogRequest): Promise<void> {
  const old = request.nodes.flatMap((node) => stampedLines(logFile(layout, node)))
  old.sort((a, b) => (a.stamp < b.stamp ? -1 : Number(a.stamp > b.stamp)))
  for (const { line } of old.slice(Math.max(0, old.length - request.lines))) show(line)
  if (!request.follow) return
  for (const node of request.nodes) follow(logFile(layout, node))
  await new Promise(() => {})
}

function show(line: string): void {
  if (isJsonOutput()) printResult(parseJsonObject(line) ?? { message: line })
  else process.stdout.write(process.stdout.isTTY ? prettyLine(escapeRecord(line), true) : `${line}\n`)
}

/** Escapes a record for the terminal, because records contain client input. */
function escapeRecord(line: string): string {
  const record = parseJsonObject(line)
  if (record === null) return terminalText(line)
  return JSON.stringify(record, (_name, value) => (typeof value === 'string' ? terminalText(value) : value))
}

interface StampedLine {
  readonly line: string
  readonly stamp: string
}

/** A line without a timestamp (a stack trace, a Node.js message) inherits that of the previous line. */
function stampedLines(path: string): StampedLine[] {
  if (statSync(path, { throwIfNoEntry: false }) === undefined) return []
  const found: StampedLine[] = []
  let stamp = ''
  for (const line of readFileSync(path, 'utf8').split('\n')) {
    if (line === '') continue
    stamp = /"time":"([^"]+)"/.exec(line)?.[1] ?? stamp
    found.push({ line, stamp })
  }
  return found
}

function follow(path: string): FSWatcher {
  const file = openSync(path, 'a+')
  let position = statSync(path).size
  let partial = ''
  const buffer = Buffer.alloc(64 * 1024)
  const more = () => {
    for (;;) {
      const count = readSync(file, buffer, 0, buffer.length, position)
      if (count === 0) return
      position += count
      const lines = (partial + buffer.toString('utf8', 0, count)).split('\n')
      partial = lines.pop() ?? ''
      for (const line of lines) show(line)
    }
  }
  return watch(path, more)
}

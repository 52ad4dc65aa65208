/**
 * Allocation benchmark: prints the heap that one SET allocates in the parser, engine and store. The unit is the
 * measured size of a small Buffer, so the result reflects this code on any version of Node.js. The argument `wasteful`
 * injects a bug that allocates two more Buffers. It requires --expose-gc and a young generation large enough to avoid
 * collections during a sample.
 */
import { commandTable } from '../../engine/commands/command-table.ts'
import { KvEngine } from '../../engine/engine.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { NameTable } from '../../frontends/resp/names.ts'
import { ParseResult, RespParser } from '../../frontends/resp/parser.ts'
import { assert, must } from '../../lib/assert.ts'
import { type CommandSpec, decodeCommand, encodeCommand } from '../../protocol/commands.ts'
import { keyOf, RandomValues, setRequest } from '../load/requests.ts'
import { patch } from '../patch.ts'
import { StoreFixture } from '../storage/store-fixture.ts'

const COMMANDS = 20_000
const SAMPLES = 8
const KEYS = 1_000
const SESSION = 1
const NOW_MS = 1_000_000
/** Large enough that the memtable never needs sealing, which nothing here would do. */
const MEMTABLE_BYTES = 256 * 1024 * 1024

/** Keeps the last one from being optimized away. */
let kept: Buffer = Buffer.alloc(0)

if (process.argv.includes('wasteful')) {
  patch(
    KvEngine.prototype,
    'executeWrite',
    (execute) =>
      function (this: KvEngine, ...args) {
        const reply = execute.apply(this, args)
        kept = reply.subarray(0).subarray(0)
        return reply
      },
  )
}

const values = new RandomValues()
const requests = Array.from({ length: KEYS }, (_, key) => setRequest(keyOf(key), values.of(key)))
const parser = new RespParser<CommandSpec>(new NameTable<CommandSpec>(commandTable))
const store = new StoreFixture({ memtableBytes: MEMTABLE_BYTES }).open()
const engine = new KvEngine(store)
engine.raiseLevel(ENGINE_LEVEL)
engine.openSession(SESSION, 1, 'boot')
let sequence = 0

/** Runs one SET as a connection and a replica would, in an entry of its own. */
function set(): void {
  parser.push(requests[sequence % KEYS] as Buffer)
  assert(parser.next() === ParseResult.command, 'A request is a command')
  const bytes = encodeCommand(must(parser.entry, 'command').code, 0, parser.args)
  parser.release()
  engine.beginEntry(NOW_MS)
  engine.advanceFloor(SESSION, sequence)
  engine.executeWrite(decodeCommand(bytes, 0), SESSION, sequence, false)
  store.endEntry(++sequence, 1)
}

function view(): void {
  kept = values.of(1)
}

/** Heap bytes per call. It takes the minimum of all samples, because the first ones include compilation. */
function bytesOf(call: () => void): number {
  const collect = must(globalThis.gc ?? null, 'node --expose-gc')
  const samples = Array.from({ length: SAMPLES }, () => {
    collect()
    const before = process.memoryUsage().heapUsed
    for (let i = 0; i < COMMANDS; i++) call()
    return (process.memoryUsage().heapUsed - before) / COMMANDS
  })
  return Math.min(...samples)
}

for (const call of [set, view]) for (let i = 0; i < COMMANDS; i++) call()
const buffers = bytesOf(set) / bytesOf(view)
assert(kept.length > 0, 'The last Buffer is still there')
console.log(buffers.toFixed(2))

/** Tests of the applier: order, misses (R2), reads before a write of the same connection (R3), slices and stalls. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandTable } from '../engine/commands/command-table.ts'
import { KvEngine } from '../engine/engine.ts'
import { ENGINE_LEVEL } from '../engine/level.ts'
import { isTooNew } from '../engine/too-new.ts'
import { must } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import { SeededRandom } from '../lib/random.ts'
import { encodeCommand } from '../protocol/commands.ts'
import { type Entry, EntryKind, encodeEntry } from '../protocol/entry.ts'
import { encodeRun, encodeStamp } from '../protocol/runs.ts'
import type { Store } from '../storage/lsm/types.ts'
import type { LogGroup } from '../storage/wal/types.ts'
import { MapStore } from '../testing/storage/map-store.ts'
import { Applier, type ApplierOptions } from './applier.ts'
import type { PendingRead } from './clients/pending.ts'
import { EffectsHub } from './effects-hub.ts'
import { ApplySlice } from './time-slice.ts'

const SESSION = 1
const STAMP_MS = 1_000
/** An entry with more commands has several runs. */
const RUN_COMMANDS = 16

function set(key: string, value: string): Buffer {
  const { code } = must(commandTable.get('set'), 'SET')
  return encodeCommand(code, 0, [Buffer.from(key), Buffer.from(value)])
}

function increment(key: string): Buffer {
  return encodeCommand(must(commandTable.get('incr'), 'INCR').code, 0, [Buffer.from(key)])
}

function commandOf(name: string, ...args: (string | number)[]): Buffer {
  return encodeCommand(
    must(commandTable.get(name), name).code,
    0,
    args.map((arg) => Buffer.from(String(arg))),
  )
}

function fixture(missShare = 0, shared: Pick<ApplierOptions, 'slice'> = {}) {
  const rows = new MapStore({ random: new SeededRandom(7), missShare })
  const engine = new KvEngine(rows)
  engine.raiseLevel(ENGINE_LEVEL)
  engine.openSession(SESSION, 5, 'boot')
  const effects = new EffectsHub(engine)
  const entries: Entry[] = []
  const deferred: (() => void)[] = []
  const timers: (() => void)[] = []
  const happened: string[] = []
  const pins = new Set<readonly string[]>()
  const state = {
    readsBefore: new Map<number, PendingRead[]>(),
    mustWait: false,
    onDisk: false,
    replaced: false,
    sequence: 1,
    nowMs: 0,
    /** How long each write and each read takes. */
    writeMs: 0,
    readMs: 0,
  }
  const store = {
    endEntry: (index: number) => happened.push(`end ${index}`),
    fetch: (
      keys: readonly string[],
      _ranges: readonly unknown[],
      done: (error: null, pin: { release(): void }) => void,
    ) => {
      happened.push('fetch')
      deferred.push(() => {
        pins.add(keys)
        rows.fetch(keys)
        const release = (): void => {
          pins.delete(keys)
          rows.release()
          for (const pinned of pins) rows.fetch(pinned)
        }
        done(null, { release })
      })
    },
  } as unknown as Store
  const log = {
    entries: (low: number, high: number) => (state.onDisk ? 'pending' : entries.slice(low - 1, high - 1)),
    read: (low: number, high: number, _: number, done: (error: Error | null, found: Entry[]) => void) =>
      deferred.push(() => {
        if (state.replaced) done(codedError('COMPACTED', 'entry 1 is gone'), [])
        else done(null, entries.slice(low - 1, high - 1))
      }),
  } as unknown as LogGroup
  const applier = new Applier({
    ...shared,
    clock: {
      monotonicMs: () => state.nowMs,
      wallMs: () => 0,
      uptimeMs: () => 0,
      setTimer: (_ms, fn) => {
        timers.push(fn)
        return { cancel() {} }
      },
      defer: (fn) => deferred.push(fn),
    },
    engine,
    store,
    log,
    effects,
    authorOf: (sequence) => ({ id: sequence, closed: false, lastWrite: 0 }),
    ownSession: () => SESSION,
    readsBefore: (sequence) => state.readsBefore.get(sequence) ?? null,
    serveRead: (read, resume) => {
      happened.push('read')
      state.nowMs += state.readMs
      if (state.readMs > 0) read.done = null
      if (read.nowMs === 0) return true
      deferred.push(resume)
      return false
    },
    resolve: (sequence, reply) => {
      state.nowMs += state.writeMs
      happened.push(`${sequence} ${reply.toString().trim()}`)
    },
    applyOther: (entry) => happened.push(`other ${entry.index}`),
    onApplied: () => {},
    trace: { enter: () => {}, leave: () => {}, fail: () => null },
    onCrash: assert.ifError,
    onOverrun: (ms) => happened.push(`overrun ${ms}`),
    mustWait: () => state.mustWait,
    onFatal: (error) => {
      if (!isTooNew(error)) assert.fail(error)
      happened.push('fatal')
    },
  })
  const append = (...commands: Buffer[]): void => {
    const chunks = [encodeStamp(STAMP_MS)]
    for (let at = 0; at < commands.length; at += RUN_COMMANDS) {
      const run = commands.slice(at, at + RUN_COMMANDS)
      chunks.push(encodeRun({ session: SESSION, firstSequence: state.sequence, floor: 1 }, run))
      state.sequence += run.length
    }
    entries.push(encodeEntry(0, 1, entries.length + 1, EntryKind.commands, chunks))
  }
  /** Runs deferred callbacks until none is left. */
  const settle = (): void => {
    for (let fn = deferred.shift(); fn !== undefined; fn = deferred.shift()) fn()
  }
  return { applier, effects, entries, happened, state, deferred, timers, append, settle, rows, pins }
}

const read = { done: () => {}, nowMs: 0 } as unknown as PendingRead

test('effects are told before the reply, once, with the session that gave the command', () => {
  const { applier, append, happened, effects, settle } = fixture(1)
  const stop = effects.listen({
    effects: ({ changes }, author) => happened.push(`effects ${changes.length} of ${author?.id}`),
    reset: () => happened.push('reset'),
  })
  append(set('a', '1'), increment('a'))
  applier.advance(1)
  settle()
  stop()
  append(increment('a'))
  applier.advance(2)
  settle()
  assert.deepEqual(
    happened.filter((line) => line !== 'fetch'),
    ['effects 1 of 1', '1 +OK', 'effects 1 of 2', '2 :2', 'end 1', '3 :3', 'end 2'],
  )
})

test('commands are applied and answered in order, entries end in order', () => {
  const { applier, append, happened } = fixture()
  append(set('a', '1'), increment('a'))
  append(increment('a'))
  applier.advance(2)
  assert.deepEqual(happened, ['1 +OK', '2 :2', 'end 1', '3 :3', 'end 2'])
  assert.equal(applier.index, 2)
})

test('R2: a command that misses is run again after one fetch, and nothing behind it starts before', () => {
  const { applier, append, happened, settle } = fixture(1)
  append(increment('a'), increment('a'), increment('b'))
  applier.advance(1)
  assert.deepEqual(happened, ['fetch'])
  settle()
  assert.deepEqual(happened, ['fetch', '1 :1', '2 :2', '3 :1', 'end 1'])
})

test('R2: one fetch serves the committed entries after the miss too, and its pin ends with the last of them', () => {
  const { applier, append, happened, settle, pins } = fixture(1)
  for (const key of ['a', 'b', 'c', 'd']) append(increment(key))
  applier.advance(3)
  settle()
  assert.deepEqual(happened, ['fetch', '1 :1', 'end 1', '2 :1', 'end 2', '3 :1', 'end 3'])
  assert.equal(pins.size, 0)
})

test('R2: a fetch looks ahead only so far', () => {
  const { applier, append, settle } = fixture(1)
  for (let i = 0; i < 2_500; i++) append(increment(`key ${i}`))
  applier.advance(2_500)
  settle()
  assert.deepEqual([applier.index, applier.misses], [2_500, 3])
})

const MEMBERS = 3_000
const SORTED_SET_WRITES: Readonly<Record<string, (member: string, number: number) => Buffer>> = {
  ZADD: (member, number) => commandOf('zadd', 'z', number + 0.5, member),
  'ZADD of new members': (member, number) => commandOf('zadd', 'z', 'NX', 'CH', number, `new ${member}`),
  'ZADD INCR': (member, number) => commandOf('zadd', 'z', 'XX', 'INCR', number / 8, member),
  ZINCRBY: (member, number) => commandOf('zincrby', 'z', -number / 8, member),
  ZREM: (member) => commandOf('zrem', 'z', member, 'absent'),
  GEOADD: (member, number) => commandOf('geoadd', 'z', 'CH', number / 100, 50, member),
}

for (const [name, write] of Object.entries(SORTED_SET_WRITES)) {
  test(`C2: an entry of ${name} on a cold sorted set misses per tree level, not per command`, () => {
    const [warm, cold] = [0, 1].map((missShare) => {
      const { applier, append, happened, settle, rows } = fixture()
      const random = new SeededRandom(1)
      append(commandOf('zadd', 'z', ...Array.from({ length: MEMBERS }, (_, i) => [i, `member-${i}`]).flat()))
      applier.advance(1)
      // As in a memtable, a row stays in memory once it is written.
      const put = rows.put.bind(rows)
      rows.put = (key, value) => {
        put(key, value)
        rows.keep(key)
      }
      rows.missShare = missShare
      append(
        ...Array.from({ length: 48 }, () => write(`member-${random.below(MEMBERS)}`, random.below(MEMBERS))),
      )
      applier.advance(2)
      settle()
      const replies = happened.filter((event) => event !== 'fetch')
      return { misses: applier.misses, outcome: [replies, rows.range('', null, Infinity)] }
    })
    assert.deepEqual(cold?.outcome, warm?.outcome)
    // The record, the buckets with the root, two more levels, and a few neighbors for splits and merges.
    assert.ok(cold !== undefined && cold.misses >= 4 && cold.misses <= 8, `${cold?.misses} misses`)
  })
}

test('R3: a read ahead of a write of its connection is served right before that write', () => {
  const { applier, append, happened, state } = fixture()
  append(set('a', '1'), set('a', '2'))
  state.readsBefore.set(2, [read])
  applier.advance(1)
  assert.deepEqual(happened, ['1 +OK', 'read', '2 +OK', 'end 1'])
})

test('R3: a read that has to wait for a fetch holds the write behind it', () => {
  const { applier, append, happened, state, settle } = fixture()
  const slow = { done: () => {}, nowMs: 1 } as unknown as PendingRead
  append(set('a', '1'), set('a', '2'))
  state.readsBefore.set(2, [slow])
  applier.advance(1)
  assert.deepEqual(happened, ['1 +OK', 'read'])
  slow.done = null
  settle()
  assert.deepEqual(happened, ['1 +OK', 'read', '2 +OK', 'end 1'])
})

test('a reset drops what was under way', () => {
  const { applier, append, happened, settle } = fixture(1)
  append(increment('a'))
  applier.advance(1)
  applier.reset(9)
  settle()
  assert.deepEqual(happened, ['fetch'])
  assert.equal(applier.index, 9)
})

test('R9: while a seal is due and impossible nothing is applied', () => {
  const { applier, append, happened, state } = fixture()
  append(set('a', '1'))
  state.mustWait = true
  applier.advance(1)
  assert.deepEqual(happened, [])
  state.mustWait = false
  applier.resume()
  assert.deepEqual(happened, ['1 +OK', 'end 1'])
})

test('R1: the applier yields after any command that uses up its time slice', () => {
  const { applier, append, happened, state, settle } = fixture()
  state.writeMs = 5
  append(increment('a'), increment('a'), increment('a'))
  applier.advance(1)
  assert.deepEqual(happened, ['1 :1'])
  settle()
  assert.deepEqual(happened, ['1 :1', '2 :2', '3 :3', 'end 1'])
})

test('R1: after a slow command nothing is applied until a timer has fired, even if another entry commits', () => {
  const { applier, append, happened, state, timers, settle } = fixture()
  state.writeMs = 300
  append(increment('a'))
  append(increment('a'))
  applier.advance(1)
  applier.advance(2)
  settle()
  assert.deepEqual(happened.splice(0), ['1 :1', 'end 1', 'overrun 300'])
  timers.shift()?.()
  assert.deepEqual(happened, ['2 :2', 'end 2', 'overrun 300'])
})

test('R1: the applier yields between slow reads that are ahead of a write', () => {
  const { applier, append, happened, state, settle } = fixture()
  state.readMs = 5
  append(set('a', '1'))
  state.readsBefore.set(1, [{ ...read }, { ...read }])
  applier.advance(1)
  assert.deepEqual(happened, ['read'])
  settle()
  assert.deepEqual(happened, ['read', 'read', '1 +OK', 'end 1'])
})

test('after stop() nothing is applied, and a fetch that fails because the files are closed is no failure', () => {
  const { applier, append, happened, deferred, settle } = fixture(1)
  append(increment('a'), increment('b'))
  applier.advance(1)
  applier.stop()
  settle()
  applier.advance(1)
  applier.resume()
  assert.deepEqual([happened, deferred.length, applier.index], [['fetch'], 0, 0])
})

test('R10: entries that a snapshot replaces while they are read end nothing: applying waits for the reset', () => {
  const { applier, append, happened, state, settle } = fixture()
  append(set('a', '1'))
  state.onDisk = true
  applier.advance(1)
  state.replaced = true
  state.mustWait = true
  settle()
  assert.deepEqual([happened, applier.index], [[], 0])
  applier.reset(1)
  state.mustWait = false
  append(set('a', '2'))
  state.replaced = false
  applier.advance(2)
  settle()
  assert.deepEqual(happened, ['2 +OK', 'end 2'])
})

test('R7: a command that only a later version knows ends applying for good', () => {
  const { applier, append, happened, settle } = fixture()
  append(increment('a'), encodeCommand(9_999, 0, []), increment('a'))
  applier.advance(1)
  settle()
  applier.resume()
  assert.deepEqual(happened, ['1 :1', 'fatal'])
  assert.equal(applier.index, 0)
})

test('M4: the appliers of a node share one time slice, round-robin', () => {
  const deferred: (() => void)[] = []
  const clock: Pick<Clock, 'monotonicMs' | 'defer'> = {
    monotonicMs: () => groups.reduce((sum, { state }) => sum + state.nowMs, 0),
    defer: (fn) => deferred.push(fn),
  }
  const slice: ApplySlice = new ApplySlice(clock as Clock)
  const groups = [12, 1, 8].map((commands) => {
    const group = fixture(0, { slice })
    group.state.writeMs = 1
    group.append(...new Array(commands).fill(increment('a')))
    return group
  })
  const applied = (): string => groups.map(({ applier }) => applier.commandsApplied).join(' ')
  for (const { applier } of groups) applier.advance(1)
  const iterations = [applied()]
  while (deferred.length > 0) {
    for (const fn of deferred.splice(0)) fn()
    iterations.push(applied())
  }
  assert.deepEqual(iterations, ['4 0 0', '8 0 0', '8 1 3', '12 1 3', '12 1 7', '12 1 8'])
})

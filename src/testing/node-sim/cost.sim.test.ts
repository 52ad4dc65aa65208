/**
 * Tests of the cost of a write on three simulated nodes, counted in log entries, messages and syncs. The counts do not
 * depend on the machine, so each bound is the current value. An injected bug proves that each bound can fail.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { RaftCore } from '../../raft/core.ts'
import { HeldWrites } from '../../replica/clients/held-writes.ts'
import { Persister } from '../../replica/durable/persister.ts'
import { GroupCommit } from '../../replica/group-commit.ts'
import type { Timing } from '../../replica/timing.ts'
import { Wire } from '../../replica/wire.ts'
import { intercept, patch, patchGetter } from '../patch.ts'
import { command } from './commands.ts'
import type { Machine } from './machine.ts'
import type { NodeSimParams } from './params.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'

const MiB = 1024 * 1024
/** Nothing is flushed, and the log needs no second segment. */
const ROOMY: Partial<NodeSimParams> = {
  segmentBytes: 8 * MiB,
  memtableBytes: 8 * MiB,
  memtableLogBytes: 64 * MiB,
  trailingLogBytes: 64 * MiB,
  cacheBytes: 8 * MiB,
  latencyMs: 0.1,
  syncMs: 0.5,
}
/** Long timeouts, so that almost no message is a regular heartbeat. */
const PATIENT: Timing = { electionMs: 5_000, heartbeatMs: 2_500, silenceMs: 10_000, holdMs: 12_000 }
/** The minimum round trip between a client and its node; the maximum is twice this. */
const WAY_MS = 0.05
const KEYS = 100
const VALUE = 'v'.repeat(128)
/** Allows for heartbeats and one-time messages between the nodes. */
const TOLERANCE = 1.02

interface Load {
  readonly at: 'leader' | 'follower'
  readonly clients: number
  readonly commands: number
}

/** Per command, summed over all nodes. */
interface Costs {
  readonly entries: number
  readonly messages: number
  readonly syncs: number
}

type Inject = () => () => void

const BUGS = {
  /** An entry is cut although more commands are in flight than are waiting. */
  'nobody waits for others': () => patch(GroupCommit.prototype, 'waitMs', () => () => 0),
  /** A write is forwarded at once although more writes are in flight than are waiting. */
  'writes leave alone': () => patch(HeldWrites.prototype, 'waitMs', () => () => 0),
  /** A new commit index is broadcast at once, although the next entry could carry it. */
  'news leaves alone': () =>
    patchGetter(RaftCore.prototype, 'commitBroadcastDue', (self, isDue) => {
      if (isDue()) self.broadcastCommit()
      return false
    }),
  /** A changed commit index is synced by itself instead of with the next entry. */
  'news is synced': () =>
    intercept(Persister.prototype, 'take', ({ original }, ready, mayDefer) =>
      original({ ...ready, mustSync: ready.mustSync || ready.hardState !== null }, mayDefer),
    ),
  'entries are acknowledged twice': () =>
    intercept(Wire.prototype, 'message', ({ original }, message) => {
      if (message.kind === 'appendResponse') original(message)
      return original(message)
    }),
} satisfies Readonly<Record<string, Inject>>

interface Guard {
  readonly title: string
  readonly load: Load
  readonly most: Costs
  /** Injected bugs, each with the count that detects it. */
  readonly finds: readonly (readonly [keyof typeof BUGS, keyof Costs])[]
}

const GUARDS: readonly Guard[] = [
  {
    title: 'one client at the leader: two appends, their answers, and a sync on each node',
    load: { at: 'leader', clients: 1, commands: 1_000 },
    most: { entries: 1, messages: 4, syncs: 3 },
    finds: [
      ['news leaves alone', 'messages'],
      ['news is synced', 'syncs'],
    ],
  },
  {
    title: 'one client at a follower: its command and the announcements of the sync besides',
    load: { at: 'follower', clients: 1, commands: 1_000 },
    most: { entries: 1, messages: 7, syncs: 3 },
    finds: [['entries are acknowledged twice', 'messages']],
  },
  {
    title: '64 clients at the leader: at least 34 commands share an entry and all that it costs',
    load: { at: 'leader', clients: 64, commands: 3_200 },
    // Depending on the seed, between 35 and 54 do.
    most: { entries: 1 / 34, messages: 4 / 34, syncs: 3 / 34 },
    finds: [['nobody waits for others', 'entries']],
  },
  {
    title: '64 clients at a follower: their commands travel together, too',
    load: { at: 'follower', clients: 64, commands: 3_200 },
    most: { entries: 1 / 40, messages: 6.5 / 40, syncs: 3 / 40 },
    finds: [['writes leave alone', 'messages']],
  },
]

for (const { title, load, most, finds } of GUARDS) {
  test(title, () => {
    const costs = costsOf(load)
    if (process.env.KVORUM_SHOW !== undefined) console.log(title, costs)
    assert.deepEqual(tooMuch(costs, most), [], JSON.stringify(costs))
  })
  for (const [bug, found] of finds) {
    test(`the injected bug '${bug}' costs more than that`, () => {
      const costs = costsOf(load, BUGS[bug])
      assert.ok(tooMuch(costs, most).includes(found), JSON.stringify(costs))
    })
  }
}

function tooMuch(costs: Costs, most: Costs): (keyof Costs)[] {
  return (['entries', 'messages', 'syncs'] as const).filter((name) => costs[name] > TOLERANCE * most[name])
}

/** Counts from the time when all nodes are ready, which is also when the bug is injected. */
function costsOf(load: Load, inject: Inject = () => () => {}): Costs {
  const cluster = new SmallCluster({ params: ROOMY, timing: PATIENT })
  const { leader } = cluster
  const machine = cluster[load.at]
  assert.match(cluster.run(machine, ['set', 'key', VALUE]), /OK/)
  const { proposer } = must(leader.node?.group.replica, 'replica').leaderSide
  const syncs = (): number =>
    cluster.machines.reduce((sum, { node }) => sum + must(node, 'node').storage.log.status().syncs, 0)
  const [entriesBefore, syncsBefore] = [proposer.entriesCut, syncs()]
  const messages = countMessages()
  const undo = inject()
  try {
    write(cluster, machine, load)
  } finally {
    undo()
    messages.stop()
  }
  return {
    entries: (proposer.entriesCut - entriesBefore) / load.commands,
    messages: messages.count / load.commands,
    syncs: (syncs() - syncsBefore) / load.commands,
  }
}

/** Counts the messages that replicas exchange for writes until stop() is called. */
function countMessages(): { readonly count: number; stop(): void } {
  let count = 0
  const undos = [
    intercept(Wire.prototype, 'message', ({ original }, message) => {
      count++
      return original(message)
    }),
    intercept(Wire.prototype, 'forward', ({ original }, to, chunks) => {
      count++
      return original(to, chunks)
    }),
  ]
  return {
    get count() {
      return count
    },
    stop: () => {
      for (const undo of undos) undo()
    },
  }
}

/** Each client sends its next write after the reply, until all commands are answered. */
function write(cluster: SmallCluster, machine: Machine, { clients, commands }: Load): void {
  const random = cluster.world.random.fork('clients')
  const node = must(machine.node, 'node')
  const { process } = machine.sim
  let sent = 0
  let answered = 0
  const client = (): void => {
    const options = optionsOf(machine, node)
    const send = (): void => {
      if (sent === commands) return
      const set = command('set', `key${sent++ % KEYS}`, VALUE)
      const deadlineMs = machine.nowMs() + PATIENT.holdMs
      node.execute(set, { ...options, deadlineMs }, ({ reply }) => {
        assert.match(reply.toString(), /OK/)
        answered++
        process.schedule(WAY_MS * (1 + random.float()), 'client', send)
      })
    }
    send()
  }
  for (let i = 0; i < clients; i++) process.schedule(WAY_MS * random.float(), 'client', client)
  cluster.until('all commands to be answered', () => answered === commands)
}

/** Tests of R8: a data directory belongs to one node forever, and to one process at a time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { errorCode } from '../lib/coded-error.ts'
import { SimDisk } from '../testing/sim/disk.ts'
import { SimWorld } from '../testing/sim/world.ts'
import { readFileIfPresent, writeFileAtomically } from './atomic-file.ts'
import {
  type DataDirectory,
  type DataDirectoryOptions,
  encodeIdentity,
  openDataDirectory,
} from './data-directory.ts'

const FOLDER = '/node/data'
const IDENTITY = `${FOLDER}/IDENTITY`

class Machine {
  readonly world = new SimWorld(7)
  readonly disk = new SimDisk(this.world, 'disk')
  /** The newest process. */
  process = this.world.spawn('none')

  /** Starts a process that opens the directory. */
  open(overrides: Partial<DataDirectoryOptions> = {}): DataDirectory | Error {
    let answer: DataDirectory | Error | null = null
    this.start(overrides, (result) => {
      answer = result
    })
    this.world.runUntil(() => answer !== null, 'folder is open')
    return must(answer as DataDirectory | Error | null, 'answer')
  }

  start(overrides: Partial<DataDirectoryOptions>, done: (result: DataDirectory | Error) => void): void {
    this.process = this.world.spawn('node')
    const options = {
      disk: this.disk.mount(this.process),
      folder: FOLDER,
      node: 'node1',
      random: this.world.random.fork('incarnation'),
      wallMs: 1_767_225_600_000,
      ...overrides,
    }
    openDataDirectory(options, (error, folder) => done(error ?? folder))
  }
}

function opened(result: DataDirectory | Error): DataDirectory {
  if (result instanceof Error) throw result
  return result
}

function refusal(result: DataDirectory | Error): Error {
  assert(result instanceof Error, 'the folder is refused')
  return result
}

test('R8: a node without a name gets one with its folder, and has it for ever', () => {
  const machine = new Machine()
  const { identity } = opened(machine.open({ node: '' }))
  assert.equal(identity.node, `node-${identity.incarnation.slice(0, 8)}`)
  machine.process.kill()
  assert.deepEqual(opened(machine.open({ node: '' })).identity, identity)
})

test('R8: a new folder gets an identity, which stays', () => {
  const machine = new Machine()
  const first = opened(machine.open())
  assert.equal(first.isNew, true)
  assert.match(first.identity.incarnation, /^[0-9a-f]{32}$/)
  assert.equal(first.identity.created, '2026-01-01T00:00:00.000Z')
  machine.disk.crash('none')
  const second = opened(machine.open())
  assert.equal(second.isNew, false)
  assert.deepEqual(second.identity, first.identity)
})

test('R8: an identity that was answered is durable; one that was not may be another one', () => {
  for (let steps = 0; steps < 60; steps++) {
    const machine = new Machine()
    let answer: DataDirectory | Error | null = null
    machine.start({}, (result) => {
      answer = result
    })
    for (let i = 0; i < steps; i++) machine.world.step()
    machine.disk.crash()
    const { identity } = opened(machine.open())
    if (answer !== null) assert.deepEqual(identity, opened(answer).identity)
  }
})

test('R8: a folder in use is refused, and free again after its release or the end of its process', () => {
  const machine = new Machine()
  const { lock } = opened(machine.open())
  assert.equal(errorCode(refusal(machine.open())), 'LOCKED')
  let isReleased = false
  lock.release(() => {
    isReleased = true
  })
  machine.world.runUntil(() => isReleased)
  opened(machine.open())
  const { process } = machine
  assert.equal(errorCode(refusal(machine.open())), 'LOCKED')
  process.kill()
  opened(machine.open())
})

test('a folder that is refused is not locked', () => {
  const machine = new Machine()
  opened(machine.open())
  machine.process.kill()
  assert.equal(errorCode(refusal(machine.open({ node: 'node2' }))), 'WRONG_NODE')
  opened(machine.open())
})

test('R8: the folder of another node, a damaged identity and a lost one are refused', () => {
  const machine = new Machine()
  opened(machine.open())
  machine.process.kill()
  const other = refusal(machine.open({ node: 'node2' }))
  assert.equal(errorCode(other), 'WRONG_NODE')
  assert.match(other.message, /belongs to node 'node1', but this node is 'node2'/)
  machine.disk.flipBit(IDENTITY, 25)
  assert.equal(errorCode(refusal(machine.open())), 'CORRUPT')
  const lost = new Machine()
  lost.disk.folders.makeFolder(`${FOLDER}/log`)
  assert.equal(errorCode(refusal(lost.open())), 'CORRUPT')
})

test('R7: an identity of a newer format is refused as such', () => {
  const machine = new Machine()
  machine.disk.folders.makeFolder(FOLDER)
  machine.disk.folders.create(IDENTITY)
  const identity = { formatVersion: 4, node: 'node1', incarnation: '00', created: '', unfinished: null }
  machine.disk.damage(IDENTITY, 0, encodeIdentity(identity))
  assert.equal(errorCode(refusal(machine.open())), 'UNSUPPORTED')
})

test('R7: golden bytes of IDENTITY', () => {
  const created = '2026-01-01T00:00:00.000Z'
  const identity = {
    formatVersion: 1,
    node: 'node1',
    incarnation: '0123456789abcdef',
    created,
    unfinished: null,
  }
  const bytes = encodeIdentity(identity)
  assert.equal(
    bytes.toString(),
    '{"formatVersion":1,"node":"node1","incarnation":"0123456789abcdef",' +
      '"created":"2026-01-01T00:00:00.000Z","checksum":"74fcedf6"}\n',
  )
})

test('a file written atomically is the old one or the new one after a crash, once done the new one', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const world = new SimWorld(seed)
    const disk = new SimDisk(world, 'disk')
    disk.folders.makeFolder('/f')
    const mount = disk.mount(world.spawn('writer'))
    const done = new Set<string>()
    const old = 'o'.repeat(2000)
    const write = (text: string): void =>
      writeFileAtomically(mount, '/f/file', Buffer.from(text), (error) => {
        assert.equal(error, null)
        done.add(text)
      })
    write(old)
    world.runUntil(() => done.has(old))
    write('new'.repeat(300))
    for (let i = world.random.below(14); i > 0; i--) world.step()
    disk.crash()
    let found: string | null = null
    readFileIfPresent(disk.mount(world.spawn('reader')), '/f/file', (error, bytes) => {
      assert.equal(error, null)
      found = must(bytes, 'content').toString()
    })
    world.runUntil(() => found !== null)
    assert(found === 'new'.repeat(300) || (found === old && done.size === 1), `seed ${seed}`)
  }
})

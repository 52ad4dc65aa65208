/** Tests of consumer groups in dumps and copies. consumer-groups.process.test.ts exchanges them with real servers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc64 } from '../../../../lib/crc64.ts'
import { SeededRandom } from '../../../../lib/random.ts'
import { limits } from '../../../../protocol/limits.ts'
import { checkCollections } from '../../../../testing/engine/collection-invariants.ts'
import { EngineClient } from '../../../../testing/engine/engine-client.ts'
import { bytesIn } from '../../../../testing/engine/sent-reply.ts'
import { CONSUMER_GROUPS_LEVEL } from '../../../history/versions.ts'
import type { FullGroup } from '../../stream/full-group.ts'
import { FIRST_ID, parseId } from '../../stream/ids.ts'
import { encodeDump } from './dump-format.ts'

const OK = '+OK\r\n'
const BAD_FORMAT = '-ERR Bad data format\r\n'

/** The stream `s`, with a deleted entry that is pending, a consumer that was never active, and an unknown counter. */
function filled(): EngineClient {
  const client = new EngineClient()
  const commands = `XADD s 1 a 1; XADD s 2 a 2; XADD s 3 a 3; XADD s 4 a 4; XGROUP CREATE s g 0; XGROUP CREATE s h 2
    XREADGROUP GROUP g ann COUNT 3 STREAMS s >; XCLAIM s g bob 0 2 RETRYCOUNT 300; XGROUP CREATECONSUMER s g eve
    XREADGROUP GROUP g ann STREAMS s 1; XDEL s 1`
  for (const line of commands.split(/[;\n]/)) {
    client.nowMs += 10
    assert.doesNotMatch(client.run(...line.trim().split(' ')), /^-/)
  }
  return client
}

function stateOf(client: EngineClient, key: string): string {
  return client.run('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0)
}

function sealed(body: Buffer): Buffer {
  const bytes = Buffer.concat([body, Buffer.of(11, 0)])
  return Buffer.concat([bytes, crc64(bytes)])
}

function dumpOf(...groups: FullGroup[]): Buffer {
  return encodeDump({
    type: 'stream',
    entries: [],
    lastId: FIRST_ID,
    highestDeletedId: FIRST_ID,
    added: 0,
    groups,
  })
}

/** The group `g`, in which one consumer has the entries from `from` on. */
function groupOf(name: string, from: number, count: number): FullGroup {
  const consumer = { name: Buffer.from(name), seenAt: 5, activeAt: 4 }
  const pending = Array.from({ length: count }, (_, at) => {
    return { id: parseId(Buffer.from(`${from + at}`)) as Buffer, consumer, deliveredAt: 3, deliveries: 2 }
  })
  return { name: Buffer.from('g'), lastId: FIRST_ID, entriesRead: null, consumers: [consumer], pending }
}

test('RESTORE, COPY and MOVE keep groups, and each copy is independent', () => {
  const client = filled()
  const wanted = stateOf(client, 's')
  assert.match(wanted, /eve/)
  assert.equal(client.run('RESTORE', 'restored', 0, bytesIn(client.run('DUMP', 's'))), OK)
  client.run('COPY', 's', 'copied')
  client.run('COPY', 's', 'moved')
  client.run('MOVE', 'moved', 2)
  assert.equal(client.run('XACK', 's', 'g', 1, 2), ':2\r\n')
  client.run('XGROUP', 'DESTROY', 's', 'h')
  assert.deepEqual([stateOf(client, 'restored'), stateOf(client, 'copied')], [wanted, wanted])
  client.database = 2
  assert.equal(stateOf(client, 'moved'), wanted)
  assert.deepEqual(checkCollections(client.store.range('', null, Number.POSITIVE_INFINITY)).faults, [])
})

test('R7: RESTORE refuses groups before their cluster version', () => {
  const dump = bytesIn(filled().run('DUMP', 's'))
  const old = new EngineClient(undefined, undefined, CONSUMER_GROUPS_LEVEL - 1)
  assert.match(old.run('RESTORE', 'k', 0, dump), /^-ERR streams with consumer groups are not supported yet/)
})

test('XRESTOREGROUPS adds to a group, moves entries to their new consumer, and can be repeated', () => {
  const client = new EngineClient()
  for (const group of [groupOf('ann', 1, 5), groupOf('bob', 4, 3), groupOf('bob', 4, 3)]) {
    assert.equal(client.run('XRESTOREGROUPS', 's', dumpOf(group)), OK)
  }
  assert.match(
    client.run('XPENDING', 's', 'g'),
    /:6\r\n.*1-0.*6-0.*ann\r\n\$1\r\n3\r\n.*bob\r\n\$1\r\n3\r\n$/s,
  )
  const other = filled()
  other.run('SET', 'text', 'v')
  for (const key of ['s', 'text']) {
    assert.match(client.run('XRESTOREGROUPS', 's', bytesIn(other.run('DUMP', key))), /stream without entries/)
  }
  assert.match(other.run('XRESTOREGROUPS', 'text', dumpOf()), /^-WRONGTYPE/)
  assert.match(client.run('XRESTOREGROUPS', 'new', 'nonsense'), /checksum are wrong/)
  assert.equal(client.run('EXISTS', 'new'), ':0\r\n')
  assert.deepEqual(checkCollections(client.store.range('', null, Number.POSITIVE_INFINITY)).faults, [])
})

test('inconsistent groups are refused', () => {
  const id = (number: number): string => `${number.toString(16).padStart(16, '0')}${'00'.repeat(8)}`
  const list = (...items: string[]): string => `0${items.length}${items.join('')}`
  const consumer = (name: string, ...ids: number[]): string =>
    `01${name}${'00'.repeat(16)}${list(...ids.map(id))}`
  const group = (ids: number[], ...consumers: string[]): string =>
    `0167000000${list(...ids.map((one) => `${id(one)}${'00'.repeat(8)}01`))}${list(...consumers)}`
  const restore = (...groups: string[]): string =>
    new EngineClient().run(
      'RESTORE',
      'k',
      0,
      sealed(Buffer.from(`15${'00'.repeat(9)}${list(...groups)}`, 'hex')),
    )
  assert.equal(restore(group([1, 2], consumer('61', 2), consumer('62', 1))), OK)
  for (const [what, groups] of Object.entries({
    'a group twice': [group([]), group([])],
    'a consumer twice': [group([], consumer('61'), consumer('61'))],
    'an entry twice': [group([1, 1], consumer('61', 1))],
    'an entry without a consumer': [group([1, 2], consumer('61', 1))],
    'an entry with two consumers': [group([1], consumer('61', 1), consumer('62', 1))],
    'an entry that the group lacks': [group([1], consumer('61', 1, 2))],
  })) {
    assert.equal(restore(...groups), BAD_FORMAT, what)
  }
})

test('cut and changed groups are read or refused, and those that are read work', () => {
  const random = new SeededRandom(15)
  const source = filled()
  source.run('XTRIM', 's', 'MAXLEN', 0)
  const whole = bytesIn(source.run('DUMP', 's')).subarray(0, -10)
  let taken = 0
  for (let round = 0; round < 600; round++) {
    const body = Buffer.from(whole.subarray(0, whole.length - (round % 4 === 0 ? random.below(100) : 0)))
    body[1 + random.below(body.length - 1)] = random.below(256)
    const client = new EngineClient()
    const reply = client.run('RESTORE', 'k', 0, sealed(body))
    if (reply !== OK) {
      assert.match(reply, /^-ERR Bad data format|: RESTORE accepts at most/)
      continue
    }
    taken++
    assert.equal(client.run('RESTORE', 'again', 0, bytesIn(client.run('DUMP', 'k'))), OK)
    assert.equal(stateOf(client, 'again'), stateOf(client, 'k'))
    assert.match(client.run('XAUTOCLAIM', 'k', 'g', 'new', 0, 0), /^\*3|^-NOGROUP/)
  }
  assert.ok(taken > 50)
})

test('C13: RESTORE takes as many pending entries as DUMP writes, and both refuse more', () => {
  const client = new EngineClient()
  const most = limits.commandEntries - 2
  assert.equal(client.run('RESTORE', 's', 0, dumpOf(groupOf('ann', 1, most))), OK)
  assert.ok(bytesIn(client.run('DUMP', 's')).equals(dumpOf(groupOf('ann', 1, most))))
  client.run('XGROUP', 'CREATECONSUMER', 's', 'g', 'bob')
  assert.match(client.run('DUMP', 's'), /more than 65536 groups, consumers and pending entries/)
  assert.match(client.run('RESTORE', 't', 0, dumpOf(groupOf('ann', 1, most + 1))), /RESTORE accepts at most/)
})

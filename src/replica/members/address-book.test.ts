/** Tests of the address book: where members are searched for, and which addresses are reported to the cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '../../lib/logger.ts'
import type { Member } from '../../protocol/members.ts'
import { EMPTY_CONF } from '../../raft/membership.ts'
import type { PeerInfo, Transport } from '../../transport/types.ts'
import { AddressBook } from './address-book.ts'
import { Configuration } from './configuration.ts'

interface Said {
  /** Its hello's address, and where it dials from. */
  readonly peerAddress?: string
  readonly cameFrom?: string
}

/** Node n1 of three. The configuration has n2 at `configured`. */
function fixture(configured: string, list: string, said: Said | null = null) {
  const members: Member[] = ['n1', 'n2', 'n3'].map((name, i) => ({
    peerId: i + 1,
    name,
    incarnation: '00',
    peerAddress: name === 'n2' ? configured : `10.0.0.${i + 1}:9090`,
  }))
  const configuration = new Configuration({ ...EMPTY_CONF, voters: [1, 2, 3] }, members)
  /** Who answers where. */
  const answers = new Map<string, number>([['10.0.0.3:9090', 3]])
  const reported: string[] = []
  let looks = 0
  let dialled: string[] = []
  const info = { peerId: 2, name: 'n2', peerAddress: said?.peerAddress ?? '' } as PeerInfo
  const transport = {
    peerAt: (address: string) => {
      const peerId = dialled.includes(address) ? answers.get(address) : undefined
      return peerId === undefined ? null : peerId === 1 ? 'self' : { peerId }
    },
    peers: () => (said === null ? [] : [{ info, cameFrom: said.cameFrom ?? '' }]),
  } as unknown as Transport
  const addressBook = new AddressBook({
    self: members[0] as Member,
    listed: () => {
      looks++
      return list.split(',').map((one) => {
        const [address = '', name = ''] = one.split('=').reverse()
        return { name, address }
      })
    },
    movedRemedy: () => '',
    configuration,
    transport,
    logger: silentLogger,
    hasLeader: () => true,
    reportMove: ({ name, peerAddress }, done) => {
      reported.push(`${name} ${peerAddress}`)
      done(null)
    },
  })
  let nowMs = 0
  /** Lets time pass; the addresses that are dialled for n2 then. */
  const pass = (ms: number): string[] => {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 100) {
      addressBook.tick(nowMs)
      dialled = addressBook.peers(nowMs).map(({ address }) => address)
    }
    return dialled.filter((address) => address !== '10.0.0.3:9090')
  }
  return { pass, answers, reported, configuration, members, looks: () => looks }
}

test('a member is looked for elsewhere only while it does not answer where the cluster knows it', () => {
  const { pass, answers, reported, looks } = fixture(
    '10.0.0.2:9090',
    'n1=10.0.0.1:9090,n2=10.0.0.12:9090,n3=10.0.0.3:9090',
  )
  answers.set('10.0.0.2:9090', 2)
  assert.deepEqual(pass(5_000), ['10.0.0.2:9090'])
  assert.equal(looks(), 0, 'DNS is not asked without need')
  answers.delete('10.0.0.2:9090')
  assert.deepEqual(pass(500), ['10.0.0.2:9090'])
  assert.deepEqual(pass(1_000), ['10.0.0.2:9090', '10.0.0.12:9090'])
  answers.set('10.0.0.12:9090', 2)
  assert.deepEqual(pass(500), ['10.0.0.12:9090'])
  assert.deepEqual(reported, [])
  pass(1_500)
  assert.equal(reported[0], 'n2 10.0.0.12:9090')
})

test('another node at an address of the member does not become it', () => {
  const { pass, answers, reported } = fixture('10.0.0.2:9090', 'n2=10.0.0.12:9090')
  answers.set('10.0.0.12:9090', 77)
  pass(10_000)
  assert.deepEqual(reported, [])
})

test('what the member says, and where it comes from, is tried; never an address that stands for all', () => {
  const said = { peerAddress: '0.0.0.0:9191', cameFrom: 'fd00::2' }
  assert.deepEqual(fixture('10.0.0.2:9090', 'n2=10.0.0.2:9090', said).pass(2_000), [
    '10.0.0.2:9090',
    '[fd00::2]:9191',
  ])
  assert.deepEqual(fixture('0.0.0.0:9090', '[::]:9090', said).pass(200), ['[fd00::2]:9191'])
  const older = { cameFrom: '10.0.0.12' }
  assert.deepEqual(fixture('http://10.0.0.2:80', 'n2=10.0.0.2:9090', older).pass(2_000), [
    'http://10.0.0.2:80',
    '10.0.0.2:9090',
    'http://10.0.0.12:80',
  ])
})

test('a list without names is searched, without this node and those that are reached', () => {
  const { pass, answers } = fixture(
    '10.0.0.2:9090',
    '10.0.0.1:9090,10.0.0.11:9090,10.0.0.12:9090,10.0.0.3:9090',
  )
  answers.set('10.0.0.11:9090', 1)
  assert.deepEqual(pass(2_000), ['10.0.0.2:9090', '10.0.0.12:9090'])
})

test('the cluster is not told the address behind a name, nor one of this machine alone', () => {
  const behindName = fixture('kv-1.kv:9090', 'n2=kv-1.kv:9090', { cameFrom: '10.0.0.12' })
  behindName.answers.set('10.0.0.12:9090', 2)
  assert.deepEqual(behindName.pass(20_000), ['10.0.0.12:9090'])
  assert.deepEqual(behindName.reported, [])
  const local = fixture('10.0.0.2:9090', 'n2=localhost:9090')
  local.answers.set('localhost:9090', 2)
  assert.deepEqual(local.pass(20_000), ['localhost:9090'])
  assert.deepEqual(local.reported, [])
})

test('the address that the cluster took is dialled from then on', () => {
  const { pass, answers, configuration, members } = fixture('10.0.0.2:9090', 'n2=10.0.0.12:9090')
  answers.set('10.0.0.12:9090', 2)
  pass(3_000)
  const moved = { ...(members[1] as Member), peerAddress: 'n2.example:9090' }
  configuration.applied({ steps: [{ kind: 'addVoter', peer: 2 }], members: [moved] }, configuration.confState)
  assert.deepEqual(pass(100), ['n2.example:9090'])
})

/** Tests of replicated settings (canonical form, saved state, effects) and keyspace notification classes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  formatNotificationClasses,
  notificationClasses,
  parseNotificationClasses,
} from '../../protocol/notification-classes.ts'
import { EngineClient } from '../../testing/engine/engine-client.ts'
import { levelOf } from '../commands/command-level.ts'
import { internalCommands } from '../commands/command-table.ts'
import { KvEngine } from '../engine.ts'
import { COLLECTIONS_LEVEL, FIRST_LEVEL } from '../history/versions.ts'

const NAME = 'notify-keyspace-events'

test('a setting is kept in one form, costs no revision, and is told', () => {
  const client = new EngineClient()
  const changes: boolean[] = []
  client.engine.onEffects(({ settingsChanged }) => changes.push(settingsChanged))
  assert.equal(client.engine.setting(NAME), null)
  assert.equal(client.internal('setting', NAME, 'EK$g'), '+OK\r\n')
  assert.equal(client.engine.setting(NAME), 'g$KE')
  assert.equal(client.engine.revision, 0)
  assert.deepEqual(changes, [true])
})

test('a setting is saved with the state', () => {
  const client = new EngineClient()
  client.internal('setting', NAME, 'AKE')
  const loaded = new KvEngine(client.store)
  loaded.load(client.engine.save())
  assert.equal(loaded.setting(NAME), 'AKE')
  assert.deepEqual(loaded.save(), client.engine.save())
})

test('an unknown setting and an invalid value are refused', () => {
  const client = new EngineClient()
  assert.match(client.internal('setting', 'maxmemory', '1'), /^-ERR invalid value of setting 'maxmemory'/)
  assert.match(client.internal('setting', NAME, 'KEx!'), /^-ERR invalid value/)
  assert.equal(client.engine.setting(NAME), null)
})

test('several settings are set together, or none is', () => {
  const client = new EngineClient()
  const setAll = (...args: string[]): string => client.internal('settings', ...args)
  const [entries, value] = ['hash-max-listpack-entries', 'set-max-listpack-value'] as const
  for (const wrong of [[value, '-1'], [value, '1kb'], [value], ['unknown', '1']]) {
    assert.match(setAll(entries, '7', ...wrong), /^-ERR invalid value of setting/)
    assert.equal(client.engine.setting(entries), null)
  }
  assert.equal(setAll(entries, '7', value, '9223372036854775807', 'list-max-listpack-size', '-5'), '+OK\r\n')
  assert.equal(client.engine.setting(entries), '7')
  assert.equal(client.engine.setting('list-max-listpack-size'), '-5')
})

test('R7: below the level of collections, programs that know no further settings stay the same', () => {
  const client = new EngineClient(undefined, undefined, COLLECTIONS_LEVEL - 1)
  const args = [Buffer.from('hash-max-listpack-entries'), Buffer.from('7')]
  const { setting, settings } = internalCommands
  // The reply must match that of earlier versions byte for byte.
  assert.match(
    client.internal('setting', 'hash-max-listpack-entries', '7'),
    /^-ERR invalid value of setting 'hash-/,
  )
  assert.match(client.internal('settings', ...args), /^-TRYAGAIN /)
  assert.equal(levelOf({ spec: settings, database: 0, args }), COLLECTIONS_LEVEL)
  assert.equal(levelOf({ spec: setting, database: 0, args }), FIRST_LEVEL)
  assert.equal(client.engine.setting('hash-max-listpack-entries'), null)
  assert.equal(client.engine.save().includes('listpack'), false)
})

test('classes of notices are read and written as Redis does', () => {
  assert.equal(formatNotificationClasses(parseNotificationClasses('KEA') ?? 0), 'AKE')
  assert.equal(formatNotificationClasses(parseNotificationClasses('Kg$lshzxetd') ?? 0), 'AK')
  assert.equal(formatNotificationClasses(parseNotificationClasses('xEg') ?? 0), 'gxE')
  assert.equal(parseNotificationClasses(''), 0)
  assert.equal(parseNotificationClasses('q'), null)
  assert.equal((parseNotificationClasses('A') ?? 0) & (notificationClasses.m | notificationClasses.n), 0)
})

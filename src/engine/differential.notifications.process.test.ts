/**
 * Differential test of keyspace notifications: for each random command, the engine and a real redis-server must emit
 * the same events for the same keys in the same order. 'expired' is left out, because Redis emits it when it finds the
 * key, and Kvorum when the log deletes it.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { parseNotificationClasses } from '../protocol/notification-classes.ts'
import { RespTestClient } from '../testing/clients/resp-client.ts'
import { CommandGenerator } from '../testing/engine/command-generator.ts'
import { CrossTypeGenerator } from '../testing/engine/cross-type-generator.ts'
import { EngineClient, type TestArgument } from '../testing/engine/engine-client.ts'
import { GroupGenerator } from '../testing/engine/group-generator.ts'
import { HashGenerator } from '../testing/engine/hash-generator.ts'
import { HyperLogLogGenerator } from '../testing/engine/hyperloglog-generator.ts'
import { ListGenerator } from '../testing/engine/list-generator.ts'
import { describeWithRedis, type RedisOracle, SAME_VALUE_LIMIT } from '../testing/engine/redis-oracle.ts'
import { SetGenerator } from '../testing/engine/set-generator.ts'
import { SortedSetGenerator } from '../testing/engine/sorted-set-generator.ts'
import { StreamGenerator } from '../testing/engine/stream-generator.ts'
import { StringGenerator } from '../testing/engine/string-generator.ts'

const COMMANDS = 3_000
const OPTIONS = ['--notify-keyspace-events', 'EAn', ...SAME_VALUE_LIMIT]

describeWithRedis('notices are those of redis-server', '7.4', OPTIONS, (redis) => {
  compare(redis, 'keys and counters', new CommandGenerator(21))
  compare(redis, 'strings, bits and databases', new StringGenerator(22))
  compare(redis, 'hashes', new HashGenerator(23))
  compare(redis, 'sets', new SetGenerator(24))
  compare(redis, 'streams', new StreamGenerator(25))
  compare(redis, 'consumer groups', new GroupGenerator(31))
  compare(redis, 'lists', new ListGenerator(26))
  compare(redis, 'sorted sets', new SortedSetGenerator(27, true))
  compare(redis, 'HyperLogLogs', new HyperLogLogGenerator(30))
  compare(redis, 'keys of every type', new CrossTypeGenerator(28, true))
})

describeWithRedis('notifications of newer commands are those of redis-server', '8.8', OPTIONS, (redis) => {
  compare(redis, 'hashes', new HashGenerator(29, true))
})

function compare(redis: RedisOracle, name: string, script: { command(): TestArgument[] }): void {
  test(`for ${COMMANDS} random commands on ${name}`, async () => {
    await redis.client.command('FLUSHALL')
    const commands = Array.from({ length: COMMANDS }, () => script.command())
    const expected = await notificationsOfRedis(redis, commands)
    const actual = notificationsOfEngine(commands)
    for (const [i, words] of commands.entries()) {
      assert.deepEqual(actual[i], expected[i], `command ${i}: ${JSON.stringify(words)}`)
    }
    assert.ok(actual.flat().length > COMMANDS / 4)
  })
}

/** The notifications of each command, as 'database event key'. */
async function notificationsOfRedis(
  redis: RedisOracle,
  commands: readonly (readonly TestArgument[])[],
): Promise<string[][]> {
  const listener = await RespTestClient.connect(must(redis.server, 'redis-server').port)
  await listener.command('HELLO', 3)
  // PSUBSCRIBE is answered only by a push, so do not wait for a reply. The reply to PING comes after it.
  listener.send('PSUBSCRIBE', '*')
  await listener.command('PING')
  const replies = commands.flatMap((words, i) => [
    redis.client.command(...words),
    redis.client.command('PUBLISH', 'end', i),
  ])
  await Promise.all(replies)
  await listener.command('PING')
  listener.close()
  const byCommand: string[][] = []
  let notices: string[] = []
  for (const push of listener.pushes) {
    const [, , channel, payload] = push
      .toString('latin1')
      .split(/\$\d+\r\n/)
      .slice(1)
      .map((part) => part.slice(0, -2))
    const event = /^__keyevent@(\d+)__:(.*)$/.exec(channel ?? '')
    if (event !== null && event[2] !== 'expired') notices.push(`${event[1]} ${event[2]} ${payload}`)
    if (channel !== 'end') continue
    byCommand.push(notices)
    notices = []
  }
  return byCommand
}

function notificationsOfEngine(commands: readonly (readonly TestArgument[])[]): string[][] {
  const client = new EngineClient(undefined, Date.now())
  let emitted: string[] = []
  client.engine.onEffects(({ notifications }) => {
    for (const { event, database, key } of notifications) {
      if (event !== 'expired') emitted.push(`${database} ${event} ${key.toString('latin1')}`)
    }
  })
  client.engine.wantNotifications(must(parseNotificationClasses('EAn'), 'classes'))
  return commands.map((words) => {
    emitted = []
    client.run(...words)
    return emitted
  })
}

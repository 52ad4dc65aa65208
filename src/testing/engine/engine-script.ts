/** Table-driven command tests: each step is a command and the exact reply that the engine must give. */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { parseNotificationClasses } from '../../protocol/notification-classes.ts'
import { EngineClient, type TestArgument } from './engine-client.ts'

/** A command, as a list or a space-separated string, and its reply without the final CRLF. */
export type ScriptStep = readonly [command: TestArgument | readonly TestArgument[], reply: string]

/** Runs the steps on a new engine. SELECT is not an engine command and is handled here. */
export function script(steps: readonly ScriptStep[], client = new EngineClient()): EngineClient {
  for (const [command, reply] of steps) {
    const words: TestArgument[] =
      typeof command === 'string' ? command.split(' ') : ([command].flat() as TestArgument[])
    if (words[0] === 'SELECT') client.database = Number(words[1])
    else assert.equal(client.run(...words), `${reply}\r\n`, words.join(' '))
  }
  return client
}

/** Returns a list that collects the keyspace notifications of these classes, as 'event key'. */
export function recordNotifications({ engine }: EngineClient, classes: string): string[] {
  const recorded: string[] = []
  engine.onEffects(({ notifications }) =>
    recorded.push(...notifications.map(({ event, key }) => `${event} ${key}`)),
  )
  engine.wantNotifications(must(parseNotificationClasses(classes), 'classes'))
  return recorded
}

/** Runs each command on one new engine and checks the notifications that it causes. */
export function assertNotifications(
  steps: readonly (readonly [command: string, ...expected: string[]])[],
): void {
  const client = new EngineClient()
  const recorded = recordNotifications(client, 'EAn')
  for (const [command, ...expected] of steps) {
    client.run(...command.split(/ +/))
    assert.deepEqual(recorded.splice(0), expected, command)
  }
}

/** Checks that none of the commands advances the revision. */
export function assertSameRevision(client: EngineClient, commands: readonly string[]): void {
  const { revision } = client.engine
  for (const command of commands) {
    client.run(...command.split(' '))
    assert.equal(client.engine.revision, revision, command)
  }
}

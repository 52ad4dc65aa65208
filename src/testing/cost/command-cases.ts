/**
 * Generator of expensive calls for any Redis command, from its syntax line and worst-case data. A new command is
 * covered without being named here.
 */
import type { CommandRow } from '../../engine/commands/command.ts'
import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { type CommandArgument, parseSyntax } from '../../protocol/command-syntax.ts'
import type { EngineClient, TestArgument } from '../engine/engine-client.ts'

export interface DataShape {
  readonly name: string
  /** Members of each collection. */
  readonly count: number
  readonly member: (index: number) => string
  /** The value of each string key. */
  readonly text: string
  /** How often a repeatable argument is given. */
  readonly repeats: number
  /** Empty fields that each stream entry has besides its member. */
  readonly emptyFields?: number
}

const TYPES = ['string', 'hash', 'set', 'sorted-set', 'geo', 'list', 'stream', 'hyperloglog'] as const
type KeyType = (typeof TYPES)[number]
const LONG = 20_000
const BATCH = 2_000
const GROUP = 'group'
export const LIBRARY = 'stored'

/** A library with one function of the same name. */
function libraryOf(name: string): string {
  const callback = `function() return ${'1+'.repeat(150)}1 end`
  const fields = `function_name='${name}', callback=${callback}, flags={'no-writes'}`
  return `#!lua name=${name}\nredis.register_function{${fields}}`
}

/** With `scale` 1, a call takes a few milliseconds. */
export function shapesOf(scale: number): DataShape[] {
  const many = 2_000 * scale
  const long = (index: number): string => String(index).padStart(LONG, 'a')
  return [
    {
      name: 'many',
      count: many,
      member: (i) => i.toString(36),
      text: '\0'.repeat(many * 100),
      repeats: many,
    },
    { name: 'packed', count: 330, member: String, text: '1e4000', repeats: many },
    {
      name: 'own rows',
      count: many / 4,
      member: (i) => String(i).padStart(300, 'a'),
      text: 'a'.repeat(1_000),
      repeats: many / 4,
    },
    { name: 'long', count: 10 * scale, member: long, text: 'a'.repeat(many * 100), repeats: 10 * scale },
  ]
}

/** Two equal keys of each type: `hash:0`, `hash:1` and so on, and a library. */
export function fill(client: EngineClient, { count, member, text, emptyFields = 0 }: DataShape): void {
  const empty = Array.from({ length: 2 * emptyFields }, () => '')
  client.run('FUNCTION', 'LOAD', libraryOf(LIBRARY))
  for (const copy of [0, 1]) {
    client.run('SET', `string:${copy}`, text)
    for (let from = 0; from < count; from += BATCH) {
      const indexes = Array.from({ length: Math.min(BATCH, count - from) }, (_, i) => from + i)
      const add = (name: string, type: KeyType, words: (index: number) => TestArgument[]): void => {
        client.run(name, `${type}:${copy}`, ...indexes.flatMap(words))
      }
      add('HSET', 'hash', (i) => [member(i), member(i)])
      add('SADD', 'set', (i) => [member(i)])
      add('ZADD', 'sorted-set', (i) => [copy === 0 ? i / 7 : 0, member(i)])
      add('GEOADD', 'geo', (i) => [((i * 7) % 1_000) / 1e4, i / count / 10, member(i)])
      add('PFADD', 'hyperloglog', (i) => [member(i)])
      add('RPUSH', 'list', (i) => [member(i)])
      for (const i of indexes) client.run('XADD', `stream:${copy}`, `${i + 1}-0`, 'f', member(i), ...empty)
    }
    // Each consumer of the first stream has one pending entry, and one consumer of the second has all.
    client.run('XGROUP', 'CREATE', `stream:${copy}`, GROUP, 0)
    for (let i = 0; i < (copy === 0 ? count : 1); i++) {
      client.run(
        'XREADGROUP',
        'GROUP',
        GROUP,
        member(i),
        'COUNT',
        copy === 0 ? 1 : count,
        'STREAMS',
        `stream:${copy}`,
        '>',
      )
    }
    client.run('XGROUP', 'SETID', `stream:${copy}`, GROUP, 0)
    client.run('COPY', `stream:${copy}`, `groups:${copy}`)
    client.run('XTRIM', `groups:${copy}`, 'MAXLEN', 0)
  }
}

/** Generates the arguments of one call. Some calls are syntax errors, which cost little. */
export function generateCall(
  client: EngineClient,
  row: CommandRow,
  shape: DataShape,
  random: Random,
): TestArgument[] {
  const pick = <T>(items: readonly T[]): T => must(items[random.below(items.length)], 'choice')
  const { count, member } = shape
  const group = row.group === 'bitmap' ? 'string' : row.group
  const type = TYPES.find((name) => name === group) ?? pick(TYPES)
  const repeats = pick([1, shape.repeats, shape.repeats])
  const isSame = random.below(3) === 0
  const first = pick([0, 0, count - 1, count])
  const copy = random.below(2)

  const choices = ({ name, type: kind }: CommandArgument, index: number): readonly TestArgument[] => {
    if (name === 'numkeys' || name === 'numfields') return [repeats]
    if (kind === 'key') return [/dest|dst|new/.test(name) ? 'target' : `${type}:${(copy + index) % 2}`]
    if (kind === 'pattern') return ['*', `*${'a'.repeat(200)}b`, `*[${'b'.repeat(200)}]`, 'string:*', '#']
    if (row.name === 'xrestoregroups' && kind === 'string') return [bulkOf(client, 'DUMP', `groups:${copy}`)]
    if (row.name === 'function|restore') return [bulkOf(client, 'FUNCTION', 'DUMP')]
    if (name === 'serialized-value') return [bulkOf(client, 'DUMP', `${type}:0`)]
    if (name === 'function-code') return [libraryOf(`new${random.u32()}`)]
    if (name === 'function' || name === 'library-name') return [LIBRARY]
    if (name === 'group') return [row.name === 'xgroup|create' ? `new ${random.u32()}` : GROUP]
    if (name === 'min-idle-time') return [0, 1e9]
    if (row.name === 'xreadgroup' && name === 'id') return ['>', 0]
    if (row.name === 'pfdebug') return ['GETREG', 'DECODE']
    if (name === 'encoding') return ['i64']
    if (name === 'script') return [`return ${'1+'.repeat(150)}1`]
    if (/longitude|latitude/.test(name)) return [(index % 1_000) / 1e4]
    if (/radius|width|height/.test(name)) return [1e5]
    if (/^(cursor|ttl)$/.test(name)) return [0]
    if (/db|index[12]|bit/.test(name)) return [1]
    if (type === 'stream' && /id$/.test(name)) return [`${index + 1}-0`, `${count + 1}-0`]
    if (/^(min|start)$/.test(name)) return kind === 'string' ? [0, '-', `[${member(1)}`] : [0, 1, count]
    if (/^(max|stop|end)$/.test(name))
      return kind === 'string' ? [-1, '+', count / 20] : [-1, -2, count, count / 10]
    if (kind === 'double') return name === 'increment' ? ['0.1', '1e4000'] : [index / 3, -index / 3]
    if (kind !== 'string' || name === 'threshold')
      return [0, 1, -1, count, count / 2, count / 10, -count, 4e9]
    return [member(first + index)]
  }

  const wordsOf = (argument: CommandArgument): ((index: number) => TestArgument[]) => {
    if (argument.isOptional && random.below(2) === 0) return () => []
    const token = argument.token === null ? [] : [argument.token]
    const choice = random.u32()
    const parts = (argument.type === 'oneof' ? [pick(argument.parts)] : argument.parts).map(wordsOf)
    const once = (index: number): TestArgument[] => {
      if (argument.type === 'pure-token') return token
      if (parts.length > 0) return [...token, ...parts.flatMap((part) => part(index))]
      const words = choices(argument, index)
      return [...token, must(words[choice % words.length], 'word')]
    }
    if (!argument.isMultiple) return once
    return () => Array.from({ length: repeats }, (_, i) => once(isSame ? 0 : i)).flat()
  }

  return [...row.name.split('|'), ...parseSyntax(row.syntax).flatMap((argument) => wordsOf(argument)(0))]
}

function bulkOf(client: EngineClient, ...words: string[]): string {
  const reply = client.run(...words)
  return reply.slice(reply.indexOf('\n') + 1, -2)
}

/** Tests of the argument syntax grammar, and of the arity and key positions derived from it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  arityOf,
  type CommandArgument,
  displaySyntax,
  keyCountAt,
  keyPositions,
  parseSyntax,
} from './command-syntax.ts'

function shape(args: readonly CommandArgument[]): unknown[] {
  return args.map(({ name, type, token, isOptional, isMultiple, parts }) => {
    const marks = `${isOptional ? '?' : ''}${isMultiple ? '+' : ''}`
    const own = `${token === null ? '' : `${token} `}${name}:${type}${marks}`
    return parts.length === 0 ? own : [own, ...shape(parts)]
  })
}

test('arguments, words, options, choices and repetitions are told apart', () => {
  assert.deepEqual(shape(parseSyntax('key:key [( NX | XX )] [GET] [( EX seconds:integer | KEEPTTL )]')), [
    'key:key',
    ['nx-choice:oneof?', 'NX nx:pure-token', 'XX xx:pure-token'],
    'GET get:pure-token?',
    ['seconds-choice:oneof?', 'EX seconds:integer', 'KEEPTTL keepttl:pure-token'],
  ])
  assert.deepEqual(shape(parseSyntax('( key:key value:string )... [start:integer [end:integer]]')), [
    ['key-block:block+', 'key:key', 'value:string'],
    ['start-block:block?', 'start:integer', 'end:integer?'],
  ])
  assert.deepEqual(shape(parseSyntax('ip:port:string')), ['ip:port:string'])
})

test('people see it without types', () => {
  assert.equal(
    displaySyntax('key:key seconds:integer [( NX | XX | GT | LT )]'),
    'key seconds [NX | XX | GT | LT]',
  )
  assert.equal(displaySyntax('( key:key value:string )...'), '<key value>...')
  assert.equal(displaySyntax('[AGGREGATE ( SUM | MIN )]'), '[AGGREGATE <SUM | MIN>]')
  assert.equal(displaySyntax('[( MAXLEN | MINID ) threshold:string]'), '[<MAXLEN | MINID> threshold]')
  assert.equal(displaySyntax('shardchannel:channel...'), 'shardchannel...')
})

test('the number of arguments and the places of keys follow', () => {
  const facts = (text: string, words = 1): unknown[] => {
    const args = parseSyntax(text)
    return [arityOf(words, args), keyPositions(words, args), keyCountAt(args)]
  }
  assert.deepEqual(facts(''), [1, [0, 0, 0], -1])
  assert.deepEqual(facts('key:key value:string [GET]'), [-3, [1, 1, 1], -1])
  assert.deepEqual(facts('key:key...', 2), [-3, [2, -1, 1], -1])
  assert.deepEqual(facts('( key:key value:string )...'), [-3, [1, -1, 2], -1])
  assert.deepEqual(facts('( AND | NOT ) destkey:key key:key...'), [-4, [2, -1, 1], -1])
  assert.deepEqual(facts('source:key destination:key [DB db:integer]'), [-3, [1, 2, 1], -1])
  assert.deepEqual(facts('[shardchannel:channel]...'), [-1, [1, -1, 1], -1])
  assert.deepEqual(facts('LEFT count:integer'), [3, [0, 0, 0], -1])
  assert.deepEqual(facts('script:string numkeys:integer [key:key]... [arg:string]...'), [-3, [0, 0, 0], 1])
})

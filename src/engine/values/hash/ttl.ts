/** HTTL, HPTTL, HEXPIRETIME and HPEXPIRETIME: report the TTLs or expiry times of hash fields; -1 = no TTL. */

import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import { findField, openHash } from './fields.ts'
import { FIELDS, parseFields, replyPerField } from './named-fields.ts'

const NEVER_EXPIRES = -1

/** Seconds, rounded up. */
function httl(context: CommandContext, args: readonly Buffer[]): Buffer {
  return expiryReply(context, args, (expiresAt) => toSeconds(expiresAt - context.nowMs))
}

/** Milliseconds. */
function hpttl(context: CommandContext, args: readonly Buffer[]): Buffer {
  return expiryReply(context, args, (expiresAt) => expiresAt - context.nowMs)
}

/** Seconds since 1970, rounded up. */
function hexpiretime(context: CommandContext, args: readonly Buffer[]): Buffer {
  return expiryReply(context, args, (expiresAt) => toSeconds(context.wallTime.toWall(expiresAt)))
}

/** Milliseconds since 1970. */
function hpexpiretime(context: CommandContext, args: readonly Buffer[]): Buffer {
  return expiryReply(context, args, (expiresAt) => context.wallTime.toWall(expiresAt))
}

function expiryReply(
  context: CommandContext,
  [key, ...words]: readonly Buffer[],
  convert: (expiresAt: number) => number,
): Buffer {
  const hash = openHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  const names = parseFields(words)
  if (Buffer.isBuffer(names)) return names
  hash?.names.need(names)
  return replyPerField(names, (name) => {
    const field = hash === null ? null : findField(context, hash, name)
    if (field === null) return null
    return field.expiresAt === 0 ? NEVER_EXPIRES : convert(field.expiresAt)
  })
}

function toSeconds(ms: number): number {
  return Math.ceil(ms / 1000)
}

const row = {
  group: 'hash',
  does: 'read',
  isFast: true,
  since: '7.4.0',
  syntax: `key:key ${FIELDS}`,
  level: COLLECTIONS_LEVEL,
} as const

export const ttlCommands = [
  command(420, 'httl', {
    ...row,
    summary: 'Returns the remaining TTL of hash fields in seconds.',
    execute: httl,
  }),
  command(421, 'hpttl', {
    ...row,
    summary: 'Returns the remaining TTL of hash fields in milliseconds.',
    execute: hpttl,
  }),
  command(422, 'hexpiretime', {
    ...row,
    summary: 'Returns the expiry time of hash fields as a Unix timestamp in seconds.',
    execute: hexpiretime,
  }),
  command(423, 'hpexpiretime', {
    ...row,
    summary: 'Returns the expiry time of hash fields as a Unix timestamp in milliseconds.',
    execute: hpexpiretime,
  }),
]

/**
 * Conditional requests (RFC 9110, 13). An entity tag is the quoted revision of the key's last change. Other well-formed
 * tags are accepted but never match.
 */
import type { IncomingHttpHeaders } from 'node:http'
import type { KvItem } from '../../../protocol/kv-reply.ts'
import { parseHttpDate } from '../http-date.ts'
import { badRequest, ProblemError } from '../problem.ts'

/** `any` stands for '*'. Otherwise `revisions` holds the tags that can match. */
export interface TagList {
  readonly any: boolean
  readonly revisions: readonly number[]
}

export interface Preconditions {
  readonly ifMatch: TagList | null
  readonly ifNoneMatch: TagList | null
}

const NONE: Preconditions = { ifMatch: null, ifNoneMatch: null }
const TAG = String.raw`(W/)?"([\x21\x23-\x7e\x80-\xff]*)"`
/** One list element and its comma. Elements may be empty (RFC 9110, 5.6.1), and tags may contain commas. */
const ELEMENT = new RegExp(String.raw`[ \t]*(?:${TAG}[ \t]*)?(?:,|$)`, 'y')
const REVISION = /^[1-9]\d{0,15}$/
/** The most tags in one list. No real client needs more. */
const MAX_TAGS = 100
const SECOND_MS = 1_000
/** The maximum age of a write that a linearizable read cannot see yet: logged but not committed (R3). */
const UNSEEN_MS = 5_000

export function etagOf(revision: number): string {
  return `"${revision}"`
}

/** Parses the preconditions of a write. */
export function conditionsOf(headers: IncomingHttpHeaders): Preconditions {
  const since = headers['if-unmodified-since']
  // Ignoring it could lose an update, and one second is too coarse to evaluate it (RFC 9110, 13.1.4).
  if (since !== undefined && headers['if-match'] === undefined) {
    throw badRequest(
      'If-Unmodified-Since',
      since,
      'If-Match with the ETag, because writes do not support If-Unmodified-Since',
    )
  }
  return tagConditionsOf(headers)
}

function tagConditionsOf(headers: IncomingHttpHeaders): Preconditions {
  const match = headers['if-match']
  const noneMatch = headers['if-none-match']
  if (match === undefined && noneMatch === undefined) return NONE
  return {
    // Strong comparison: a weak tag is never equal.
    ifMatch: match === undefined ? null : parseTags('If-Match', match, false),
    ifNoneMatch: noneMatch === undefined ? null : parseTags('If-None-Match', noneMatch, true),
  }
}

function parseTags(header: string, text: string, isWeakEqual: boolean): TagList {
  if (text.trim() === '*') return { any: true, revisions: [] }
  const revisions: number[] = []
  let count = 0
  for (let at = 0; at < text.length; at = ELEMENT.lastIndex) {
    ELEMENT.lastIndex = at
    const match = ELEMENT.exec(text)
    if (match === null) throw badRequest(header, text.slice(at), 'an entity tag in quotes, such as "42"')
    const [, weak, word] = match
    if (word === undefined) continue
    if (++count > MAX_TAGS) throw new ProblemError('BAD_REQUEST', `${header} has more than ${MAX_TAGS} tags`)
    if ((weak === undefined || isWeakEqual) && REVISION.test(word)) revisions.push(Number(word))
  }
  if (count === 0) throw badRequest(header, text, '* or entity tags in quotes')
  return { any: false, revisions }
}

/** GET and HEAD also take dates, which apply only without the matching entity tag header (RFC 9110, 13.2.2). */
export interface ReadPreconditions extends Preconditions {
  readonly unmodifiedSince: number | null
  readonly modifiedSince: number | null
}

export function readConditionsOf(headers: IncomingHttpHeaders, nowMs: number): ReadPreconditions {
  const tags = tagConditionsOf(headers)
  const dateOf = (text: string | undefined, other: TagList | null): number | null =>
    text === undefined || other !== null ? null : parseHttpDate(text, nowMs)
  return {
    ...tags,
    unmodifiedSince: dateOf(headers['if-unmodified-since'], tags.ifMatch),
    modifiedSince: dateOf(headers['if-modified-since'], tags.ifNoneMatch),
  }
}

/** Evaluates the preconditions against an existing key. */
export function evaluateRead(
  conditions: ReadPreconditions,
  item: KvItem,
): 'send' | 'not modified' | 'failed' {
  const { ifMatch, ifNoneMatch, unmodifiedSince, modifiedSince } = conditions
  const isSame = (sinceMs: number | null): boolean => sinceMs !== null && unchangedFrom(item) <= sinceMs
  if (!isMatch(ifMatch, item.modRevision)) return 'failed'
  if (unmodifiedSince !== null && !isSame(unmodifiedSince)) return 'failed'
  return isNoneMatchHit(ifNoneMatch, item.modRevision) || isSame(modifiedSince) ? 'not modified' : 'send'
}

/**
 * The first whole second from which the key has had only this value. For a new key, that is the second of its creation.
 * An updated key may have been read with another value in that second, so it is the next one (RFC 9110, 8.8.2.2). Only
 * a key that was created, deleted and recreated within a second needs entity tags to detect the change.
 */
function unchangedFrom({ updatedAt, version }: KvItem): number {
  const second = updatedAt - (updatedAt % SECOND_MS)
  return version === 1 ? second : second + SECOND_MS
}

/**
 * The value of `Last-Modified`. `readMs` is when a majority confirmed the item, or null if none did. A newer write may
 * already be in the log, so the following second is reported only when no write of the item's second can be in flight.
 */
export function lastModified(item: KvItem, readMs: number | null): string {
  const settledMs = readMs === null ? item.updatedAt : readMs - UNSEEN_MS
  return new Date(Math.max(item.updatedAt, Math.min(unchangedFrom(item), settledMs))).toUTCString()
}

/** Whether a key last changed at `revision` (0 if absent) satisfies If-Match. */
export function isMatch(list: TagList | null, revision: number): boolean {
  if (list === null) return true
  return list.any ? revision > 0 : list.revisions.includes(revision)
}

/** Whether the key matches If-None-Match, so that the precondition fails. */
export function isNoneMatchHit(list: TagList | null, revision: number): boolean {
  return list !== null && isMatch(list, revision)
}

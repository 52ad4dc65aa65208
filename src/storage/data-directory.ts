/** Data directory: a lock restricts it to one process at a time, and the IDENTITY file to one node forever. */

import { must } from '../lib/assert.ts'
import { codedError } from '../lib/coded-error.ts'
import { crc32 } from '../lib/crc32.ts'
import type { Random } from '../lib/random.ts'
import { NODE_NAME } from '../protocol/members.ts'
import { META_GROUP } from '../protocol/shards.ts'
import { directoryOf, readFileIfPresent, writeFileAtomically } from './atomic-file.ts'
import type { Callback, DirectoryLock, Disk } from './disk.ts'
import { eachInSeries, steps } from './steps.ts'

/** The newest format version that this binary supports. */
export const FORMAT_VERSION = 3
/** A complete directory has version 1. An unfinished one has version 2, so that older binaries also refuse it. */
const COMPLETE_VERSION = 1
const UNFINISHED_VERSION = 2
/** M1: with shards, complete or not. A binary without shards would report the other files as damaged. */
const SHARDED_VERSION = 3
export const IDENTITY = 'IDENTITY'
const INCARNATION_BYTES = 16
const GENERATED_NAME_DIGITS = 8
/** The node's data. If any of these exists without IDENTITY, that file has been lost. */
const CONTENTS = ['formation', 'log', 'store', 'shards']

/** The directory with a group's store and apply trace. That of the meta group is the data directory itself. */
export function groupFolder(folder: string, group: number): string {
  return group === META_GROUP ? folder : `${folder}/shards/${group}`
}

/** Durably creates the directory of a shard's store. */
export function makeShardFolder(disk: Disk, folder: string, group: number, done: Callback): void {
  const shard = groupFolder(folder, group)
  disk.makeFolder(`${shard}/store`, (error) => {
    if (error !== null) return done(error)
    eachInSeries([folder, directoryOf(shard), shard], (path, next) => disk.syncFolder(path, next), done)
  })
}

/** SSTable names are unique across nodes and groups, because they start with the replica that wrote them. */
export function filePrefix(
  { node, incarnation }: DirectoryIdentity,
  group: number,
  generation: number,
): string {
  const prefix = `${node}-${incarnation.slice(0, 12)}`
  return group === META_GROUP ? prefix : `${prefix}-s${group}g${generation}`
}

/** The node that owns this directory (R8). It is written once, before anything else. */
export interface DirectoryIdentity {
  readonly formatVersion: number
  /** The node's name, as given by the operator. */
  readonly node: string
  /** 16 random bytes as hex, different for every directory that was ever initialized. */
  readonly incarnation: string
  /** ISO 8601. */
  readonly created: string
  /** A restore or unsafe recovery that was started in this directory and must finish before a node starts. */
  readonly unfinished: UnfinishedCommand | null
}

/** The `kvorum` subcommand, which resumes when it is run again. */
export interface UnfinishedCommand {
  readonly command: 'restore' | 'recover'
}

export interface DataDirectoryOptions {
  readonly disk: Disk
  readonly folder: string
  /** The node's name. '' accepts the directory's owner, or generates a name for a new directory. */
  readonly node: string
  readonly random: Random
  readonly wallMs: number
}

export interface DataDirectory {
  readonly identity: DirectoryIdentity
  /** True if the directory was new and this call created its identity. */
  readonly isNew: boolean
  readonly lock: DirectoryLock
}

/**
 * Creates the directory if needed, locks it, and reads or creates its identity. Errors: LOCKED (names the holder),
 * CORRUPT, UNSUPPORTED, UNFINISHED, WRONG_NODE, system errors. After an error nothing is locked.
 */
export function openDataDirectory(options: DataDirectoryOptions, done: Callback<DataDirectory>): void {
  const { disk, folder } = options
  const fail = (error: Error): void => done(error, undefined)
  steps(
    [(next) => disk.makeFolder(folder, next), (next) => disk.syncFolder(directoryOf(folder), next)],
    (error) => {
      if (error !== null) return fail(error)
      disk.lock(folder, (refusal, lock) => {
        if (refusal !== null) return fail(refusal)
        openIdentity(options, (failure, opened) => {
          if (failure !== null || opened === null) lock.release(() => fail(must(failure, 'error')))
          else done(null, { ...opened, lock })
        })
      })
    },
  )
}

type Opened = { identity: DirectoryIdentity; isNew: boolean } | null

function openIdentity(options: DataDirectoryOptions, done: Callback<Opened>): void {
  const { disk, folder } = options
  const path = `${folder}/${IDENTITY}`
  readFileIfPresent(disk, path, (error, bytes) => {
    if (error !== null) done(error, null)
    else if (bytes === null) makeIdentity(options, path, done)
    else {
      const identity = decodeIdentity(bytes)
      const refusal = identity === null ? damaged(path) : refuse(identity, options)
      if (refusal !== null || identity === null) done(refusal, null)
      // A killed process may have left a name that is not durable yet.
      else disk.syncFolder(folder, (failure) => done(failure, { identity, isNew: false }))
    }
  })
}

function makeIdentity(options: DataDirectoryOptions, path: string, done: Callback<Opened>): void {
  const { disk, folder, node, random, wallMs } = options
  disk.list(folder, (error, names) => {
    if (error !== null) return done(error, undefined)
    const present = names.filter((name) => CONTENTS.includes(name))
    if (present.length > 0) {
      const what =
        `${path} is missing, but ${folder} contains ${present.join(' and ')}: ` +
        'restore the file, or start with an empty directory'
      done(codedError('CORRUPT', what), undefined)
      return
    }
    const identity = newIdentity(node, random, wallMs)
    writeIdentity(disk, folder, identity, (failure) => done(failure, { identity, isNew: true }))
  })
}

/** Creates the identity of a new directory, generating a node name if none is given. */
export function newIdentity(
  node: string,
  random: Random,
  wallMs: number,
  unfinished: UnfinishedCommand | null = null,
): DirectoryIdentity {
  const incarnation = random.bytes(INCARNATION_BYTES).toString('hex')
  return {
    formatVersion: unfinished === null ? COMPLETE_VERSION : UNFINISHED_VERSION,
    node: node === '' ? `node-${incarnation.slice(0, GENERATED_NAME_DIGITS)}` : node,
    incarnation,
    created: new Date(wallMs).toISOString(),
    unfinished,
  }
}

/** Marks the identity as finished, so that a node may start in the directory. */
export function finished(identity: DirectoryIdentity): DirectoryIdentity {
  const formatVersion =
    identity.formatVersion === UNFINISHED_VERSION ? COMPLETE_VERSION : identity.formatVersion
  return { ...identity, formatVersion, unfinished: null }
}

/** Marks the identity as that of a sharded node. It must be durable before any other file mentions shards. */
export function sharded(identity: DirectoryIdentity): DirectoryIdentity {
  return { ...identity, formatVersion: SHARDED_VERSION }
}

/** Durable when `done` runs. */
export function writeIdentity(disk: Disk, folder: string, identity: DirectoryIdentity, done: Callback): void {
  writeFileAtomically(disk, `${folder}/${IDENTITY}`, encodeIdentity(identity), done)
}

/** Gives null if the directory has no identity. Errors: CORRUPT, UNSUPPORTED, system errors. */
export function readIdentity(disk: Disk, folder: string, done: Callback<DirectoryIdentity | null>): void {
  const path = `${folder}/${IDENTITY}`
  readFileIfPresent(disk, path, (error, bytes) => {
    if (error !== null || bytes === null) return done(error, null)
    const identity = decodeIdentity(bytes)
    const refusal = identity === null ? damaged(path) : newerFormat(identity, folder)
    done(refusal, refusal === null ? identity : null)
  })
}

/** One line of JSON; `checksum` is the CRC-32 (hex) of the same line without it. */
export function encodeIdentity(identity: DirectoryIdentity): Buffer {
  const { formatVersion, node, incarnation, created, unfinished } = identity
  const fields = {
    formatVersion,
    node,
    incarnation,
    created,
    ...(unfinished === null ? {} : { unfinished: unfinished.command }),
  }
  const checksum = crc32(Buffer.from(JSON.stringify(fields)))
    .toString(16)
    .padStart(8, '0')
  return Buffer.from(`${JSON.stringify({ ...fields, checksum })}\n`)
}

/** Returns null if the bytes are not an output of encodeIdentity(). */
export function decodeIdentity(bytes: Buffer): DirectoryIdentity | null {
  let fields: unknown
  try {
    fields = JSON.parse(bytes.toString())
  } catch {
    return null
  }
  if (!isIdentity(fields)) return null
  const { formatVersion, node, incarnation, created, unfinished: command } = fields
  const unfinished = command === undefined ? null : { command }
  const identity = { formatVersion, node, incarnation, created, unfinished }
  return encodeIdentity(identity).equals(bytes) || formatVersion > FORMAT_VERSION ? identity : null
}

type Fields = Omit<DirectoryIdentity, 'unfinished'> & { readonly unfinished?: UnfinishedCommand['command'] }

function isIdentity(fields: unknown): fields is Fields {
  if (typeof fields !== 'object' || fields === null) return false
  const { formatVersion, node, incarnation, created } = fields as Record<string, unknown>
  const texts = [node, incarnation, created]
  const areTexts = texts.every((text) => typeof text === 'string')
  return Number.isSafeInteger(formatVersion) && areTexts && NODE_NAME.test(String(node))
}

function damaged(path: string): Error {
  return codedError('CORRUPT', `${path} is damaged: restore it, or replace this node`)
}

function newerFormat({ formatVersion }: DirectoryIdentity, folder: string): Error | null {
  if (formatVersion <= FORMAT_VERSION) return null
  const what = `data directory ${folder} has format version ${formatVersion}, which requires a newer version of Kvorum`
  return codedError('UNSUPPORTED', what)
}

/** Returns null if the directory is complete. */
export function unfinishedError({ unfinished }: DirectoryIdentity, folder: string): Error | null {
  if (unfinished === null) return null
  const what =
    `data directory ${folder} contains an unfinished 'kvorum ${unfinished.command}': ` +
    'run the same command again'
  return codedError('UNFINISHED', what)
}

function refuse(identity: DirectoryIdentity, { folder, node }: DataDirectoryOptions): Error | null {
  const newer = newerFormat(identity, folder)
  if (newer !== null) return newer
  const unfinished = unfinishedError(identity, folder)
  if (unfinished !== null) return unfinished
  if (identity.node === node || node === '') return null
  const what = `data directory ${folder} belongs to node '${identity.node}', but this node is '${node}'`
  return codedError('WRONG_NODE', what)
}

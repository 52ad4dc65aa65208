/**
 * Object names at a backup destination. Listed names are untrusted input: those that match no pattern here belong to
 * someone else and are left alone.
 */
import { assert } from '../../lib/assert.ts'
import { readU32 } from '../../lib/bytes.ts'
import { dateOf, daysOf } from '../../lib/calendar.ts'
import type { BackupPart, BackupSource } from './types.ts'

export const SSTABLES_PREFIX = 'tables/'
const BACKUP = '.backup'
const IN_PROGRESS = '.begun'
const CLEANING = '.cleaning'
const ID = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-(\d{1,15})-([0-9a-f]{8})-[0-9a-f]{8}$/
const TABLE = /^tables\/[A-Za-z0-9_][A-Za-z0-9_.-]{0,200}-[0-9a-f]{8}\.(tbl|log)$/
const CLEANUP_MARKER = /^[0-9a-f]{16}\.cleaning$/
const OBJECT = /^[A-Za-z0-9_-][A-Za-z0-9._-]*(\/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$/
const NAME_LENGTH_MAX = 800
const DAY_SECONDS = 24 * 60 * 60

/**
 * An id consists of the time, the last applied index, a prefix of the cluster id and the manifest's checksum. The
 * checksum is needed because nodes have different SSTables and may start a backup at the same entry in the same second.
 * So the file with a given id never changes.
 */
export function backupId(
  timeMs: number,
  { head, manifest }: Pick<BackupSource, 'head' | 'manifest'>,
): string {
  const { index, clusterId } = head
  const crc = readU32(manifest, manifest.length - 4)
  const id = `${timeText(timeMs)}-${index}-${clusterDigits(clusterId)}-${digits(crc)}`
  assert(isBackupId(id), () => `'${id}' is not a valid backup ID`)
  return id
}

/** The prefix of the cluster id that backup ids contain. */
export function clusterDigits(clusterId: string): string {
  return clusterId.slice(0, 8)
}

/** A parsed id: the time of the backup by its writer's clock, its log index and its cluster. */
export interface BackupIdParts {
  readonly timeMs: number
  readonly index: number
  /** The first 8 digits of the cluster's id. */
  readonly cluster: string
}

/** Returns null if `id` is not a backup id. */
export function parseBackupId(id: string): BackupIdParts | null {
  const match = ID.exec(id)
  if (match === null) return null
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0, index = 0] = match
    .slice(1, 8)
    .map(Number)
  const timeMs = ((daysOf(year, month, day) * 24 + hour) * 3600 + minute * 60 + second) * 1000
  return { timeMs, index, cluster: match[8] ?? '' }
}

function isBackupId(text: string): boolean {
  return ID.test(text)
}

/** Older ones first. */
export function compareIds(a: string, b: string): number {
  const [first, second] = [parseBackupId(a), parseBackupId(b)]
  const byText = a < b ? -1 : a > b ? 1 : 0
  if (first === null || second === null) return byText
  return first.timeMs - second.timeMs || first.index - second.index || byText
}

export function backupName(id: string): string {
  return id + BACKUP
}

/** The marker of a backup in progress. It lists the SSTables that its writer relies on. */
export function inProgressName(id: string): string {
  return id + IN_PROGRESS
}

/** The id of the backup whose descriptor has this name; null for all other objects. */
export function idOfBackup(name: string): string | null {
  return idBefore(name, BACKUP)
}

export function idOfInProgress(name: string): string | null {
  return idBefore(name, IN_PROGRESS)
}

/** The marker that exists while a cleanup deletes SSTables. `token` is 16 random hexadecimal digits. */
export function cleanupMarkerName(token: string): string {
  return token + CLEANING
}

export function isCleanupMarker(name: string): boolean {
  return CLEANUP_MARKER.test(name)
}

/**
 * The name includes the checksum. A machine that was rolled back reuses SSTable names, and one backup must never refer
 * to another's different file.
 */
export function sstableObjectName({ name, crc }: Pick<BackupPart, 'name' | 'crc'>): string {
  return `${SSTABLES_PREFIX}${name.replace(/\.(tbl|log)$/, '')}-${digits(crc)}${isLogTail(name) ? '.log' : '.tbl'}`
}

/** M21: a log tail is stored among the SSTables, and is copied, retained and removed as they are. */
export function logTailName(clusterId: string, restorePoint: number, group: number): string {
  return `${clusterDigits(clusterId)}-${restorePoint}-${group}.log`
}

/** For the name of a part or of its object. */
export function isLogTail(name: string): boolean {
  return name.endsWith('.log')
}

export function isSSTableObject(name: string): boolean {
  return TABLE.test(name)
}

/** The checksum of a whole SSTable, parsed from its object name; null for other names. */
export function sstableCrc(name: string): number | null {
  return isSSTableObject(name) ? Number.parseInt(name.slice(-'00000000.tbl'.length), 16) : null
}

/** Whether `name` may be passed to a BackupTarget. */
export function isObjectName(name: string): boolean {
  return name.length <= NAME_LENGTH_MAX && OBJECT.test(name)
}

/** 20261224T011500Z */
function timeText(timeMs: number): string {
  const seconds = Math.floor(timeMs / 1000)
  const { year, month, day } = dateOf(Math.floor(seconds / DAY_SECONDS))
  const inDay = seconds % DAY_SECONDS
  const two = (part: number): string => String(Math.floor(part)).padStart(2, '0')
  return `${year}${two(month)}${two(day)}T${two(inDay / 3600)}${two((inDay / 60) % 60)}${two(inDay % 60)}Z`
}

function idBefore(name: string, suffix: string): string | null {
  const id = name.endsWith(suffix) ? name.slice(0, -suffix.length) : ''
  return isBackupId(id) ? id : null
}

function digits(crc: number): string {
  return crc.toString(16).padStart(8, '0')
}

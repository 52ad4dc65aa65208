/**
 * Stand-ins for postgresql.conf and pg_hba.conf, which initialization scripts edit. Kvorum does not use them. As with
 * the command `postgres`, a change causes a warning, or an error if it would be unsafe to ignore.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '../../lib/logger.ts'
import { remedyForSetting } from './postgres-command.ts'

const DEFAULTS = { 'postgresql.conf': '', 'pg_hba.conf': 'host all all all scram-sha-256\n' }
/** The first rule that matches a client applies, so no rule after this one can keep a client out. */
const ADMITS_ALL = /^host\s+all\s+all\s+(?:all|0\.0\.0\.0\/0)\s+(?:trust|password|md5|scram-sha-256)\b/
/** The command can set these, and clients rely on them. */
const TIMEOUTS = /^(?:statement|lock|idle_session|idle_in_transaction_session)_timeout$/

export function createServerFiles(directory: string): void {
  mkdirSync(directory, { recursive: true })
  for (const [name, text] of Object.entries(DEFAULTS)) writeFileSync(join(directory, name), text)
}

/** Checks what `script` has changed, and restores the files for the next one. */
export function checkServerFiles(directory: string, script: string, logger: Logger): void {
  for (const [name, original] of Object.entries(DEFAULTS)) {
    const text = readFileSync(join(directory, name), 'utf8')
    if (text === original) continue
    const lines = text.split('\n').map((line) => line.replace(/#.*/, '').trim())
    const problem = name === 'pg_hba.conf' ? problemOfRules(lines) : problemOfSettings(lines)
    if (problem !== undefined) throw new Error(`${script} ${problem}`)
    logger.warn(`The changes to ${name} have no effect`, { event: 'initdb_settings_ignored', file: script })
  }
  createServerFiles(directory)
}

function problemOfRules(lines: readonly string[]): string | undefined {
  const open = lines.findIndex((line) => ADMITS_ALL.test(line))
  if (open >= 0 && !lines.slice(0, open).some((line) => /\s(?:reject|cert)\b/.test(line))) return undefined
  return 'restricts access in pg_hba.conf, whose rules Kvorum cannot enforce'
}

function problemOfSettings(lines: readonly string[]): string | undefined {
  const settings = new Map<string, string>()
  for (const line of lines) {
    const [, name, value = ''] = /^([\w.]+)\s*=?\s*(.*)$/.exec(line) ?? []
    if (name !== undefined) settings.set(name.toLowerCase(), value)
  }
  for (const [name, value] of settings) {
    const isTimeout = TIMEOUTS.test(name) && !/^'?0\D*$/.test(value)
    const remedy =
      remedyForSetting(name, value) ?? (isTimeout ? `Use the command postgres -c ${name}=…` : undefined)
    if (remedy !== undefined) return `sets ${name} in postgresql.conf, which cannot be ignored. ${remedy}`
  }
  return undefined
}

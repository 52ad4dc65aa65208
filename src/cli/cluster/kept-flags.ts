/** The flags after `--` that a local cluster keeps, so that a node which is started again runs as it did. */
import { resolve } from 'node:path'
import { Command } from 'commander'
import { settingRows, settings } from '../../server/config-settings.ts'
import { isS3Url } from '../../server/s3/s3-settings.ts'
import { addSettingOptions, startFlagNames } from '../start-command.ts'
import { withTwoDashes } from '../start-flags.ts'

/** By the name of the flag, without dashes. */
type KeptFlags = Readonly<Record<string, string>>

/** Each confirms one risky start, and must not confirm later ones. */
const CONFIRMATIONS = [settings.insecure.flag, settings.confirmOutageUntil.flag]
const TAKES_PATH = /<(DIR|FILE|DESTINATION)>/

/** Omits secrets. Paths become absolute, because a later start may have another working directory. */
export function flagsToKeep(nodeArguments: readonly string[]): KeptFlags {
  const start = new Command()
  addSettingOptions(start)
  start.parseOptions(withTwoDashes(['', '', 'start', ...nodeArguments], startFlagNames()).slice(3))
  const omitted = [...CONFIRMATIONS, ...settingRows().flatMap(([, row]) => (row.secret ? row.flag : []))]
  const given = start.options.flatMap((option) => {
    const value: string | true | undefined = start.getOptionValue(option.attributeName())
    if (value === undefined || omitted.includes(option.name())) return []
    const text = String(value)
    const isPath = TAKES_PATH.test(option.flags) && text !== '' && !isS3Url(text)
    return [[option.name(), isPath ? resolve(text) : text]]
  })
  return Object.fromEntries(given)
}

export function flagArguments(flags: KeptFlags = {}): string[] {
  return Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
}

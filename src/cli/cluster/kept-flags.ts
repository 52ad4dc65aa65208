/**
 * The flags of the backup schedule, which a local cluster keeps: a node that started without them would stop the
 * backups by becoming the leader. All other flags after `--` apply to one start.
 */
import { resolve } from 'node:path'
import { Command } from 'commander'
import { settings } from '../../server/config-settings.ts'
import { isS3Url } from '../../server/s3/s3-settings.ts'
import { addSettingOptions, startFlagNames } from '../start-command.ts'
import { withTwoDashes } from '../start-flags.ts'

/** By the name of the flag, without dashes. */
type FlagValues = Readonly<Record<string, string>>

const { backupTo, backupEvery, backupKeep, backupLog, backupKeyFile } = settings
const KEPT = [backupTo, backupEvery, backupKeep, backupLog, backupKeyFile].map(({ flag }) => flag)
const PATHS = [backupTo.flag, backupKeyFile.flag]

/** A destination starts a new schedule, so that the retention and the key of another one never apply to it. */
export function backupFlagsAfter(
  earlier: FlagValues | undefined,
  nodeArguments: readonly string[],
): FlagValues {
  const given = backupFlagsIn(nodeArguments)
  const flags = Object.hasOwn(given, backupTo.flag) ? given : { ...earlier, ...given }
  return flags[backupTo.flag] ? flags : {}
}

/** Paths become absolute, because a later start may have another working directory. */
function backupFlagsIn(nodeArguments: readonly string[]): FlagValues {
  const start = new Command()
  addSettingOptions(start)
  start.parseOptions(withTwoDashes(['', '', 'start', ...nodeArguments], startFlagNames()).slice(3))
  const given = start.options.flatMap((option) => {
    const value: string | true | undefined = start.getOptionValue(option.attributeName())
    if (value === undefined || !KEPT.includes(option.name())) return []
    const text = String(value)
    const isPath = PATHS.includes(option.name()) && text !== '' && !isS3Url(text)
    return [[option.name(), isPath ? resolve(text) : text]]
  })
  return Object.fromEntries(given)
}

export function flagArguments(flags: FlagValues = {}): string[] {
  return Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)
}

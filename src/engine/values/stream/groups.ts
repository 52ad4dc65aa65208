/** The consumer group commands, which are not supported, and the error that clients and scripts get for them. */

/** The names of the commands and subcommands, separated by spaces. */
export const GROUP_COMMANDS = 'xack xautoclaim xclaim xgroup xinfo|consumers xinfo|groups xpending xreadgroup'

export const NO_GROUPS =
  'is not supported yet: streams have no consumer groups here. Read with XREAD, and keep the last id that was read'

const names: ReadonlySet<string> = new Set(GROUP_COMMANDS.split(' '))

/** The error for a call from a script, or null if it is not a consumer group command. */
export function refuseGroups(name: string, subcommand: string): string | null {
  const found = [name, `${name}|${subcommand}`].find((one) => names.has(one))
  return found === undefined ? null : `ERR ${found.replace('|', ' ').toUpperCase()} ${NO_GROUPS}`
}
